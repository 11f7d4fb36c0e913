// What the campaigns of one model have trained on, so that a retraining never holds it out. Pure.
// A Tail split of dated samples is recorded as ranges of time, which stay small and survive a change of the window or
// the step. All other samples are recorded by a hash of their values, which survives a change of their order.
import { findFirst, includesSorted } from '#util/binary-search.ts'
import { concat } from '#util/typed-arrays.ts'

import type { SampleIdentity, SplitIndices } from './sample-set.ts'
import { listIndices, pickRows } from './windows/select.ts'
import { measureTimes } from './windows/time-split.ts'

export interface History {
  /** The start and end of disjoint ranges of time that were trained on, ascending. */
  readonly ranges: Float64Array
  /** Ascending. Each is a sample's even key, plus 1 if it was trained on rather than held out. */
  readonly keys: Float64Array
}

type Sides = Pick<SplitIndices, 'training' | 'heldOut'>

export const NO_HISTORY: History = { ranges: new Float64Array(), keys: new Float64Array() }

const NEW = 0
const HELD_OUT = 1
const TRAINED = 2
/** Earlier times are row numbers, or count from the start of a recording, so new rows can have them again. */
const FIRST_DATE_MS = Date.UTC(2000, 0)
/** A range ends at a longer pause. Otherwise one row with a wrong clock could cover the whole future. */
const MAX_PAUSE_STEPS = 10
/** Bounds the record if samples come and go: it has at most this many entries besides those of the present samples. */
const MAX_FORMER_ENTRIES = 1_000_000

/** Returns the split without held-out samples that were trained on. A drawn split is drawn only for new samples. */
export function applyHistory(history: History, split: SplitIndices, samples: SampleIdentity): Sides {
  if (split.heldOut.length === 0) return split
  // A restart will find the split's own ranges too, and one of them can reach a held-out sample through a shared label.
  const states = findStates(
    isDated(split, samples) ? addToHistory(history, split, samples) : history,
    samples,
  )
  if (samples.isDrawn) {
    const drawn = states.slice()
    for (const sample of split.heldOut) drawn[sample] ||= HELD_OUT
    // The split may have skipped samples.
    const used = new Uint32Array(split.training.length + split.heldOut.length)
    used.set(split.training)
    used.set(split.heldOut, split.training.length)
    used.sort()
    const training = used.filter((sample) => drawn[sample] !== HELD_OUT)
    const heldOut = used.filter((sample) => drawn[sample] === HELD_OUT)
    if (training.length > 0) return { training, heldOut }
  }
  return { training: split.training, heldOut: split.heldOut.filter((sample) => states[sample] !== TRAINED) }
}

/**
 * Returns the positions in `split.heldOut` of the samples that no earlier campaign has trained on. A sample also
 * counts if the split trains on a repeat of it, because the new model then knows it as well as the old one.
 */
export function listUnseen(history: History, split: SplitIndices, samples: SampleIdentity): Uint32Array {
  const { heldOut } = split
  const isTrainedIn = (record: History): ((at: number) => boolean) => {
    const states = findStates(record, samples)
    return (at) => states[heldOut[at] as number] === TRAINED
  }
  const wasTrained = isTrainedIn(history)
  const unseen = listIndices(heldOut.length, (at) => !wasTrained(at))
  if (unseen.length === heldOut.length) return unseen
  const isTrainedNow = isTrainedIn(addToHistory(NO_HISTORY, split, samples))
  return listIndices(heldOut.length, (at) => !wasTrained(at) || isTrainedNow(at))
}

