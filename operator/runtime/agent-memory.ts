// Compares the size of a model's version with the agents' memory limit. Pure.
import { formatMemoryLimit, formatMemoryNeed } from '#util/memory-quantity.ts'

const MIB = 2 ** 20
/** The chart's default for agent.resources.limits.memory. */
export const DEFAULT_AGENT_BYTES = 512 * MIB
const AGENT_PROCESS_BYTES = 100 * MIB
/** During an update, the served version takes twice its file's size, and the one being loaded three times. */
const VERSION_COPIES = 5

/** Returns a warning if agents lack the memory to replace a version of this file size. */
export function checkAgentMemory(fileBytes: number, limit = DEFAULT_AGENT_BYTES): string | undefined {
  const needed = AGENT_PROCESS_BYTES + VERSION_COPIES * fileBytes
  if (needed <= limit) return undefined
  return (
    `agents need about ${formatMemoryNeed(needed)} to switch to a new version of ${formatMemoryLimit(fileBytes)}, but ` +
    `the chart's agent.resources.limits.memory is ${formatMemoryLimit(limit)}: raise it`
  )
}
