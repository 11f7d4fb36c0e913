// Splits files by a hash of their names, so that adding or deleting files leaves the others where they were. Identical
// copies stay together. A name or content that was trained on is never held out.
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { includesSorted } from '#util/binary-search.ts'

import type { SplitIndices, SplitOptions } from '../sample-set.ts'
import { countHeldOut } from '../split.ts'
import { chooseStratified } from '../stratified.ts'
import { listIndices } from '../windows/select.ts'
import { HASH_RANGE, HashMap, hashText } from './hash.ts'

/** Bounds the record of trained files if files come and go: this many hashes of deleted ones are kept. */
const MAX_DELETED_HASHES = 200_000

/** One value per sample in each array. */
export interface HashedFiles {
  readonly names: Float64Array
  readonly contents: Float64Array
  /** Absent unless each sample has one class. */
  readonly classes?: Float32Array | undefined
}

/** One value per distinct content in each array. */
interface Groups {
  /** In [0, 1). The lowest are held out. */
  readonly scores: Float64Array
  readonly classes: Float32Array
  readonly isTrained: Uint8Array
}

/** Returns the first sample that has each sample's content. */
export function findOriginals(contents: Float64Array): Uint32Array {
  const first = new HashMap(contents.length)
  return new Uint32Array(contents.length).map((_, sample) => {
    const content = contents[sample] as number
    const original = first.get(content) ?? sample
    first.set(content, original)
    return original
  })
}

/** @param trained sorted hashes of names and contents; see `addTrained` */
export function splitByName(files: HashedFiles, split: SplitOptions, trained: Float64Array): SplitIndices {
  const { names, contents, classes } = files
  const originals = findOriginals(contents)
  const leaders = listIndices(names.length, (sample) => originals[sample] === sample)
  const groupOf = new Uint32Array(names.length)
  leaders.forEach((sample, group) => (groupOf[sample] = group))
  const getGroup = (sample: number): number => groupOf[originals[sample] as number] as number
  const groups = {
    scores: new Float64Array(leaders).map((sample) => getScore(names[sample] as number, split)),
    classes: new Float32Array(leaders.length).map((_, group) => classes?.[leaders[group] as number] ?? 0),
    isTrained: new Uint8Array(leaders.length),
  }
  names.forEach((name, sample) => {
    if (includesSorted(trained, name) || includesSorted(trained, contents[sample] as number))
      groups.isTrained[getGroup(sample)] = 1
  })
  const isHeld =
    split.kind === HoldoutSplit.RANDOM || split.kind === HoldoutSplit.STRATIFIED
      ? chooseExactly(groups, split)
      : chooseBelow(groups, split.fraction)
  return {
    training: listIndices(names.length, (sample) => isHeld[getGroup(sample)] === 0),
    heldOut: listIndices(names.length, (sample) => isHeld[getGroup(sample)] === 1),
  }
}

/** A Tail split ignores the seed, so that later campaigns hold out the same files. */
function getScore(name: number, { kind, seed }: SplitOptions): number {
  const isSeeded = kind === HoldoutSplit.RANDOM || kind === HoldoutSplit.STRATIFIED
  return (isSeeded ? hashText(`${seed} ${name}`) : name) / HASH_RANGE
}

function chooseExactly({ scores, classes, isTrained }: Groups, { kind, fraction }: SplitOptions): Uint8Array {
  const getRank = (group: number): number => (scores[group] as number) + (isTrained[group] as number)
  const order = listIndices(scores.length, () => true).sort((one, other) => getRank(one) - getRank(other))
  const strata = kind === HoldoutSplit.STRATIFIED ? classes : new Float32Array(scores.length)
  const chosen = chooseStratified(strata, order, countHeldOut(scores.length, fraction))
  return chosen.map((flag, group) => (isTrained[group] ? 0 : flag))
}

interface ClassTally {
  count: number
  held: number
  /** The groups with the lowest and the highest score that were not trained on. */
  lowest?: number
  highest?: number
}

/** Holds out the scores below the fraction, and then corrects the small classes for which that is none or all. */
function chooseBelow(groups: Groups, fraction: number): Uint8Array {
  const { scores, isTrained } = groups
  const isHeld = isTrained.map((flag, group) => Number(!flag && (scores[group] as number) < fraction))
  const tallies = tallyClasses(groups, isHeld)
  for (const { count, held, lowest, highest } of tallies) {
    if (lowest === undefined || highest === undefined) continue
    if (held === count) isHeld[highest] = 0
    else if (held === 0 && count >= Math.max(2, 0.5 / fraction)) isHeld[lowest] = 1
  }
  if (fraction > 0 && scores.length > 1 && !isHeld.includes(1)) holdOutOne(tallies, isHeld)
  return isHeld
}

/** Takes it from the largest class. */
function holdOutOne(tallies: readonly ClassTally[], isHeld: Uint8Array): void {
  const open = tallies.filter(({ lowest }) => lowest !== undefined)
  const group = open.sort((one, other) => other.count - one.count)[0]?.lowest
  if (group !== undefined) isHeld[group] = 1
}

function tallyClasses({ scores, classes, isTrained }: Groups, isHeld: Uint8Array): ClassTally[] {
  const tallies = new Map<number, ClassTally>()
  classes.forEach((label, group) => {
    const tally = tallies.get(label) ?? { count: 0, held: 0 }
    tallies.set(label, tally)
    tally.count += 1
    tally.held += isHeld[group] as number
    if (isTrained[group]) return
    const score = scores[group] as number
    if (score <= (scores[tally.lowest ?? group] as number)) tally.lowest = group
    if (score >= (scores[tally.highest ?? group] as number)) tally.highest = group
  })
  return [...tallies.values()]
}

/** Adds the names and contents of the training samples. Returns `trained` itself if it has them all. */
export function addTrained(trained: Float64Array, files: HashedFiles, training: Uint32Array): Float64Array {
  const current = new Float64Array(2 * training.length)
  training.forEach((sample, at) => {
    current[2 * at] = files.names[sample] as number
    current[2 * at + 1] = files.contents[sample] as number
  })
  if (current.every((hash) => includesSorted(trained, hash))) return trained
  if (trained.length === 0 || trained.length > current.length + MAX_DELETED_HASHES) return current.sort()
  const added = current.filter((hash) => !includesSorted(trained, hash))
  const all = new Float64Array(trained.length + added.length)
  all.set(trained)
  all.set(added, trained.length)
  return all.sort()
}
