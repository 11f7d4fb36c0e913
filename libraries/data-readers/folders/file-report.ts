// The counts and notes of a scan. They leave the node, so they consist of numbers and fixed texts.
import type { CacheProblem } from '#util/cache/record-cache.ts'

import { listIndices } from '../windows/select.ts'
import { hasMediaExtension } from './file-names.ts'
import type { Records } from './records.ts'
import { type SkipLog, noteCount } from './skip-log.ts'
import { findOriginals } from './name-split.ts'

const MAX_DETAILS = 4

/** Counts the other files in `log`, and adds notes with the most frequent details. */
export function listUsable(
  { files, index }: Records,
  log: SkipLog,
  length = "the model's input",
): Uint32Array {
  const adjustments: Readonly<Record<string, string>> = {
    Cut: `recordings that are longer than ${length}, and are cut`,
    Padded: `recordings that are shorter than ${length}, and are padded with silence`,
  }
  const details = new Map<string, number>()
  const countDetail = (text: string | undefined) => text && details.set(text, (details.get(text) ?? 0) + 1)
  const usable = listIndices(files.count, (file) => {
    const { reason, detail = '' } = index.getVerdict(file)
    if (!reason) {
      countDetail(adjustments[detail])
      return true
    }
    const name = files.getName(file)
    // A failed download saved as a.jpg is a lost sample, and not a stray.
    const shown = reason === 'strayFile' && hasMediaExtension(name) ? 'brokenFile' : reason
    log.add(name, shown, detail || undefined)
    if (shown !== 'strayFile' && shown !== 'brokenFile') countDetail(detail && `skipped files (${detail})`)
    return false
  })
  const frequent = [...details].sort((one, other) => other[1] - one[1]).slice(0, MAX_DETAILS)
  log.notes.push(...frequent.flatMap(([text, count]) => noteCount(count, text)))
  return usable
}

/** @param heldOut given if copies may be on both sides of the split */
export function noteCopies(contents: Float64Array, labels: Float32Array, heldOut?: Uint32Array): string[] {
  const originals = findOriginals(contents)
  const width = labels.length / contents.length
  const copies = listIndices(contents.length, (sample) => originals[sample] !== sample)
  const differs = (sample: number): boolean =>
    labels
      .subarray(sample * width, (sample + 1) * width)
      .some((label, at) => !Object.is(label, labels[(originals[sample] as number) * width + at]))
  const conflicts = noteCount(
    copies.filter(differs).length,
    'identical copies with another label than the original',
  )
  if (!heldOut)
    return [...noteCount(copies.length, 'identical copies, split like their originals'), ...conflicts]
  const isHeldOut = new Uint8Array(contents.length)
  for (const sample of heldOut) isHeldOut[sample] = 1
  const isTrained = new Uint8Array(contents.length)
  originals.forEach((original, sample) => (isTrained[original] ||= Number(!isHeldOut[sample])))
  const leaked = heldOut.filter((sample) => isTrained[originals[sample] as number]).length
  return [
    ...noteCount(leaked, 'held-out frames identical to a training frame, which flatter the metrics'),
    ...conflicts,
  ]
}

export function noteCacheProblem(problem: CacheProblem, neededBytes: number): string {
  const needed = `${Math.ceil(neededBytes / 2 ** 20)}Mi`
  const causes = {
    CacheFull: `the sample cache is full; set the data set's cacheSize to at least ${needed}`,
    DiskFull: `the node's disk is too full for the sample cache, which needs ${needed}`,
    DiskUnusable: "the node's disk does not accept the sample cache",
  }
  return `some files are decoded again in every epoch, because ${causes[problem]}`
}

export const UNSAVED_INDEX =
  "the index of the files cannot be written to the node's disk, so a restarted pod reads them all again"
