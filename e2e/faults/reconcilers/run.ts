// Records golden runs and executes fault plans concurrently, one per lane.
import type { Laboratory, Lane } from './laboratory.ts'
import { common, inWords, plansFor } from './plan.ts'
import type { Plan, Trace } from './plan.ts'
import { scenarioOf } from './scenarios.ts'
import { Stage } from './stage.ts'
import type { StageOptions } from './stage.ts'
import type { State } from './state.ts'

export interface Golden {
  scenario: string
  states: Record<string, State>
  trace: Trace
}

export interface Verdict {
  plan: Plan
  /** Whether the fault fired. If not, the plan proved nothing. */
  hit: boolean
  /** Absent if the run reached the golden end state. */
  failure?: string
  ms: number
}

export interface Patience {
  patienceMs: number
  requestTimeoutMs: number
}

/** Runs each scenario twice without faults. Both runs must end in the same state; shared operations become targets. */
export async function learn(
  laboratory: Laboratory,
  scenarios: readonly string[],
  patience: Patience,
): Promise<Golden[]> {
  return inLanes(laboratory, scenarios, async (scenario, lane) => {
    const first = await rehearse({ laboratory, lane, ...patience }, scenario)
    const second = await rehearse({ laboratory, lane, ...patience, golden: first.states }, scenario)
    return { scenario, states: first.states, trace: common(first.trace, second.trace) }
  })
}

/** Runs a scenario without faults, and compares it with the golden states if they are given. */
export async function rehearse(options: StageOptions, scenario: string): Promise<Golden> {
  const stage = await Stage.open(options)
  try {
    await scenarioOf(scenario).play(stage)
    if (stage.safety.violations.size > 0) throw new Error([...stage.safety.violations].join('; '))
    return { scenario, states: stage.states, trace: stage.trace }
  } catch (error) {
    throw new Error(`${scenario} failed without an injected fault: ${explained(error, stage)}`, {
      cause: error,
    })
  } finally {
    await stage.close()
  }
}

export function allPlans(golden: readonly Golden[]): Plan[] {
  return golden.flatMap(({ scenario, trace }) => plansFor(scenario, trace))
}

export interface RunOptions extends Patience {
  laboratory: Laboratory
  golden: readonly Golden[]
  /** Called with each verdict. Returning 'stop' skips the remaining plans. */
  onVerdict: (verdict: Verdict) => 'continue' | 'stop'
}

export async function runPlans(plans: readonly Plan[], options: RunOptions): Promise<Verdict[]> {
  let isOver = false
  const verdicts = await inLanes(options.laboratory, plans, async (plan, lane) => {
    if (isOver) return []
    const verdict = await runPlan(plan, lane, options)
    if (options.onVerdict(verdict) === 'stop') isOver = true
    return [verdict]
  })
  return verdicts.flat()
}

/** Retries once if the fault did not fire, because timing decides whether some operations occur. */
async function runPlan(plan: Plan, lane: Lane, options: RunOptions): Promise<Verdict> {
  const first = await attempt(plan, lane, options)
  return first.hit || first.failure !== undefined ? first : attempt(plan, lane, options)
}

async function attempt(plan: Plan, lane: Lane, options: RunOptions): Promise<Verdict> {
  const { laboratory, golden, patienceMs, requestTimeoutMs } = options
  const states = golden.find(({ scenario }) => scenario === plan.scenario)?.states
  if (!states) throw new Error(`${inWords(plan)}: no golden run for scenario ${plan.scenario}`)
  const startedAt = performance.now()
  const stage = await Stage.open({ laboratory, lane, plan, golden: states, patienceMs, requestTimeoutMs })
  let failure: string | undefined
  try {
    await scenarioOf(plan.scenario).play(stage)
    if (stage.safety.violations.size > 0) failure = [...stage.safety.violations].join('; ')
  } catch (error) {
    failure = explained(error, stage)
  } finally {
    await stage.close()
  }
  const verdict = { plan, hit: stage.hit, ms: Math.round(performance.now() - startedAt) }
  return failure === undefined ? verdict : { ...verdict, failure }
}

function explained(error: unknown, stage: Stage): string {
  const said = [...stage.safety.violations, ...stage.troubles.slice(-2)].map((each) => each.slice(0, 400))
  return [error instanceof Error ? error.message : String(error), ...said].join('; ')
}

async function inLanes<Work, Result>(
  laboratory: Laboratory,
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
