/*
 * Injects one fault at a time into each API or hub interaction recorded in a fault-free (golden) run. A plan passes if
 * objects and hub data match the golden run, writes then stop, and no ordering invariant was violated.
 * Usage: node e2e/faults/reconcilers/main.ts [--out FILE] [--list] [--only TEXT] [--lanes CONCURRENCY]
 * [--family crash|apiError|watch|staleRead|hub] [--plans SAMPLE_SIZE] [--seed N]
 */
import { parseArgs } from 'node:util'
import { report, row } from '#build/report/rows.ts'
import type { Row } from '#build/report/rows.ts'
import { startTestEnv } from './test-env.ts'
import { getFamily, formatPlan, samplePlans, shuffle } from './plan.ts'
import type { Family, Plan } from './plan.ts'
import { allPlans, recordGoldenRuns, runPlans } from './run.ts'
import type { PlanResult } from './run.ts'
import { SCENARIOS } from './scenarios.ts'

const { values } = parseArgs({
  options: {
    out: { type: 'string' },
    family: { type: 'string' },
    plans: { type: 'string' },
    seed: { type: 'string', default: '1' },
    lanes: { type: 'string', default: '4' },
    only: { type: 'string' },
    list: { type: 'boolean', default: false },
  },
})

/** Generous, so that a slow response on a busy machine is not reported as a failure. */
const TIMEOUTS = { patienceMs: 60_000, requestTimeoutMs: 2_500 }

const env = await startTestEnv(Number(values.lanes))
try {
  await runSuite()
} finally {
  await env.stop()
}
// On a natural exit, Node.js was seen to hang in node::Environment::CleanupHandles while freeing thousands of reset
// connections. An explicit exit skips that. Remove it once a full run terminates without it.
process.exit()

async function runSuite(): Promise<void> {
  const startedAt = performance.now()
  const golden = await recordGoldenRuns(
    env,
    SCENARIOS.map(({ name }) => name),
    TIMEOUTS,
  )
  const plans = selectPlans(allPlans(golden))
  process.stdout.write(`${plans.length} plans over ${golden.length} scenarios\n`)
  if (values.list) {
    for (const plan of plans) process.stdout.write(`${getFamily(plan)}  ${formatPlan(plan)}\n`)
    return
  }
  let done = 0
  const verdicts = await runPlans(plans, {
    laboratory: env,
    golden,
    ...TIMEOUTS,
    onVerdict: (verdict) => {
      done += 1
      const { plan, failure, hit, ms } = verdict
      if (failure !== undefined) process.stdout.write(`FAILED ${formatPlan(plan)} (${ms} ms): ${failure}\n`)
      else if (!hit) process.stdout.write(`missed ${formatPlan(plan)}\n`)
      if (done % 50 === 0) process.stdout.write(`${done} of ${plans.length}\n`)
      return 'continue'
    },
  })
  const minutes = (performance.now() - startedAt) / 60_000
  report({ rows: toRows(verdicts, minutes) })
}

function selectPlans(all: readonly Plan[]): Plan[] {
  const text = values.only
  const { family } = values
  if (family !== undefined && !all.some((plan) => getFamily(plan) === family))
    throw new Error(`--family ${family}: expected crash, apiError, watch, staleRead or hub`)
  const named = all.filter(
    (plan) =>
      (text === undefined || formatPlan(plan).includes(text)) &&
      (family === undefined || getFamily(plan) === family),
  )
  const seed = Number(values.seed)
  return values.plans === undefined ? shuffle(named, seed) : samplePlans(named, Number(values.plans), seed)
}

function toRows(verdicts: readonly PlanResult[], minutes: number): Row[] {
  const byFamily = (family: Family): PlanResult[] => verdicts.filter(({ plan }) => getFamily(plan) === family)
  const countPassed = (some: readonly PlanResult[]): number =>
    some.filter(({ hit, failure }) => hit && failure === undefined).length
  const familyRow = (name: string, family: Family, goal: number): Row => {
    const some = byFamily(family)
    const missed = some.filter(({ hit, failure }) => !hit && failure === undefined).length
    const note = `${some.length} run, ${missed} never triggered`
    return row({ name, value: countPassed(some), goal, unit: 'plans', note })
  }
  const failed = verdicts.filter(({ failure }) => failure !== undefined)
  return [
    familyRow('crash plans that converge', 'crash', 300),
    familyRow('API-error plans that converge', 'apiError', 600),
    familyRow('watch plans that converge', 'watch', 300),
    familyRow('stale-read plans that converge', 'staleRead', 200),
    familyRow('hub-error plans that converge', 'hub', 50),
    row({
      name: 'plans that diverge',
      value: failed.length,
      goal: 0,
      unit: 'plans',
      direction: 'atMost',
      note: `${verdicts.length} plans in ${minutes.toFixed(0)} minutes${failed
        .slice(0, 5)
        .map(({ plan }) => `; ${formatPlan(plan)}`)
        .join('')}`,
    }),
  ]
}
