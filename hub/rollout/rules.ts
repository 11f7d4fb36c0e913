// Parses spec.rollout into the planner's rules. Every gate becomes a limit on the rate of bad predictions.
import { Rollout, type Gate as WrittenGate } from '#crds/edge-model/rollout.ts'
import type { RolloutPlan } from '#federation/wire/generated/tributary.ts'
import { hashRollout } from '#federation/rollout-digest.ts'
import { validateCronRule } from '#util/cron/cron.ts'
import type { Gate } from './gates/gates.ts'
import type { RolloutSpec } from './planner/types.ts'
import type { CountOrPercent } from './planner/step-nodes.ts'
import type { WindowRule } from '#util/cron/windows.ts'

/** The fraction of requests that may exceed a p95 latency limit. */
const ABOVE_P95 = 0.05
/** Percentage of requests that run on both versions for the `agreement` gate. */
const COMPARED_PERCENT = 10

export interface Rules {
  readonly specDigest: string
  readonly spec: RolloutSpec
  /** How many of the target nodes may download the version concurrently. */
  readonly concurrency: CountOrPercent
  readonly windows: readonly WindowRule[]
  /** Set if a window has an invalid schedule or time zone. */
  readonly windowProblem: string | undefined
  readonly slowerThanSeconds: number
  readonly comparedPercent: number
  readonly heldNodes: ReadonlySet<string>
}

export function parseRules(plan: RolloutPlan): Rules {
  const { steps, gates = [], windows = [], ...spec } = Rollout.parse(JSON.parse(plan.rollout))
  const selected = new Map(plan.steps.map(({ step, nodes }) => [step, new Set(nodes)]))
  return {
    specDigest: hashRollout(plan.rollout),
    spec: {
      paused: spec.paused,
      confirm: spec.requireConfirmation,
      pin: spec.version,
      abort: spec.abort?.version,
      reject: spec.reject?.versions,
      retry: spec.retry,
      promote: spec.promote,
      steps: steps.map(({ nodes, minReadySeconds, nodeSelector, shadowPercent }, index) => ({
        key: hashRollout(JSON.stringify([nodes, minReadySeconds, nodeSelector])),
        nodes,
        minReadyMs: minReadySeconds * 1000,
        shadowPercent,
        selected: selected.get(index),
      })),
      gates: gates.map(toGate),
      maxFailedNodes: spec.maxFailedNodes,
      progressDeadlineMs: spec.progressDeadlineSeconds * 1000,
    },
    concurrency: spec.concurrency,
    windows,
    windowProblem: windows.map(validateCronRule).find((problem) => problem !== undefined),
    slowerThanSeconds: gates.find(({ metric }) => metric === 'latencyP95Seconds')?.atMost ?? 0,
    comparedPercent: gates.some(({ metric }) => metric === 'agreement') ? COMPARED_PERCENT : 0,
    heldNodes: new Set(plan.heldNodes),
  }
}

function toGate({ metric, atMost, atLeast, worseByAtMost }: WrittenGate): Gate {
  if (worseByAtMost !== undefined) return { metric, worseByAtMost }
  if (metric === 'latencyP95Seconds') return { metric, atMost: ABOVE_P95, limitSeconds: atMost }
  return { metric, atMost: atLeast === undefined ? atMost : 1 - atLeast }
}
