// Builds the status of a local pod as the kubelet would, so that the operator reads it as on a cluster.
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import type { ContainerState, ContainerStatus, Pod } from '#operator/kube/resources.ts'
import type { ContainerRun, ProcessExit } from '#util/process/container-process.ts'

type PodStatus = NonNullable<Pod['status']>

/** `isFinal` means that the pod will not be restarted. A sidecar does not affect the phase. */
export function buildPodStatus(main: ContainerRun, isFinal: boolean, sidecar?: ContainerRun): PodStatus {
  const phase = !isFinal ? 'Running' : main.ended?.exitCode === 0 ? 'Succeeded' : 'Failed'
  return {
    phase,
    ...(sidecar && { initContainerStatuses: [buildContainerStatus(sidecar)] }),
    containerStatuses: [buildContainerStatus(main)],
  }
}

function buildContainerStatus({
  container,
  restarts,
  state,
  ended,
  delayMs = 0,
}: ContainerRun): ContainerStatus {
  const terminated = ended && toTerminatedState(ended)
  const waiting: ContainerState = {
    waiting: {
      reason: 'CrashLoopBackOff',
      message: `back-off ${delayMs / 1000}s restarting failed container=${container}`,
    },
  }
  const states = { running: { running: {} }, ended: terminated ?? {}, waiting }
  return {
    name: container,
    restartCount: restarts,
    ready: state === 'running',
    state: states[state],
    ...(terminated && state !== 'ended' && { lastState: terminated }),
  }
}

function toTerminatedState({ exitCode, message, atMs }: ProcessExit): ContainerState {
  const reason = exitCode === 0 ? 'Completed' : 'Error'
  return {
    terminated: {
      exitCode,
      reason,
      finishedAt: formatTimestamp(atMs),
      ...(message !== '' && { message }),
    },
  }
}
