// The interface between a campaign and a data set of any kind: a table, a folder of files, or a camera's frames.
import type { People } from '#federation/statistics/people.ts'
import type { Summary } from '#federation/survey/summary.ts'
import type { HoldoutSplit, ValueLimit } from '#federation/wire/generated/tributary.ts'
import type { Skipped } from '#federation/wire/reports/skipped.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import type { TrainingManifest } from '#training/index.ts'
import { type SampleSource, selectRows, selectSource } from '#training/runtime/sample-source.ts'

import type { LastRows } from './read.ts'
import type { RowsSettings } from './row-protection.ts'
import { pickRows } from './windows/select.ts'

/** Identifies a data set and how far it was read, so that the same samples can be read again. */
export interface Extent {
  readonly source: string
  readonly ends?: LastRows | undefined
}

export interface SplitOptions extends RowsSettings {
  /** The share of samples to hold out. 1 holds out all of them. */
  readonly fraction: number
  readonly kind: HoldoutSplit
  readonly seed: number
  /** The previous split time. The split never moves backward, so a training sample is never held out later. */
  readonly border?: number | undefined
  /** Makes a Tail split use the blocks of block-split.ts. Never set under a Rows guarantee. */
  readonly retrains?: boolean | undefined
  /** A table leaves out the samples that exceed them. */
  readonly limits?: readonly ValueLimit[] | undefined
}

/** Two disjoint lists of sample indices. */
export interface SplitIndices {
  readonly training: Uint32Array
  /** May be empty. */
  readonly heldOut: Uint32Array
  /** The split time, if samples have timestamps. */
  readonly border?: number | undefined
  /** What a retraining's split adds to the data report. */
  readonly report?: { readonly skipped: Skipped; readonly notes: readonly string[] }
}

export interface LabeledSource extends SampleSource {
  /**
   * For forecasts: the label columns at each sample's last input row, in raw units or as class indices; NaN if unknown.
   * With `w` values per sample here (usually 1), label `j` of sample `i` corresponds to `lastKnown[i * w + (j % w)]`.
   */
  readonly lastKnown?: Float32Array | undefined
  /** See HeldValues. */
  readonly readingRows?: Uint32Array | undefined
  readonly people?: People | undefined
}

/** How later campaigns recognize the samples of a split. See history.ts. */
export interface SampleIdentity {
  readonly count: number
  /** Returns one hash per sample. */
  readonly getHashes: () => Float64Array
  /** Start and end of each sample, in milliseconds or in rows. */
  readonly spans?: Float64Array | undefined
  /** Whether added rows change the side of all others, as in a table's random split. */
  readonly isDrawn?: boolean
  /** Whether samples keep their side without a record, as files do that are split by name. */
  readonly keepsSides?: boolean
  /** Set for a Groups split. */
  readonly groups?: Float64Array | undefined
}

export interface Division extends SplitIndices {
  readonly source: LabeledSource
  /** Digest of the input's layout, such as the column names. The hub compares it between nodes. */
  readonly columns: string
  readonly identity?: SampleIdentity
}

export interface SurveyRequest {
  readonly minimum: number
  /** Number of named input columns, or 0 to skip them. */
  readonly columns: number
  readonly labels?: number | undefined
  /** Default: the data set's declared classes. */
  readonly classes?: number
}

export interface PrepareContext {
  /** Absent in a survey, which runs before the model is compiled. */
  readonly manifest?: TrainingManifest | undefined
  /** Absent in a survey, and in an evaluation before the first round. */
  readonly round?: number | undefined
  readonly signal?: AbortSignal | undefined
}

/** One read of a data set. Its methods throw a TrainingFailure if the data does not fit the model or the split. */
export interface SampleSet {
  /** Whether samples may be added before the next round. The data set is then read again for each round. */
  readonly grows?: boolean | undefined
  readonly extent?: Extent | undefined
  /** Does slow work, such as decoding files. Called before `divide` and before `summarize`. */
  prepare?: (context: PrepareContext) => Promise<void>
  /** Whether the data set must be read again before the next job, even if it does not grow. */
  isStale?: () => boolean
  /** Validates the samples against the model and splits them. */
  divide: (manifest: TrainingManifest, split: SplitOptions) => Division | Promise<Division>
  /** Summarizes the training samples before the model is compiled. */
  summarize: (split: SplitOptions, request: SurveyRequest) => Summary | Promise<Summary>
  /** The counts and notes so far. Called after `divide`, even if it failed, and after each training and evaluation. */
  getReport: () => DataReport
  /** Releases files and caches. Called before the data set is read again. */
  close?: () => void | Promise<void>
}

export interface SplitSources {
  readonly training: LabeledSource
  /** May be empty. */
  readonly heldOut: LabeledSource
}

export function applySplit(source: LabeledSource, { training, heldOut }: SplitIndices): SplitSources {
  return { training: selectLabeled(source, training, false), heldOut: selectLabeled(source, heldOut) }
}

/** @param isEvaluated only an evaluation needs `lastKnown` */
export function selectLabeled(
  source: LabeledSource,
  indices: Uint32Array,
  isEvaluated = true,
): LabeledSource {
  const { count, lastKnown, readingRows, people } = source
  return {
    ...selectSource(source, indices),
    ...(isEvaluated && lastKnown && { lastKnown: selectRows(lastKnown, count, indices) }),
    ...(readingRows && { readingRows: pickRows(readingRows, count, indices) }),
    ...(people && { people: pickRows(people, count, indices) }),
  }
}
