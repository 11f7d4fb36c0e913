// Loads a node's samples and splits them into training and held-out sets. Reads static data once, and growing data once
// per round. A restarted round sees the same samples. A sample that was trained on is never held out.
import type { Summary } from '#federation/survey/summary.ts'
import { type DataReport, MAX_NOTES } from '#federation/wire/reports/data-report.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { TrainingManifest } from '#training/index.ts'

import type { Dataset } from '#data-readers/dataset.ts'
import type { TableOptions } from '#data-readers/read.ts'
import { getRowsSettings, type RowsSettings } from '#data-readers/row-protection.ts'
import { applySplit, type SampleSet, type SplitOptions, type SplitSources } from '#data-readers/sample-set.ts'
import { toSampleSet } from '#data-readers/table-set.ts'
import type { DataJob, GraphJob, SurveyJob } from '../jobs.ts'
import type { HistoryStore, RecordedSplit } from './history-store.ts'
import { type Extent, type SampleRecord, SampleRecords } from './sample-record.ts'

export interface DividedSamples extends SplitSources, Pick<RecordedSplit, 'unseen'> {
  /** Digest of the input's layout, such as the names of the feature columns. */
  readonly columns: string
  /** The split time, if samples have timestamps. */
  readonly border?: number | undefined
  readonly grows?: boolean | undefined
}

interface CachedSamples {
  readonly key: string
  readonly data: SampleSet
  readonly samples: DividedSamples
}

type SplitJob = DataJob & Pick<GraphJob, 'rows'>
type LoadJob = SplitJob & { readonly graphs: { readonly manifest: string }; readonly round?: number }

/** `device` selects a simulated node, if the thread trains for several. For `extentToRead`, see readDataset. */
export type ReadData = (
  device: string | undefined,
  extentToRead?: Extent,
  signal?: AbortSignal,
  settings?: RowsSettings & Pick<TableOptions, 'onRows'>,
) => Promise<Dataset | SampleSet>

const OTHER_COLUMNS =
  'its columns differ in name or order from those that the model is trained on; give its files those of the other nodes, or create an EdgeModel that lists the columns in spec.inputs'

export class CampaignSamples {
  readonly #readData: ReadData
  readonly #onRead: ((report: DataReport) => void) | undefined
  readonly #records: SampleRecords
  readonly #history: HistoryStore | undefined
  #cached: CachedSamples | undefined
  #surveyed: { readonly device: string | undefined; readonly data: SampleSet } | undefined
  /** The last report that was passed to `onRead`, as JSON. */
  #reported: string | undefined

  /** Persists the sample record in `file`. Without `file`, the record is kept only in memory. */
  constructor(
    readData: ReadData,
    file?: string,
    onRead?: (report: DataReport) => void,
    history?: HistoryStore,
  ) {
    this.#history = history
    this.#onRead = onRead
    this.#readData = readData
    this.#records = new SampleRecords(file)
  }

