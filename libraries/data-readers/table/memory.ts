// Stops a read before the kernel kills the pod. It judges the memory that is really in use, so a table that fits is read.
import { formatMemoryLimit, formatMemoryNeed } from '#util/memory-quantity.ts'
import { collectGarbage, memoryLimit, privateMemory } from '#util/process/memory.ts'

import { UnreadableError } from './errors.ts'

/** The most that a training pod needs for each value of a table, because it may hold the float32 values twice. */
export const BYTES_PER_VALUE = 8
/** Readers check after this many values, so the margin covers what they add in between. */
export const CHECK_INTERVAL = 2 ** 20
const MARGIN_BYTES = 32 * 2 ** 20

const POD = { limit: memoryLimit, used: privateMemory, collect: collectGarbage }

/**
 * @param added the number of values that are about to be stored
 * @param total the number of values in the whole table, as far as it is known
 */
export function checkMemory(added: number, total: number, pod = POD): void {
  if (total < CHECK_INTERVAL) return
  const fits = (): boolean =>
    pod.used() + added * Float32Array.BYTES_PER_ELEMENT + MARGIN_BYTES <= pod.limit()
  if (fits()) return
  pod.collect()
  if (fits()) return
  throw new UnreadableError(
    `its rows need up to ${formatMemoryNeed(total * BYTES_PER_VALUE)} besides the training, but the memory limit is ${formatMemoryLimit(pod.limit())}; raise template.resources.limits.memory of the FederatedRound and delete the pods, or read fewer files or columns`,
  )
}
