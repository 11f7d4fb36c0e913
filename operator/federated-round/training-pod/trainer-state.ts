// Reads what the kubelet reports about a container trainer. Only codes are taken: the trainer writes its termination
// message itself, and the runtime's errors may quote it, so both may contain data.
import type { ContainerState, Pod } from '#operator/kube/resources.ts'
import { LABELS, TRAINER_CONTAINER } from '#crds/common/names.ts'
import type { TrainerProblem } from '#crds/problems/nodes/observed.ts'
import type { TrainerView } from '#operator/runtime/types.ts'
import { DATA_VOLUME } from './profile-config.ts'

/** Reasons that a waiting container reports during a normal startup. */
export const STARTING = new Set(['ContainerCreating', 'PodInitializing'])

/** The runtime could not run the command, so there is no log. */
const START_ERRORS = new Set(['StartError', 'ContainerCannotRun'])

export function toTrainerView(pod: Pod): TrainerView {
  const { state, lastState } = pod.status?.initContainerStatuses?.find(isTrainer) ?? {}
  const lastExit = toExit(lastState?.terminated, true)
  const problem = isEnding(pod) ? undefined : (toExit(state?.terminated, false) ?? toWait(state, lastExit))
  const awaitedFile = findAwaitedFile(pod)
  const replacedIn = pod.metadata.labels?.[LABELS.replacedIn]
  return {
    ...(problem && { problem }),
    ...(lastExit && { lastExit }),
    ...(awaitedFile !== undefined && { awaitedFile }),
    ...(replacedIn !== undefined && { replacedIn }),
  }
}

export const isTrainer = ({ name }: { name: string }): boolean => name === TRAINER_CONTAINER

/** The kubelet stops a sidecar with a signal once Tributary's container has finished. That is no failure. */
function isEnding({ metadata, status }: Pod): boolean {
  const hasFinished = status?.containerStatuses?.some(({ state }) => state?.terminated?.exitCode === 0)
  return metadata.deletionTimestamp !== undefined || hasFinished === true
}

/** Exit code 0 counts too, because a trainer must keep asking for tasks. */
function toExit(terminated: ContainerState['terminated'], isPrevious: boolean): TrainerProblem | undefined {
  if (!terminated) return undefined
  const code = toCode(terminated.reason)
  if (START_ERRORS.has(code)) return { reason: 'TrainerNotStarted', code }
  const exit = { code: `${code}, exit code ${terminated.exitCode}`, isPrevious }
  return code === 'OOMKilled'
    ? { reason: 'TrainerOutOfMemory', ...exit }
    : { reason: 'TrainerExited', ...exit }
}

function toWait(
  state: ContainerState | undefined,
  lastExit: TrainerProblem | undefined,
): TrainerProblem | undefined {
  const reason = state?.waiting?.reason
  if (!reason || STARTING.has(reason)) return undefined
  if (reason === 'CrashLoopBackOff') return lastExit ?? { reason: 'TrainerExited', code: reason }
  return { reason: 'TrainerNotStarted', code: toCode(reason) }
}

function toCode(reason = ''): string {
  return /^[A-Za-z]{1,40}$/.test(reason) ? reason : 'Error'
}

/** The kubelet reports a missing hostPath only in an event. The pod's status just shows that nothing has started. */
function findAwaitedFile({ spec, status }: Pod): string | undefined {
  const source = spec?.volumes?.find(({ name }) => name === DATA_VOLUME)?.hostPath
  const [first] = status?.initContainerStatuses ?? []
  const hasSandbox = status?.conditions?.some(
    (condition) => condition.type === 'PodReadyToStartContainers' && condition.status === 'True',
  )
  const isWaiting = STARTING.has(first?.state?.waiting?.reason ?? '')
  return source?.type === 'File' && isWaiting && !hasSandbox ? source.path : undefined
}
