// Presents a table as a SampleSet.
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { computeDigest } from '#util/digest.ts'
import { memoize } from '#util/memoize.ts'
import type { TrainingManifest } from '#training/index.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'

import { DatasetFailure } from './dataset-failure.ts'
import { type Dataset, fitToModel, toDataReport, toTableSource } from './dataset.ts'
import { isOneGroup, noteDividedGroups } from './groups.ts'
import { splitGroupsIndependently, splitTableIndependently } from './independent-split.ts'
import { hasClassLabels, noteUnevenSplit } from './label-notes.ts'
import type { SampleTable } from './read.ts'
import { assertReadFor } from './row-protection.ts'
import { hashSamples } from './sample-hashes.ts'
import type { Division, LabeledSource, SampleSet, SplitIndices, SplitOptions } from './sample-set.ts'
import { countHeldOut, isShuffled, notClassesError, type Split, splitIndices } from './split.ts'
import { summarizeTable } from './survey.ts'
import { withReport } from './table/report.ts'
import { applyLimits } from './value-limits.ts'
import { areWindows, extendToLabels } from './windows/time-split.ts'
import { noteLateLabels } from './windows/delayed-labels.ts'
import { findLabelCodes } from './error-codes.ts'

const MAX_HELD_OUT_EXCESS = 1.25

/** Returns a SampleSet unchanged. */
export function toSampleSet(read: Dataset | SampleSet): SampleSet {
  if ('divide' in read) return read
  let data = read
  let unused = 0
  return {
    grows: read.grows,
    extent: read.extent,
    divide(manifest, split) {
      data = fitToModel(data, manifest)
      const { notes, ...whole } = divideTable(data, manifest, split)
      const division = applyLimits(data, whole, {
        limits: split.limits,
        labels: hasClassLabels(manifest) ? 'Classes' : manifest.loss.type === 'Model' ? 'Other' : 'Numbers',
        isIndependent: split.protectedUnit !== undefined,
      })
      data = withReport(withReport(data, { notes }), division.report ?? {})
      const { betweenBlocks = 0, absurdValue = 0 } = division.report?.skipped ?? {}
      unused = betweenBlocks + absurdValue
      return division
    },
    summarize(split, request) {
      const { labels, rows: count, path } = data
      const samples =
        count < request.minimum
          ? sequentialIndices(count)
          : splitIndices({ labels, count }, toSplit(data, split), path).training
      const coded = request.labels ? findLabelCodes(data) : undefined
      return summarizeTable(
        data,
        samples.filter((sample) => !coded?.has(sample)),
        request,
      )
    },
    getReport: () => ({ ...toDataReport(data), samples: data.rows - unused }),
  }
}

/** Throws a TrainingFailure if the data does not fit the model or the split. */
export function divideTable(
  data: Dataset,
  manifest: TrainingManifest,
  options: SplitOptions,
): Division & { readonly notes: readonly string[] } {
  const { grows, spans } = data
  if (options.protectedUnit) assertReadFor(options.protectedUnit, data)
  const split = toSplit(data, options)
  if (split.fraction < 1) checkSplit(data, manifest, split.kind)
  checkAggregate(data, manifest)
  const source = toTableSource(data, manifest)
  const { protectedGroups, ...indices } = splitTable(data, source, split)
  let hashes: Float64Array | undefined
  const couldStratify = !grows && !(spans && areWindows(spans)) && hasClassLabels(manifest)
  const notes = couldStratify && !isShuffled(split.kind) ? noteUnevenSplit(source, indices) : []
  return {
    source: protectedGroups ? { ...source, protectedGroups } : source,
    ...indices,
    columns: columnsDigest(data),
    identity: {
      count: data.rows,
      getHashes: () => (hashes ??= hashSamples(data)),
      spans: spans && extendToLabels(spans, data.labelRows),
      groups: split.groups,
      isDrawn: isShuffled(split.kind) || split.groups !== undefined,
    },
    notes: [
      ...notes,
      ...noteGroups(data, split, indices),
      ...noteHeldLabels(data, split, indices),
      ...noteLateLabels(data.labelRows, indices),
    ],
  }
}

