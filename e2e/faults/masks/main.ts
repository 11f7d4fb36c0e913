/*
 * `make faults T=e2e/faults/masks`: sends 2,000 masked updates while the hub and the pods are killed and links are cut.
 * Options: `--seed NAME`, and `--fraction F` for fewer rounds.
 */
import { parseArgs } from 'node:util'
import { report, row } from '#build/report/rows.ts'
import type { Finding } from './oracle.ts'
import { runScenario, type RunResult } from './run.ts'

const { values } = parseArgs({
  strict: false,
  options: { seed: { type: 'string', default: 'masks' }, fraction: { type: 'string', default: '1' } },
})

/** One group or two; with a quorum of all nodes, or with nodes that drop out after sharing. */
const SCENARIOS = [
  { nodes: 34, rounds: 20, dropouts: 0, deadlineSeconds: 120 },
  { nodes: 34, rounds: 16, dropouts: 4, deadlineSeconds: 60 },
  { nodes: 20, rounds: 28, dropouts: 0, deadlineSeconds: 120 },
  { nodes: 20, rounds: 16, dropouts: 2, deadlineSeconds: 60 },
]

// A run mostly waits, so all share the machine.
const results = await Promise.all(
  SCENARIOS.map(async (scenario, index) => {
    const seed = `${String(values.seed)} ${index}`
    const rounds = Math.ceil(scenario.rounds * Number(values.fraction))
    return runScenario({ ...scenario, seed, rounds }, (round) => {
      process.stdout.write(`${seed}: round ${round} of ${rounds}\n`)
      return 'continue'
    })
  }),
)
const findings = results.flatMap((result) => result.findings)
for (const finding of findings) process.stdout.write(`${JSON.stringify(finding)}\n`)
const total = (name: keyof RunResult['counts']) => results.reduce((sum, { counts }) => sum + counts[name], 0)
const countRow = (name: string, kind: Finding['kind'], unit: string) =>
  row({ name, value: findings.filter((one) => one.kind === kind).length, goal: 0, unit, direction: 'atMost' })

report({
  rows: [
    row({
      name: 'masked updates merged',
      value: total('updates'),
      goal: 2000,
      unit: 'updates',
      note:
        `${total('hubKills')} kills of the hub, ${total('podKills')} of half of the pods, ${total('cuts')} connections set to break; ` +
        `${total('attempts')} attempts, ${total('dissolved')} groups dissolved`,
    }),
    countRow('masked updates lost', 'lost', 'updates'),
    countRow('masked updates counted twice', 'twice', 'updates'),
    countRow('other wrong values in a merged model', 'wrong', 'findings'),
  ],
})
