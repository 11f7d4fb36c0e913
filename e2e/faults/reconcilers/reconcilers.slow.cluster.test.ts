// Runs a small, fixed sample of the fault plans. `make faults T=e2e/faults/reconcilers` runs them all.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startTestEnv } from './test-env.ts'
import type { TestEnv } from './test-env.ts'
import { getFamily, formatPlan, samplePlans } from './plan.ts'
import { allPlans, recordGoldenRuns, runPlans } from './run.ts'

const TIMEOUTS = { patienceMs: 30_000, requestTimeoutMs: 2_500 }

let env: TestEnv

beforeAll(async () => {
  env = await startTestEnv(4)
})

afterAll(async () => {
  await env.stop()
})

it('reconcilers reach the fault-free end state under each sampled fault', { timeout: 300_000 }, async () => {
  const golden = await recordGoldenRuns(env, ['campaign', 'replaced', 'zones', 'model', 'profile'], TIMEOUTS)
  const plans = samplePlans(allPlans(golden), 40, 5)
  expect(new Set(plans.map(getFamily))).toEqual(new Set(['crash', 'apiError', 'watch', 'staleRead', 'hub']))
  const verdicts = await runPlans(plans, {
    laboratory: env,
    golden,
    ...TIMEOUTS,
    onVerdict: () => 'continue',
  })
  const failures = verdicts.flatMap(({ plan, failure }) =>
    failure === undefined ? [] : [`${formatPlan(plan)}: ${failure}`],
  )
  expect(failures).toEqual([])
  expect(verdicts.filter(({ hit }) => hit).length).toBeGreaterThanOrEqual(36)
})