function noteHeldLabels(
  { rows, readingRows }: Dataset,
  { fraction, groups }: Split,
  { training, heldOut, report }: SplitIndices,
): string[] {
  if (!readingRows || groups || report?.skipped.betweenBlocks) return []
  const unused = rows - training.length - heldOut.length
  const wanted = countHeldOut(rows, fraction)
  return [
    ...(unused > 0
      ? [`${unused} samples are not used, because their window or held label crosses the split`]
      : []),
    ...(heldOut.length > MAX_HELD_OUT_EXCESS * wanted
      ? [
          `${heldOut.length} samples are held out instead of ${wanted}, because a held label stays on one side; to train on more, lower the label's carryForwardSeconds`,
        ]
      : []),
  ]
}

/** A split by time measures the groups' future, so it is meant to divide them. */
function noteGroups(
  { groups, timeFormat, splitsGroups }: Dataset,
  { kind }: Split,
  indices: SplitIndices,
): string[] {
  const isByTime = timeFormat !== undefined && !isShuffled(kind)
  return groups && !isByTime ? noteDividedGroups(groups, indices, splitsGroups) : []
}

function splitTable(
  data: Dataset,
  source: LabeledSource,
  split: Split,
): Omit<Division, 'source' | 'columns'> & Pick<LabeledSource, 'protectedGroups'> {
  if (!split.protectedUnit) return splitIndices(source, split, data.path)
  return split.groups ? splitGroupsIndependently(split.groups, split) : splitTableIndependently(data, split)
}

function toSplit(data: Dataset, options: SplitOptions): Split {
  const { stratified, spans, labelRows, splitsGroups, groups } = data
  if (splitsGroups && !options.protectedUnit && isOneGroup(groups))
    return { ...options, spans, labelRows, kind: spans ? HoldoutSplit.TAIL : HoldoutSplit.RANDOM }
  // Without groupBy there are no groups, which the split reports.
  if (splitsGroups ?? options.protectedUnit?.groupBy)
    return { ...options, groups: groups ?? new Float64Array() }
  const isStratified = options.kind === HoldoutSplit.RANDOM && stratified === true
  return { ...options, spans, labelRows, kind: isStratified ? HoldoutSplit.STRATIFIED : options.kind }
}

function checkAggregate({ averagesLabels, path }: Dataset, manifest: TrainingManifest): void {
  if (!averagesLabels || !hasClassLabels(manifest)) return
  const remedy = "give the label the aggregate Last or Maximum in the data set's columns"
  throw new DatasetFailure('DatasetMismatch', path, `stepSeconds would average its classes; ${remedy}`)
}

function checkSplit(data: Dataset, manifest: TrainingManifest, kind: HoldoutSplit): void {
  if (data.grows && isShuffled(kind)) throw randomSplitError(data)
  // Only the values can tell whether the labels of a model's own loss are classes.
  const mayBeClasses = hasClassLabels(manifest) || manifest.loss.type === 'Model'
  if (kind === HoldoutSplit.STRATIFIED && !mayBeClasses) throw notClassesError(data.path)
}

/** Unnamed columns hold row numbers and are never features, so they are excluded. */
export function columnsDigest({ featureColumns }: SampleTable): string {
  return digestNames(featureColumns)
}

/** The devices of a simulation share one list of columns. */
const digestNames = memoize((names: readonly string[]) =>
  computeDigest(Buffer.from(JSON.stringify(names.filter((name) => name !== '')))),
)

function randomSplitError({ path }: SampleTable): TrainingFailure {
  const problem =
    'it is reread every round, so a random split would hold out rows that were already trained on'
  const remedy =
    "set evaluation.split of the FederatedRound to Tail, or, for files, remove the data set's reread setting"
  return new DatasetFailure('DatasetMismatch', path, `${problem}; ${remedy}`)
}
