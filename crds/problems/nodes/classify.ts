// Classifies a node's state for the statuses and the `nodes` API, from the node up to the version that it serves. Each
// function returns facts, or undefined if its layer is healthy; describe.ts makes the sentence. Pure.
import type { NodeProblem, ProblemOf, TrainerProblem, VersionFacts } from './observed.ts'

/** The reason that the operator gives to a pod that trusts an earlier certificate of the hub. */
export const KEYS_CHANGED = 'KeysChanged'

/** A program normally connects within this time after it or its node has started. */
const START_MS = 120_000
/** A pod normally starts its first container within this time. */
const MOUNT_TIMEOUT_MS = 60_000

interface Pod {
  name: string
  phase: string
  createdAt: number
  reason: string
  message: string
  trainer?: { problem?: TrainerProblem; awaitedFile?: string }
}

/** The time may come from a node's clock, which can be far ahead. */
export const hasJustStarted = (startedMs: number, nowMs: number): boolean =>
  Math.abs(nowMs - startedMs) < START_MS

export function classifyReadiness(
  { ready, readySince: since }: { ready: string; readySince: string },
  servedVersion?: number,
): NodeProblem | undefined {
  if (ready === 'True') return undefined
  const facts = { since, servedVersion }
  return ready === 'Unknown' ? { reason: 'NodeUnreachable', ...facts } : { reason: 'NodeNotReady', ...facts }
}

export function classifyTrainingPod(pod: Pod): NodeProblem | undefined {
  if (pod.phase === 'Failed') return { reason: 'PodFailed', pod }
  if (pod.reason === KEYS_CHANGED) return pod
  return pod.phase === 'Pending' || pod.reason !== '' ? { reason: 'PodPending', pod } : undefined
}

export function classifyTrainer(namespace: string, pod: Pod, nowMs: number): NodeProblem | undefined {
  const { problem, awaitedFile } = pod.trainer ?? {}
  const trainerPod = { namespace, name: pod.name }
  if (problem) return { ...problem, trainerPod }
  if (awaitedFile === undefined || nowMs - pod.createdAt < MOUNT_TIMEOUT_MS) return undefined
  return { reason: 'TrainerNotStarted', awaitedFile, trainerPod }
}

/** Classifies a program that is not connected. It counts as cut off once it has been silent for `graceMs`. */
export function classifySilence(
  program: string,
  { isStarting = false, silentMs = Infinity, graceMs = 0 } = {},
): ProblemOf<'Starting' | 'Reconnecting' | 'NotConnected'> {
  if (isStarting) return { reason: 'Starting', program }
  return silentMs < graceMs ? { reason: 'Reconnecting', program } : { reason: 'NotConnected', program }
}

export function classifyVersion(agent: VersionFacts): NodeProblem | undefined {
  const { failure, isOverridden, hasHoldLabel, isAllowed, targetVersion } = agent
  if (failure) return failure
  if (isOverridden || hasHoldLabel) return { reason: 'Held', ...agent }
  if (isAllowed) return undefined
  return targetVersion === undefined ? { reason: 'NoVersion' } : { reason: 'NotLoadedYet', ...agent }
}
