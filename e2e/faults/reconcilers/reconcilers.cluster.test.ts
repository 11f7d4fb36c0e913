// Runs a small, fixed sample of the fault plans to catch regressions. To run them all: make faults
// T=e2e/faults/reconcilers.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { openLaboratory } from './laboratory.ts'
import type { Laboratory } from './laboratory.ts'
import { familyOf, inWords, selection } from './plan.ts'
import { allPlans, learn, runPlans } from './run.ts'

const PATIENCE = { patienceMs: 30_000, requestTimeoutMs: 2_500 }

let laboratory: Laboratory

beforeAll(async () => {
  laboratory = await openLaboratory(4)
})

afterAll(async () => {
  await laboratory.stop()
})

it('reconcilers reach the fault-free end state under each sampled fault', { timeout: 300_000 }, async () => {
  const golden = await learn(laboratory, ['campaign', 'replaced', 'zones', 'model', 'profile'], PATIENCE)
  const plans = selection(allPlans(golden), 40, 5)
  expect(new Set(plans.map(familyOf))).toEqual(new Set(['crash', 'apiError', 'watch', 'staleRead', 'hub']))
  const verdicts = await runPlans(plans, { laboratory, golden, ...PATIENCE, onVerdict: () => 'continue' })
  const failures = verdicts.flatMap(({ plan, failure }) =>
    failure === undefined ? [] : [`${inWords(plan)}: ${failure}`],
  )
  expect(failures).toEqual([])
  expect(verdicts.filter(({ hit }) => hit).length).toBeGreaterThanOrEqual(36)
})
