// Guards tasks that may exhaust the edge controller's memory. After two crashes, a task is not retried with the same
// memory limit. The zone's updates stay on disk, and the controller reports the remedy to the hub.
import { type CrashJournal, QuarantinedError } from '#util/process/crash-journal.ts'
import { memoryLimit } from '#util/process/memory.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { formatMiB } from '#util/text/bytes.ts'

export const CONTROLLER_KILLED = 'ControllerKilled'

/** Throws a RequestError if the task is quarantined. `name` identifies the task and must include its size. */
export type CrashGuard = <Result>(name: string, work: () => Promise<Result>) => Promise<Result>

interface Fingerprint {
  readonly softwareVersion: string
  readonly pod?: string | undefined
  readonly memoryBytes?: number
}

export function createCrashGuard(
  journal: Pick<CrashJournal, 'run'>,
  /** If any of these values changes, quarantined tasks are retried. */
  { softwareVersion, pod, memoryBytes = memoryLimit() }: Fingerprint,
): CrashGuard {
  return async (name, work) => {
    try {
      return await journal.run(JSON.stringify([name, memoryBytes, softwareVersion, pod]), work)
    } catch (error) {
      if (!(error instanceof QuarantinedError)) throw error
      throw new RequestError(
        'unavailable',
        CONTROLLER_KILLED,
        `${name} crashed the edge controller ${error.deaths} times and will not be retried. It probably needs more than ` +
          `the container's limit of ${formatMiB(memoryBytes, 'floor')}: raise ` +
          'spec.hierarchy.zones.controller.resources.limits.memory, then delete the pod',
      )
    }
  }
}
