/*
 * Sends damaged versions of everything that training pods and edge controllers send, to the parsers and to a real hub.
 * It also damages users' data files.
 * Usage: node e2e/faults/fuzz/main.ts [--seed 1] [--inputs 20000] [--rounds 150] [--only NAME] [--out FILE]
 */
import { parseArgs } from 'node:util'
import { report, row, type Row } from '#build/report/rows.ts'
import { HUB_TARGETS } from './hub-targets.ts'
import { FuzzedHub } from './hub.ts'
import { PARSERS } from './parsers.ts'
import { fuzz, type Target } from './target.ts'

const { values: options } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    inputs: { type: 'string', default: '20000' },
    rounds: { type: 'string', default: '150' },
    only: { type: 'string', default: '' },
    out: { type: 'string' },
  },
})
const rows: Row[] = []

async function run(name: string, target: Target, cases: number): Promise<void> {
  if (!name.includes(options.only)) return
  const { accepted, rejected, failures } = await fuzz(target, cases, Number(options.seed))
  for (const failure of failures) process.stderr.write(`${name}: ${failure}\n`)
  const note = `of ${accepted + rejected + failures.length}; ${accepted} were accepted, ${rejected} rejected`
  rows.push(row({ name, value: failures.length, goal: 0, unit: 'cases', direction: 'atMost', note }))
}

for (const [name, target] of Object.entries(PARSERS))
  await run(`mishandled inputs: ${name}`, target, Number(options.inputs))

const hub = await FuzzedHub.start()
for (const [name, target] of Object.entries(HUB_TARGETS))
  await run(`mishandled rounds: ${name}`, async (mutator) => target(hub, mutator), Number(options.rounds))
await hub.scenario.stop()

report({ rows })
