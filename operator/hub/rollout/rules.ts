// From the words of the manifest to what the planner needs. Every gate becomes a share of bad answers.
import { digestOfRollout } from '#operator/rollout-digest.ts'
import { Rollout, type Gate as WrittenGate } from '#crds/rollout.ts'
import type { RolloutPlan } from '#federation/wire/generated/tributary.ts'
import { cronProblem } from '#operator/cron.ts'
import type { Gate } from './gates.ts'
import type { Wanted } from './plan.ts'
import type { Portion } from './step-nodes.ts'
import type { WindowRule } from './windows.ts'

/** A 95th percentile below a limit allows so many answers above it. */
const ABOVE_P95 = 0.05
/** Requests that two versions answer, for the gate `agreement`. */
const COMPARED_PERCENT = 10

export interface Rules {
  /** Of the spec that these rules come from. */
  readonly specDigest: string
  readonly wanted: Wanted
  /** Nodes that fetch the version at one time, of those that should have it. */
  readonly concurrency: Portion
  readonly windows: readonly WindowRule[]
  /** Why the windows cannot be followed. */
  readonly windowProblem: string | undefined
  readonly confirm: boolean
  readonly slowerThanSeconds: number
  readonly comparedPercent: number
  /** Of each step. */
  readonly shadowPercents: readonly number[]
  readonly heldNodes: ReadonlySet<string>
}

export function rulesOf(plan: RolloutPlan): Rules {
  const { steps, gates = [], windows = [], ...spec } = Rollout.parse(JSON.parse(plan.rollout))
  const selected = new Map(plan.steps.map(({ step, nodes }) => [step, new Set(nodes)]))
  return {
    specDigest: digestOfRollout(plan.rollout),
    wanted: {
      paused: spec.paused,
      pin: spec.version,
      abort: spec.abort?.version,
      reject: spec.reject?.versions,
      retry: spec.retry,
      promote: spec.promote,
      steps: steps.map(({ nodes, minReadySeconds, nodeSelector }, index) => ({
        key: digestOfRollout(JSON.stringify([nodes, minReadySeconds, nodeSelector])),
        nodes,
        minReadyMs: minReadySeconds * 1000,
        selected: selected.get(index),
      })),
      gates: gates.map(gateOf),
      maxFailedNodes: spec.maxFailedNodes,
      progressDeadlineMs: spec.progressDeadlineSeconds * 1000,
    },
    concurrency: spec.concurrency,
    windows,
    windowProblem: windows.map(cronProblem).find((problem) => problem !== undefined),
    confirm: spec.requireConfirmation,
    slowerThanSeconds: gates.find(({ metric }) => metric === 'latencyP95Seconds')?.atMost ?? 0,
    comparedPercent: gates.some(({ metric }) => metric === 'agreement') ? COMPARED_PERCENT : 0,
    shadowPercents: steps.map(({ shadowPercent }) => shadowPercent),
    heldNodes: new Set(plan.heldNodes),
  }
}

function gateOf({ metric, atMost, atLeast, worseByAtMost }: WrittenGate): Gate {
  if (worseByAtMost !== undefined) return { metric, worseByAtMost }
  if (metric === 'latencyP95Seconds') return { metric, atMost: ABOVE_P95, limitSeconds: atMost }
  return { metric, atMost: atLeast === undefined ? atMost : 1 - atLeast }
}
