// Rebases a stale update's running state (such as BatchNorm statistics) onto the current parameters. The merged value
// then lies between the current value and the nodes' values. Otherwise, a variance could turn negative.
import type { OpenReader } from '#federation/aggregation/reader.ts'
import type { Range } from '#training/local-ranges.ts'

export interface Bases {
  /** The update was trained from the parameters in `from`. It is merged into the parameters in `into`. */
  readonly from: OpenReader
  readonly into: OpenReader
  /** Range of the running state within the parameters. */
  readonly running: Range
  /** The factor by which the update is already scaled. For a zone sum, it is the members' total. Defaults to 1. */
  readonly samples?: number
}

/** Wraps a reader so that the running state is a difference from the newer parameters. */
export function rebaseRunningState(
  open: OpenReader,
  { from, into: base, running, samples = 1 }: Bases,
): OpenReader {
  if (running.start === running.end) return open
  return async () => {
    const reader = await open()
    const read = async (start: number, into: Float32Array): Promise<void> => {
      await reader.read(start, into)
      const first = Math.max(running.start, start)
      const end = Math.min(running.end, start + into.length)
      if (first >= end) return
      const older = await readRange(from, first, end)
      const newer = await readRange(base, first, end)
      const changes = into.subarray(first - start, end - start)
      // Reconstruct the node's value first. It may be close to the newer value, so this order keeps precision.
      for (const [i, change] of changes.entries()) {
        changes[i] = Math.fround(change + samples * (older[i] as number)) - samples * (newer[i] as number)
      }
    }
    return { length: reader.length, read, close: async () => reader.close() }
  }
}

/** Reopens the file for each slice to limit open files during a merge. Running state is small, so this is cheap. */
async function readRange(open: OpenReader, first: number, end: number): Promise<Float32Array> {
  const reader = await open()
  try {
    const values = new Float32Array(end - first)
    await reader.read(first, values)
    return values
  } finally {
    await reader.close()
  }
}
