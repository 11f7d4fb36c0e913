/*
 * Mutation test of the reconciler fault plans. The plans must detect every mutant in mutants.ts and pass on the real
 * operator. Usage: node e2e/faults/mutants/main.ts [--out FILE] [--only TEXT] [--plans N]. --only selects the mutants
 * whose name contains TEXT. --plans limits the plans per mutant (default 12).
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { report, row } from '#build/report/rows.ts'
import { startTestEnv } from '../reconcilers/test-env.ts'
import { recordGoldenRuns } from '../reconcilers/run.ts'
import { MUTANTS, NO_MUTANT } from './mutants.ts'
import type { Mutant } from './mutants.ts'
import type { Outcome, TrialSettings } from './settings.ts'

const { values } = parseArgs({
  options: {
    out: { type: 'string' },
    only: { type: 'string', default: '' },
    plans: { type: 'string', default: '12' },
  },
})

/** Long enough for a busy machine, but short enough to detect a hanging mutant quickly. */
const TIMEOUTS = { patienceMs: 20_000, requestTimeoutMs: 2_500 }
const TRIAL_TIMEOUT_MS = 900_000

const mutants = MUTANTS.filter(({ name }) => name.includes(values.only))
const env = await startTestEnv(2)
const folder = mkdtempSync(join(tmpdir(), 'tributary-mutants-'))
try {
  await tryAll()
} finally {
  await env.stop()
  rmSync(folder, { recursive: true })
}

async function tryAll(): Promise<void> {
  const golden = join(folder, 'golden.json')
  const scenarios = [...new Set(MUTANTS.map(({ scenario }) => scenario))]
  writeFileSync(
    golden,
    JSON.stringify(await recordGoldenRuns(env, scenarios, { ...TIMEOUTS, patienceMs: 60_000 })),
  )
  const outcomes: Outcome[] = []
  for (const [index, mutant] of mutants.entries()) {
    const outcome = await runTrial(mutant, `m${index}`, golden)
    outcomes.push(outcome)
    const verdict = outcome.killedBy === undefined ? 'LIVES' : `killed by ${outcome.killedBy}`
    process.stdout.write(`${mutant.name}: ${verdict} (${outcome.how?.slice(0, 200) ?? ''})\n`)
  }
  const baseline = await runTrial(NO_MUTANT, 'right', golden)
  const alive = mutants.filter((_, index) => outcomes[index]?.killedBy === undefined)
  const table = mutants.map(({ name }, index) => `${name}: ${outcomes[index]?.killedBy ?? 'lives'}`)
  report({
    rows: [
      row({
        name: `mutants detected, of ${mutants.length}`,
        value: mutants.length - alive.length,
        goal: mutants.length,
        unit: 'mutants',
        note: table.join('; '),
      }),
      row({
        name: 'false alarms on the unmodified operator',
        goal: 0,
        unit: 'times',
        value: baseline.killedBy === undefined ? 0 : 1,
        direction: 'atMost',
        note:
          baseline.killedBy === undefined
            ? `${baseline.plans} plans`
            : `${baseline.killedBy}: ${baseline.how ?? ''}`,
      }),
    ],
  })
}

async function runTrial(mutant: Mutant, prefix: string, golden: string): Promise<Outcome> {
  const settings: TrialSettings = {
    mutant: mutant.name,
    kubeconfig: env.kubeconfig,
    golden,
    prefix,
    plans: Number(values.plans),
    ...TIMEOUTS,
  }
  const entry = join(import.meta.dirname, 'trial/main.ts')
  const { stdout } = await promisify(execFile)(process.execPath, [entry, JSON.stringify(settings)], {
    timeout: TRIAL_TIMEOUT_MS,
    maxBuffer: 16 * 1024 * 1024,
  })
  return JSON.parse(stdout.trimEnd().split('\n').at(-1) ?? '') as Outcome
}
