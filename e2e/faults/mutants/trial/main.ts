/*
 * Runs the fault plans against one mutant, in its own process. Imports operator modules after installing the hook.
 * Usage: node e2e/faults/mutants/trial/main.ts SETTINGS_JSON (prints the outcome as JSON on the last line)
 */
import { readFileSync } from 'node:fs'
import { loadMutated } from '../mutate.ts'
import { MUTANTS, NO_MUTANT } from '../mutants.ts'
import type { Mutant } from '../mutants.ts'
import type { Outcome, TrialSettings } from '../settings.ts'
import type { Golden } from '../../reconcilers/run.ts'

const settings = JSON.parse(process.argv[2] ?? '') as TrialSettings
const golden = JSON.parse(readFileSync(settings.golden, 'utf8')) as Golden[]
const mutant = MUTANTS.find(({ name }) => name === settings.mutant) ?? NO_MUTANT
loadMutated(mutant)
const { joinTestEnv } = await import('../../reconcilers/test-env.ts')
const { runWithoutFaults, runPlans, allPlans } = await import('../../reconcilers/run.ts')
const { formatPlan, samplePlans } = await import('../../reconcilers/plan.ts')

const { patienceMs, requestTimeoutMs } = settings
const timeouts = { patienceMs, requestTimeoutMs }
const laboratory = await joinTestEnv(settings.kubeconfig, { lanes: 2, prefix: settings.prefix })
const outcome = await runTrial()
await laboratory.stop()
process.stdout.write(`${JSON.stringify(outcome)}\n`)
// Exit explicitly, because a mutant may leave work running.
process.exit(0)

async function runTrial(): Promise<Outcome> {
  const tried = mutant === NO_MUTANT ? MUTANTS : [mutant]
  let plans = 0
  for (const each of tried) {
    const found = await runMutantPlans(each)
    plans += found.plans
    if (found.killedBy !== undefined) return { ...found, plans }
  }
  return { plans }
}

async function runMutantPlans({ scenario, plans: lines }: Mutant): Promise<Outcome> {
  const states = golden.find((each) => each.scenario === scenario)?.states
  const [lane] = laboratory.lanes
  if (!states || !lane) throw new Error(`no golden run for scenario ${scenario}`)
  try {
    await runWithoutFaults({ laboratory, lane, golden: states, ...timeouts }, scenario)
  } catch (error) {
    return { plans: 0, killedBy: 'without a fault', how: error instanceof Error ? error.message : '' }
  }
  const targeted = allPlans(golden).filter((plan) => {
    const line = formatPlan(plan)
    return plan.scenario === scenario && lines.some((part) => line.includes(part)) && !line.includes(', then')
  })
  const outcome: Outcome = { plans: 0 }
  await runPlans(samplePlans(targeted, settings.plans, 1), {
    laboratory,
    golden,
    ...timeouts,
    onVerdict: ({ plan, failure }) => {
      outcome.plans += 1
      if (failure === undefined || outcome.killedBy !== undefined) return 'continue'
      outcome.killedBy = formatPlan(plan)
      outcome.how = failure
      return 'stop'
    },
  })
  return outcome
}
