// Builds the status of a local pod as the kubelet would, so that the operator reads it as on a cluster.
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import type { ContainerState, Pod } from '#operator/kube/resources.ts'

type PodStatus = NonNullable<Pod['status']>

export interface ProcessExit {
  readonly exitCode: number
  /** Contents of the termination log. */
  readonly message: string
  readonly atMs: number
}

export interface ContainerRun {
  readonly container: string
  readonly restarts: number
  readonly state: 'running' | 'ended' | 'waiting'
  /** Exit of the previous process, or of the current one if it has terminated. */
  readonly ended?: ProcessExit | undefined
  /** Delay before the next restart. */
  readonly delayMs?: number | undefined
}

/** `isFinal` means that the pod will not be restarted. */
export function buildPodStatus(
  { container, restarts, state, ended, delayMs = 0 }: ContainerRun,
  isFinal: boolean,
): PodStatus {
  const terminated = ended && toTerminatedState(ended)
  const waiting: ContainerState = {
    waiting: {
      reason: 'CrashLoopBackOff',
      message: `back-off ${delayMs / 1000}s restarting failed container=${container}`,
    },
  }
  const states = { running: { running: {} }, ended: terminated ?? {}, waiting }
  const phase = !isFinal ? 'Running' : ended?.exitCode === 0 ? 'Succeeded' : 'Failed'
  return {
    phase,
    containerStatuses: [
      {
        name: container,
        restartCount: restarts,
        ready: state === 'running',
        state: states[state],
        ...(terminated && state !== 'ended' && { lastState: terminated }),
      },
    ],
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
