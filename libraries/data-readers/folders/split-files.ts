// Splits files by time or group if they have one, and otherwise by name. Throws if the split does not suit them.
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { includesSorted } from '#util/binary-search.ts'

import { splitByDraw, splitGroupsIndependently } from '../independent-split.ts'
import type { LabeledSource, SampleIdentity, SplitIndices, SplitOptions } from '../sample-set.ts'
import { isShuffled, notClassesError, type Split, splitIndices } from '../split.ts'
import { isOneClassEach } from '../stratified.ts'
import { listIndices } from '../windows/select.ts'
import { extendToLabels, extendToTimes } from '../windows/time-split.ts'
import { findOriginals, type HashedFiles, splitByName } from './name-split.ts'
import { mismatchError } from '../dataset-failure.ts'

export interface SplitFiles extends Omit<HashedFiles, 'classes'> {
  readonly path: string
  /** Given if they may be classes. */
  readonly labels: Float32Array | undefined
  /** Unix seconds. */
  readonly times: Float64Array | undefined
  /** For delayed labels: see MatchedLabels. */
  readonly labelRows?: Float64Array | undefined
  readonly labelTimes?: Float64Array | undefined
  /** Set for a Groups split. */
  readonly groups?: Float64Array | undefined
}

export type FileSplit = SplitIndices & Pick<LabeledSource, 'protectedGroups'>

const DAY_SECONDS = 86_400

export function splitFiles(files: SplitFiles, split: SplitOptions, trained: Float64Array): FileSplit {
  const { path, names, times } = files
  const count = names.length
  if (split.protectedUnit) return splitUnits(files, split)
  if (split.fraction >= 1) return { training: new Uint32Array(), heldOut: listIndices(count, () => true) }
  if (split.fraction > 0 && count === 1)
    throw mismatchError(files, 'holding out its only file leaves none to train on')
  if (times)
    return splitByTime(path, toSpans(times, files), {
      ...split,
      day: DAY_SECONDS,
      labelRows: files.labelRows,
    })
  if (files.groups) return splitGroups({ ...files, groups: files.groups }, split, trained)
  return splitSingleFiles(files, split, trained)
}

/** Copies in two groups may be on both sides, because neither group may move the other. */
function splitUnits({ groups, contents }: SplitFiles, split: SplitOptions): FileSplit {
  return groups ? splitGroupsIndependently(groups, split) : splitByDraw(contents, split)
}

function splitSingleFiles(files: SplitFiles, split: SplitOptions, trained: Float64Array): FileSplit {
  const { path, names, labels } = files
  const count = names.length
  const classes = labels && isOneClassEach(labels, count) ? labels : undefined
  if (split.kind === HoldoutSplit.STRATIFIED && !classes) throw notClassesError(path)
  return splitByName({ ...files, classes }, split, trained)
}

/** Files that are added before a restart can change the draw, so a group stays in training once it has been there. */
function splitGroups(
  { path, names, contents, groups }: SplitFiles & { readonly groups: Float64Array },
  { fraction, seed }: SplitOptions,
  trained: Float64Array,
): SplitIndices {
  const count = names.length
  const originals = findOriginals(contents)
  const ids = groups.map((_, file) => groups[originals[file] as number] as number)
  const { heldOut } = splitIndices(
    { count, labels: undefined },
    { kind: HoldoutSplit.RANDOM, fraction, seed, groups: ids },
    path,
  )
  const held = new Set(Array.from(heldOut, (file) => ids[file]))
  for (const [file, name] of names.entries()) if (includesSorted(trained, name)) held.delete(ids[file])
  const select = (isHeld: boolean): Uint32Array =>
    listIndices(count, (file) => held.has(ids[file]) === isHeld)
  return { training: select(false), heldOut: select(true) }
}

function splitByTime(path: string, spans: Float64Array, split: Split): SplitIndices {
  if (isShuffled(split.kind)) {
    const problem =
      'neighboring frames are nearly identical, so a random split would test on what was trained on'
    throw mismatchError({ path }, `${problem}; set evaluation.split of the FederatedRound to Tail`)
  }
  return splitIndices({ count: spans.length / 2, labels: new Float32Array() }, { ...split, spans }, path)
}

export function identifyFiles(
  { contents, times, labelRows, labelTimes, groups }: SplitFiles,
  { kind }: SplitOptions,
): SampleIdentity {
  return {
    count: contents.length,
    getHashes: () => contents,
    ...(groups && { groups, isDrawn: true }),
    keepsSides: !times && kind === HoldoutSplit.TAIL,
    spans:
      times && extendToLabels(toSpans(times, { labelTimes }), labelRows).map((seconds) => 1000 * seconds),
  }
}

function toSpans(times: Float64Array, { labelTimes }: Pick<SplitFiles, 'labelTimes'>): Float64Array {
  return extendToTimes(
    new Float64Array(2 * times.length).map((_, at) => times[at >> 1] as number),
    labelTimes,
  )
}
