// Lists the labeled frames of a camera as encoded files, oldest first. A frame that the collector deletes afterwards is
// a deleted file. Errors and notes quote neither devices nor labels.
import { sumSkipped } from '#federation/wire/reports/skipped.ts'

import type { DatasetConfiguration } from '../configuration.ts'
import { DatasetFailure } from '../dataset-failure.ts'
import type { EncodedFiles } from '../folders/encoded-files.ts'
import { MismatchError, UnreadableError, describeError } from '../table/errors.ts'
import { encodeLabels } from '../windows/encode-labels.ts'
import { listIndices, pickRows } from '../windows/select.ts'
import { type FrameLabels, labelFrames } from './frame-labels.ts'
import { type StoredFrame, listStoredFrames, readStoredFrame } from './frame-store.ts'

/** The list takes about 250 bytes of memory per frame. */
const MAX_FRAMES = 500_000
/** Hexadecimal digits of a digest that fit exactly into a number. */
const STAMP_DIGITS = 12

type Selection = Pick<
  EncodedFiles,
  'labelColumns' | 'labels' | 'labelRows' | 'labelTimes' | 'skipped' | 'notes'
> & {
  readonly frames: readonly StoredFrame[]
}

/** @param ends those of an earlier list; frames and labels that arrived since then are ignored */
export async function listFrames(
  configuration: DatasetConfiguration,
  ends?: EncodedFiles['ends'],
  onEmpty?: () => Promise<void>,
): Promise<EncodedFiles> {
  try {
    return await listLabeledFrames(configuration, ends, onEmpty)
  } catch (error) {
    const isMismatch = error instanceof MismatchError
    const text = describeError(error)
    const reason = isMismatch ? 'DatasetMismatch' : 'DatasetUnreadable'
    throw new DatasetFailure(reason, configuration.path, text)
  }
}

async function listLabeledFrames(
  configuration: DatasetConfiguration,
  ends: EncodedFiles['ends'],
  onEmpty: (() => Promise<void>) | undefined,
): Promise<EncodedFiles> {
  const { path, maximumRows } = configuration
  const maxFrames = Math.min(MAX_FRAMES, maximumRows)
  const { frames: all, lastRow, omitted } = await listStoredFrames(path, { lastRow: ends?.rows, maxFrames })
  if (all.length === 0) {
    await onEmpty?.()
    throw new UnreadableError('this node has no frames of the camera yet')
  }
  const labeled = needsLabels(configuration) ? await labelFrames(all, configuration, ends?.labels) : undefined
  const { frames, notes, ...selection } = selectLabeled(all, labeled, configuration)
  const at = (index: number) => frames[index] as StoredFrame
  const limitNote = `only the newest ${maxFrames} frames are used, not ${omitted} older ones: set frames.storeEverySeconds`
  return {
    ...selection,
    path,
    count: frames.length,
    notes: omitted > 0 ? [limitNote, ...notes] : notes,
    times: Float64Array.from(frames, ({ time }) => time / 1000),
    ends: { rows: lastRow, labels: labeled?.lastRow },
    getName: (index) => `${at(index).device}/${at(index).time}/${at(index).digest}`,
    getStamp: (index) => Number.parseInt(at(index).digest.slice(0, STAMP_DIGITS), 16),
    read: async (index) => await readStoredFrame(path, at(index).digest),
  }
}

/** A model with its own loss may take no labels. It gets them only if the manifests describe any. */
function needsLabels({ unlabeled, optionalLabels, labelsFrom, labelClasses }: DatasetConfiguration): boolean {
  return !unlabeled && (!optionalLabels || (labelsFrom ?? labelClasses) !== undefined)
}

function selectLabeled(
  frames: readonly StoredFrame[],
  labeled: FrameLabels | undefined,
  configuration: DatasetConfiguration,
): Selection {
  if (!labeled) return { frames, labelColumns: [], labels: new Float32Array(), skipped: {}, notes: [] }
  const labels = encodeLabels(labeled.labels, configuration)
  const kept = listIndices(frames.length, (index) => !Number.isNaN(labels[index]))
  const ignoredLabel = frames.length - kept.length - labeled.labels.filter(Number.isNaN).length
  if (kept.length === 0)
    throw new MismatchError(
      `all labels of its ${ignoredLabel} frames are listed in ignore of the EdgeModel's outputs`,
    )
  return {
    frames: Array.from(kept, (index) => frames[index] as StoredFrame),
    labelColumns: [labeled.column],
    labels: pickRows(labels, frames.length, kept),
    labelRows: labeled.labelRows && pickRows(labeled.labelRows, frames.length, kept),
    labelTimes:
      labeled.labelTimes && pickRows(labeled.labelTimes, frames.length, kept).map((ms) => ms / 1000),
    skipped: sumSkipped([labeled.skipped, { ignoredLabel }]),
    notes: labeled.notes,
  }
}