  /** A job without a round (an evaluation) reuses the last round's samples. `manifest` sets the label format. */
  async load(job: LoadJob, manifest: TrainingManifest, signal?: AbortSignal): Promise<DividedSamples> {
    const { device, graphs } = job
    const record = await this.#records.load(device)
    const { round = record.round } = job
    const isSameRound = round === record.round
    const key = JSON.stringify([graphs.manifest, getSplitOptions(job), device])
    if (this.#cached?.key === key && isCurrent(this.#cached, job, isSameRound)) return this.#cached.samples
    await this.#release()
    const data = await this.#read(job, isSameRound ? record.extent : undefined, signal)
    try {
      await data.prepare?.({ manifest, round, signal })
      const samples = await this.#divide(data, { ...job, round }, manifest, record)
      this.#cached = { key, data, samples }
      return samples
    } finally {
      await this.#endLoad(data, signal)
    }
  }

  /** Returns the report on the loaded samples with the trainer's `notes`, and passes it to `onRead` if it changed. */
  updateReport(notes: readonly string[] = []): DataReport {
    if (!this.#cached) throw new Error('unreachable: a report is requested only after a load')
    const report = this.#buildReport(this.#cached.data, notes)
    if (JSON.stringify(report) !== this.#reported) this.#send(report)
    return report
  }

  async survey(job: SurveyJob, signal?: AbortSignal): Promise<Summary> {
    const { device, minimumSamples: minimum, columns, labels } = job
    await this.#release()
    await this.#takeSurveyed()?.data.close?.()
    const data = toSampleSet(await this.#readData(device, undefined, signal))
    // Cache the data set for the first training round.
    this.#surveyed = { device, data }
    await data.prepare?.({ signal })
    return await data.summarize(getSplitOptions(job), { minimum, columns, labels })
  }

  #buildReport(data: SampleSet, notes: readonly string[] = []): DataReport {
    const own = data.getReport()
    return { ...own, notes: [...notes, ...(this.#history?.notes ?? []), ...own.notes].slice(0, MAX_NOTES) }
  }

  async #divide(
    data: SampleSet,
    job: SplitJob & { readonly round: number | undefined },
    manifest: TrainingManifest,
    record: SampleRecord,
  ): Promise<DividedSamples> {
    const border = record.extent?.source === data.extent?.source ? record.border : undefined
    const division = await data.divide(manifest, {
      ...getSplitOptions(job),
      border,
      ...getRowsSettings(job.rows?.guarantee),
    })
    if (hasOtherColumns(division, job)) throw new TrainingFailure('DatasetMismatch', OTHER_COLUMNS)
    await this.#records.save(job.device, {
      extent: data.extent,
      border: division.border ?? border,
      round: data.grows ? job.round : undefined,
    })
    const { source, columns } = division
    const { grows } = data
    const split: RecordedSplit = (await this.#history?.apply(division, job.retrains === true)) ?? division
    return { ...applySplit(source, split), columns, border: division.border, grows, unseen: split.unseen }
  }

  /** Reports the read even if the data does not fit, because the skip counts may explain why. */
  async #endLoad(data: SampleSet, signal: AbortSignal | undefined): Promise<void> {
    if (!signal?.aborted) this.#send(this.#buildReport(data))
    if (!this.#cached) await data.close?.()
  }

  /** The old samples are released before new ones are read, to limit peak memory. */
  async #release(): Promise<void> {
    const data = this.#cached?.data
    this.#cached = undefined
    await data?.close?.()
  }

  async #read(
    { device, rows }: SplitJob,
    extentToRead: Extent | undefined,
    signal?: AbortSignal,
  ): Promise<SampleSet> {
    const settings = getRowsSettings(rows?.guarantee)
    if (this.#surveyed?.device !== device || extentToRead?.ends || settings.protectedUnit)
      await this.#takeSurveyed()?.data.close?.()
    return (
      this.#takeSurveyed()?.data ?? toSampleSet(await this.#readData(device, extentToRead, signal, settings))
    )
  }

  #takeSurveyed(): { readonly data: SampleSet } | undefined {
    const surveyed = this.#surveyed
    this.#surveyed = undefined
    return surveyed
  }

  #send(report: DataReport): void {
    this.#reported = JSON.stringify(report)
    this.#onRead?.(report)
  }
}

function isCurrent({ data, samples }: CachedSamples, job: DataJob, isSameRound: boolean): boolean {
  return (isSameRound || !data.grows) && data.isStale?.() !== true && !hasOtherColumns(samples, job)
}

function hasOtherColumns({ columns }: Pick<DividedSamples, 'columns'>, { checks }: DataJob): boolean {
  return Boolean(checks?.columns) && checks?.columns !== columns
}

function getSplitOptions(job: DataJob): SplitOptions {
  const { holdoutFraction: fraction, holdoutSplit: kind, campaignSeed: seed, retrains, checks } = job
  return { fraction, kind, seed, retrains, ...(checks?.limits.length && { limits: checks.limits }) }
}