function findStates(
  { ranges, keys }: History,
  { count, getHashes, spans, groups }: SampleIdentity,
): Uint8Array {
  const lookUp = (hash: number): number => {
    const key = toKey(hash)
    const next = findFirst(keys, (each) => each > key)
    return keys[next] === key + 1 ? TRAINED : keys[next - 1] === key ? HELD_OUT : NEW
  }
  const states = new Uint8Array(count)
  if (keys.length > 0) getHashes().forEach((hash, sample) => (states[sample] = lookUp(hash)))
  if (spans) {
    // A window is known to the model if it shares a row with one that was trained on. Groups share no rows.
    const windows = listIndices(
      count,
      (sample) => !groups && states[sample] === TRAINED && spans[2 * sample] !== spans[2 * sample + 1],
    )
    const trained = unite(ranges, pickRows(spans, count, windows))
    for (let sample = 0; sample < count; sample++) {
      const start = spans[2 * sample] as number
      const end = spans[2 * sample + 1] as number
      const next = findFirst(trained, (time) => time >= start)
      // `trained` alternates starts and ends.
      const startsInside = next % 2 === 1
      if (startsInside || (trained[next] ?? Infinity) <= end) states[sample] = TRAINED
    }
  }
  if (!groups) return states
  const ofGroups = new Map<number, number>()
  groups.forEach((id, sample) =>
    ofGroups.set(id, Math.max(states[sample] as number, ofGroups.get(id) ?? lookUp(id))),
  )
  return states.map((_, sample) => ofGroups.get(groups[sample] as number) as number)
}

/** Returns `history` itself if it already has all that the split trains on. */
export function addToHistory(history: History, split: SplitIndices, samples: SampleIdentity): History {
  const { spans, count, groups } = samples
  const limit = count + MAX_FORMER_ENTRIES
  if (spans && isDated(split, samples)) {
    const ranges = unite(history.ranges, listRuns(spans, split.training)).slice(-2 * limit)
    return isEqual(ranges, history.ranges) ? history : { ...history, ranges }
  }
  const toKeys = (hashes: Float64Array): Float64Array => {
    const keys = hashes.map(toKey)
    for (const sample of split.training) keys[sample] = (keys[sample] as number) + 1
    return keys
  }
  // A group stays known to the model after its rows have expired.
  const own = groups ? joinNumbers(toKeys(samples.getHashes()), toKeys(groups)) : toKeys(samples.getHashes())
  const all = dropRepeats((history.keys.length === 0 ? own : joinNumbers(history.keys, own)).sort())
  if (all.length === history.keys.length) return history
  if (all.length <= limit + count) return { ...history, keys: all }
  const present = own.map(toKey).sort()
  return { ...history, keys: all.filter((key) => includesSorted(present, toKey(key))) }
}

function isDated({ border }: SplitIndices, { spans, count }: SampleIdentity): boolean {
  return border !== undefined && (spans?.[count] ?? 0) >= FIRST_DATE_MS
}

const toKey = (hash: number): number => 2 * Math.floor(hash / 2)

/** Works in place, because `filter` would need several times the memory. */
function dropRepeats(sorted: Float64Array): Float64Array {
  let length = 0
  for (const value of sorted) if (value !== sorted[length - 1]) sorted[length++] = value
  return sorted.subarray(0, length)
}

export function joinNumbers(...parts: readonly Float64Array[]): Float64Array {
  return concat(parts, (length) => new Float64Array(length))
}

function isEqual(one: Float64Array, other: Float64Array): boolean {
  return one.length === other.length && one.every((value, at) => value === other[at])
}

/** Returns the ranges of time that consecutive training samples cover. The samples are in the order of their starts. */
function listRuns(spans: Float64Array, training: Uint32Array): Float64Array {
  const { step } = measureTimes(spans.filter((_, at) => at % 2 === 0))
  const runs: number[] = []
  training.forEach((sample, at) => {
    const start = spans[2 * sample] as number
    const end = spans[2 * sample + 1] as number
    const last = runs.at(-1) ?? -Infinity
    const continues = training[at - 1] === sample - 1 && start - last <= MAX_PAUSE_STEPS * step
    if (continues && start >= (runs.at(-2) as number)) runs[runs.length - 1] = Math.max(last, end)
    else runs.push(start, end)
  })
  return Float64Array.from(runs)
}

/** Returns the disjoint, ascending ranges that cover both lists. */
function unite(one: Float64Array, other: Float64Array): Float64Array {
  const all = joinNumbers(one, other)
  const starts = all.filter((_, at) => at % 2 === 0).sort()
  const ends = all.filter((_, at) => at % 2 === 1).sort()
  const united: number[] = []
  starts.forEach((start, at) => {
    if (start > (ends[at - 1] ?? -Infinity)) united.push(start, ends[at] as number)
    else united[united.length - 1] = ends[at] as number
  })
  return Float64Array.from(united)
}
