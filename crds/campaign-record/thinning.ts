// Selects the rounds that a record keeps: the multiples of a stride, and the first, best and last. The stride only
// ever doubles, so each selection is a subset of the previous one and stays even when rounds are added later.
import { MAX_RECORDED_ROUNDS, measureJson } from './limits.ts'
import type { RecordedRound } from '../round-summary/stored.ts'

interface Constraints {
  /** The stride of the previous selection. */
  readonly stride: number
  readonly bestRound: number | undefined
  readonly maxBytes: number
}

/** @param rounds oldest first */
export function thinRounds(
  rounds: readonly RecordedRound[],
  constraints: Constraints,
): { rounds: RecordedRound[]; stride: number } {
  const last = rounds.at(-1)?.round ?? 0
  const pinned = [rounds[0]?.round, constraints.bestRound, last]
  for (let { stride } = constraints; ; stride *= 2) {
    const kept = rounds.filter(({ round }) => round % stride === 0 || pinned.includes(round))
    const fits = kept.length <= MAX_RECORDED_ROUNDS && measureJson(kept) <= constraints.maxBytes
    if (fits || stride > last) return { rounds: kept, stride }
  }
}

/** No record of this many rounds can have a smaller stride, so a reader may skip the rounds in between. */
export function getMinimumStride(finishedRounds: number): number {
  let stride = 1
  while (Math.floor(finishedRounds / stride) > MAX_RECORDED_ROUNDS) stride *= 2
  return stride
}
