// Masks node-local parameters with zeros in every update, so the global model keeps their initial values.
import type { OpenReader } from '#federation/aggregation/reader.ts'
import { clearRanges, type Range } from '#training/local-ranges.ts'

interface Counts {
  readonly parameterCount: number
  readonly trainableCount: number
  /** The number of extra vectors after the parameters in an update. Each has `trainableCount` values. */
  readonly sections: number
}

/** Maps parameter ranges to ranges in a whole update, including its extra sections. */
export function toUpdateRanges(ranges: readonly Range[], counts: Counts): Range[] {
  const { parameterCount, trainableCount, sections } = counts
  const trained = ranges.filter(({ end }) => end <= trainableCount)
  const all = [...ranges]
  for (let section = 0; section < sections; section++) {
    const offset = parameterCount + section * trainableCount
    all.push(...trained.map(({ start, end }) => ({ start: start + offset, end: end + offset })))
  }
  return all
}

/** Wraps a reader so that the ranges read as zero. Omits `file`, because direct reads would bypass the masking. */
export function maskRanges(open: OpenReader, ranges: readonly Range[]): OpenReader {
  if (ranges.length === 0) return open
  return async () => {
    const reader = await open()
    const read = async (start: number, into: Float32Array): Promise<void> => {
      await reader.read(start, into)
      clearRanges(into, ranges, start)
    }
    return { length: reader.length, read, close: async () => reader.close() }
  }
}
