// Records fault-free (golden) runs and executes fault plans concurrently.
import { getErrorMessage } from '#util/errors.ts'
import type { TestEnv, Lane } from './test-env.ts'
import { intersectTraces, formatPlan, generatePlans } from './plan.ts'
import type { Plan, Trace } from './plan.ts'
import { getScenario } from './scenarios.ts'
import { Fixture } from './fixture.ts'
import type { FixtureOptions } from './fixture.ts'
import type { State } from './state.ts'

export interface Golden {
  scenario: string
  states: Record<string, State>
  trace: Trace
}

export interface PlanResult {
  plan: Plan
  /** Whether the fault fired. If not, the plan proved nothing. */
  hit: boolean
  /** Absent if the run reached the golden end state. */
  failure?: string
  ms: number
}

export interface Timeouts {
  patienceMs: number
  requestTimeoutMs: number
}

/** Runs each scenario twice without faults. The end states must match. Keeps the operations seen in both runs. */
export async function recordGoldenRuns(
  laboratory: TestEnv,
  scenarios: readonly string[],
  timeouts: Timeouts,
): Promise<Golden[]> {
  return mapOverLanes(laboratory, scenarios, async (scenario, lane) => {
    const first = await runWithoutFaults({ laboratory, lane, ...timeouts }, scenario)
    const second = await runWithoutFaults({ laboratory, lane, ...timeouts, golden: first.states }, scenario)
    return { scenario, states: first.states, trace: intersectTraces(first.trace, second.trace) }
  })
}

/** Runs a scenario without faults, and compares it with the golden states if they are given. */
export async function runWithoutFaults(options: FixtureOptions, scenario: string): Promise<Golden> {
  const fixture = await Fixture.open(options)
  try {
    await getScenario(scenario).play(fixture)
    if (fixture.invariants.violations.size > 0) throw new Error([...fixture.invariants.violations].join('; '))
    return { scenario, states: fixture.states, trace: fixture.trace }
  } catch (error) {
    throw new Error(`${scenario} failed without an injected fault: ${describeFailure(error, fixture)}`, {
      cause: error,
    })
  } finally {
    await fixture.close()
  }
}

export function allPlans(golden: readonly Golden[]): Plan[] {
  return golden.flatMap(({ scenario, trace }) => generatePlans(scenario, trace))
}

export interface RunOptions extends Timeouts {
  laboratory: TestEnv
  golden: readonly Golden[]
  /** Called with each verdict. Returning 'stop' skips the remaining plans. */
  onVerdict: (verdict: PlanResult) => 'continue' | 'stop'
}

export async function runPlans(plans: readonly Plan[], options: RunOptions): Promise<PlanResult[]> {
  let isOver = false
  const verdicts = await mapOverLanes(options.laboratory, plans, async (plan, lane) => {
    if (isOver) return []
    const verdict = await runPlan(plan, lane, options)
    if (options.onVerdict(verdict) === 'stop') isOver = true
    return [verdict]
  })
  return verdicts.flat()
}

/** Retries once if the fault did not fire, because timing decides whether some operations occur. */
async function runPlan(plan: Plan, lane: Lane, options: RunOptions): Promise<PlanResult> {
  const first = await runPlanOnce(plan, lane, options)
  return first.hit || first.failure !== undefined ? first : runPlanOnce(plan, lane, options)
}

async function runPlanOnce(plan: Plan, lane: Lane, options: RunOptions): Promise<PlanResult> {
  const { laboratory, golden, patienceMs, requestTimeoutMs } = options
  const states = golden.find(({ scenario }) => scenario === plan.scenario)?.states
  if (!states) throw new Error(`${formatPlan(plan)}: no golden run for scenario ${plan.scenario}`)
  const startedAt = performance.now()
  const fixture = await Fixture.open({ laboratory, lane, plan, golden: states, patienceMs, requestTimeoutMs })
  let failure: string | undefined
  try {
    await getScenario(plan.scenario).play(fixture)
    if (fixture.invariants.violations.size > 0) failure = [...fixture.invariants.violations].join('; ')
  } catch (error) {
    failure = describeFailure(error, fixture)
  } finally {
    await fixture.close()
  }
  const verdict = { plan, hit: fixture.hit, ms: Math.round(performance.now() - startedAt) }
  return failure === undefined ? verdict : { ...verdict, failure }
}

function describeFailure(error: unknown, fixture: Fixture): string {
  const details = [...fixture.invariants.violations, ...fixture.errors.slice(-2)].map((each) =>
    each.slice(0, 400),
  )
  return [getErrorMessage(error), ...details].join('; ')
}

async function mapOverLanes<Work, Result>(
  laboratory: TestEnv,
  work: readonly Work[],
  perform: (each: Work, lane: Lane) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  const left = work.entries()
  await Promise.all(
    laboratory.lanes.map(async (lane) => {
      for (const [index, each] of left) results[index] = await perform(each, lane)
    }),
  )
  return results
}
