// Loads a node's samples and splits them into training and held-out sets. Reads static data once, and growing data once
// per round. A restarted round sees the same samples. A sample that was trained on is never held out.
import type { Summary } from '#federation/survey/summary.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { computeDigest } from '#lib/digest.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import type { TrainingManifest } from '#training/index.ts'

import type { Table } from '#datasets/read.ts'
import { type Dataset, fitToModel, toDataReport, toSamples } from '#datasets/dataset.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { DataJob, GraphJob, SurveyJob } from '../jobs.ts'
import { type Extent, SampleRecords } from './sample-record.ts'
import { hasClassLabels, noteUnevenSplit } from '#datasets/label-notes.ts'
import { type SplitSamples, isShuffled, notClassesError, splitSamples } from '#datasets/split.ts'
import { summarizeTable } from '#datasets/survey.ts'
import { withReport } from '#datasets/table/report.ts'
import { areWindows } from '#datasets/windows/time-split.ts'

export interface DividedSamples extends SplitSamples {
  /** Digest of the names of the feature columns. */
  readonly columns: string
  readonly report: DataReport
}

interface CachedSamples {
  readonly key: string
  /** Whether the data set grows and is therefore reread every round. */
  readonly grows: boolean
  readonly samples: DividedSamples
}

/** `device` selects a simulated node, if the thread trains for several. For `extentToRead`, see readDataset. */
export type ReadData = (device: string | undefined, extentToRead?: Extent) => Promise<Dataset>

export class CampaignSamples {
  readonly #readData: ReadData
  readonly #onRead: ((report: DataReport) => void) | undefined
  readonly #records: SampleRecords
  #cached: CachedSamples | undefined
  #surveyed: { readonly device: string | undefined; readonly data: Dataset } | undefined

  /** Persists the sample record in `file`. Without `file`, the record is kept only in memory. */
  constructor(readData: ReadData, file?: string, onRead?: (report: DataReport) => void) {
    this.#onRead = onRead
    this.#readData = readData
    this.#records = new SampleRecords(file)
  }

  /** A job without a round (an evaluation) reuses the last round's samples. `manifest` sets the label format. */
  async load(
    job: GraphJob & { readonly round?: number },
    manifest: TrainingManifest,
  ): Promise<DividedSamples> {
    const { device, graphs } = job
    const record = await this.#records.load(device)
    const { round = record.round } = job
    const isSameRound = round === record.round
    const key = JSON.stringify([graphs.manifest, getSplitOptions(job), device])
    if (this.#cached?.key === key && (isSameRound || !this.#cached.grows)) return this.#cached.samples
    // Release the old samples before loading new ones, to limit peak memory.
    this.#cached = undefined
    const read = await this.#read(device, isSameRound ? record.extent : undefined)
    const data = fitToModel(read, manifest)
    const { grows = false, extent } = data
    const border = record.extent?.source === extent?.source ? record.border : undefined
    const { report, ...samples } = this.#divide(data, manifest, { ...getSplitOptions(job, read), border })
    await this.#records.save(device, {
      ...{ extent, border: samples.border ?? border },
      round: grows ? round : undefined,
    })
    this.#cached = { key, grows, samples: { ...samples, columns: columnsDigest(data), report } }
    return this.#cached.samples
  }

  async survey(job: SurveyJob): Promise<Summary> {
    const { device, minimumSamples: minimum, columns, labels } = job
    const data = await this.#readData(device)
    // Cache the table for the first training round.
    this.#surveyed = { device, data }
    const { features: x, labels: y, rows: count, spans, path } = data
    const whole = { x, y, count }
    const samples =
      count < minimum ? whole : splitSamples(whole, { ...getSplitOptions(job, data), spans }, path).training
    return summarizeTable(data, samples, { minimum, columns, labels })
  }

  /** Reports the read even if the data does not fit, because the skip counts may explain why. */
  #divide(
    data: Dataset,
    manifest: TrainingManifest,
    split: SplitOptions,
  ): SplitSamples & { report: DataReport } {
    let report = toDataReport(data)
    try {
      const { notes, ...samples } = divideSamples(data, manifest, split)
      report = toDataReport(withReport(data, { notes }))
      return { ...samples, report }
    } finally {
      this.#onRead?.(report)
    }
  }

  async #read(device: string | undefined, extentToRead: Extent | undefined): Promise<Dataset> {
    const surveyed = this.#surveyed
    this.#surveyed = undefined
    if (surveyed && surveyed.device === device && !extentToRead?.ends) return surveyed.data
    return await this.#readData(device, extentToRead)
  }
}

type SplitOptions = Omit<Parameters<typeof splitSamples>[1], 'spans'>

/** Throws a TrainingFailure if the data does not fit the model or the split. */
export function divideSamples(
  data: Dataset,
  manifest: TrainingManifest,
  split: SplitOptions,
): SplitSamples & { readonly notes: readonly string[] } {
  const { grows, spans, path } = data
  if (split.fraction < 1) checkSplit(data, manifest, split.kind)
  const samples = splitSamples(toSamples(data, manifest), { ...split, spans }, path)
  const couldStratify = !grows && !(spans && areWindows(spans)) && hasClassLabels(manifest)
  return { ...samples, notes: couldStratify && !isShuffled(split.kind) ? noteUnevenSplit(samples) : [] }
}

function checkSplit(data: Dataset, manifest: TrainingManifest, kind: HoldoutSplit): void {
  if (data.grows && isShuffled(kind)) throw randomSplitError(data)
  // Only the values can tell whether the labels of a model's own loss are classes.
  const mayBeClasses = hasClassLabels(manifest) || manifest.loss.type === 'Model'
  if (kind === HoldoutSplit.STRATIFIED && !mayBeClasses) throw notClassesError(data.path)
}

function getSplitOptions(
  { holdoutFraction: fraction, holdoutSplit, campaignSeed: seed }: DataJob,
  data?: Dataset,
) {
  const isStratified = holdoutSplit === HoldoutSplit.RANDOM && data?.stratified === true
  return { fraction, kind: isStratified ? HoldoutSplit.STRATIFIED : holdoutSplit, seed }
}

/** Unnamed columns hold row numbers and are never features, so they are excluded. */
export function columnsDigest({ featureColumns }: Table): string {
  return computeDigest(Buffer.from(JSON.stringify(featureColumns.filter((name) => name !== ''))))
}

function randomSplitError({ path }: Table): TrainingFailure {
  const problem =
    'it is reread every round, so a random split would hold out rows that were already trained on'
  const remedy =
    "set evaluation.split of the FederatedRound to Tail, or, for files, remove the data set's reread setting"
  return new TrainingFailure('DatasetMismatch', `data set ${path}: ${problem}; ${remedy}`)
}
