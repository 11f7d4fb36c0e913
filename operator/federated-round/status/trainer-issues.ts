// Describes the problems of a container trainer with codes and a command that shows the details. Pure.
import { truncate } from '#operator/runtime/conditions.ts'
import type { PodView, TrainerProblem } from '#operator/runtime/types.ts'
import type { Cause } from '../participants/availability.ts'
import { TRAINER_CONTAINER } from '../training-pod/trainer-sidecar.ts'
import type { Observation } from '../types.ts'

export const MAX_ISSUE_LENGTH = 512

/** A pod normally starts its first container within this time. */
const MOUNT_TIMEOUT_MS = 60_000

/** The reported failures that the trainer's log explains. */
const LOGGED_FAILURES = new Set([
  'TrainerFailed',
  'TrainerResultInvalid',
  'TrainerUnresponsive',
  'TrainerHung',
  'TrainerCrashed',
  'TrainingDiverged',
])

/** What the kubelet's report says about the trainer; undefined if it is running or starting normally. */
export function diagnoseTrainer(
  { campaign, now }: Pick<Observation, 'campaign' | 'now'>,
  pod: PodView,
): Cause | undefined {
  const { problem, awaitedFile } = pod.trainer ?? {}
  if (problem) return { reason: problem.reason, message: describeProblem(campaign.namespace, pod, problem) }
  if (awaitedFile === undefined || now - pod.createdAt < MOUNT_TIMEOUT_MS) return undefined
  const cause = `the pod has not started: unless its node is still pulling an image, the data set is missing or not a regular file at ${awaitedFile}`
  return { reason: 'TrainerNotStarted', message: join(cause, formatDescribe(campaign.namespace, pod)) }
}

/** Adds the trainer's exit and a pointer to its log to a failure that the pod reported. */
export function explainFailure(observed: Observation, pod: PodView | undefined, cause: Cause): Cause {
  if (!pod || !LOGGED_FAILURES.has(cause.reason)) return cause
  const { problem, lastExit } = pod.trainer ?? {}
  const exit = problem ?? (cause.reason === 'TrainerCrashed' ? lastExit : undefined)
  if (!exit) return withLogPointer(observed, pod, cause)
  return { ...cause, message: join(cause.message, describeProblem(observed.campaign.namespace, pod, exit)) }
}

export function withLogPointer({ campaign }: Observation, pod: PodView, cause: Cause): Cause {
  return { ...cause, message: join(cause.message, formatLogs(campaign.namespace, pod)) }
}

function describeProblem(
  namespace: string,
  pod: PodView,
  { reason, code, isPrevious }: TrainerProblem,
): string {
  const logs = formatLogs(namespace, pod) + (isPrevious ? ' --previous' : '')
  switch (reason) {
    case 'TrainerNotStarted':
      return `the trainer cannot start (${code}): check ${code.includes('Image') ? 'its image and template.imagePullSecrets' : 'its command'}; ${formatDescribe(namespace, pod)}`
    case 'TrainerOutOfMemory':
      return `the trainer ran out of memory (${code}): create the campaign with a higher trainer.container.resources.limits.memory; ${logs}`
    case 'TrainerExited':
      return `the trainer exited (${code}); ${logs}`
  }
}

const formatLogs = (namespace: string, { name }: PodView): string =>
  `see kubectl logs -n ${namespace} ${name} -c ${TRAINER_CONTAINER}`

const formatDescribe = (namespace: string, { name }: PodView): string =>
  `see kubectl describe pod -n ${namespace} ${name}`

/** Shortens the message rather than the pointer. */
function join(message: string, pointer: string): string {
  return message === '' ? pointer : `${truncate(message, MAX_ISSUE_LENGTH - pointer.length - 2)}; ${pointer}`
}
