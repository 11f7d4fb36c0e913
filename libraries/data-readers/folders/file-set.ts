// The SampleSet of a list of images or recordings: scans the files, splits them, and reports what was skipped.
import type { Summary } from '#federation/survey/summary.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { computeDigest } from '#util/digest.ts'
import type { MediaDescription } from '#training/data/media.ts'
import type { TrainingManifest } from '#training/index.ts'
import type { SampleSource } from '#training/runtime/sample-source.ts'

import { DEFAULT_CACHE_BYTES, type DatasetConfiguration } from '../configuration.ts'
import { DatasetFailure } from '../dataset-failure.ts'
import { isOneGroup, noteDividedGroups } from '../groups.ts'
import { hasClassLabels, noteLabelScale, noteUnusedWeights } from '../label-notes.ts'
import type {
  Division,
  Extent,
  PrepareContext,
  SampleSet,
  SplitOptions,
  SurveyRequest,
} from '../sample-set.ts'
import { assertReadFor } from '../row-protection.ts'
import { summarizeTable } from '../survey.ts'
import { getNoteTexts } from '../table/notes.ts'
import { listIndices, pickRows } from '../windows/select.ts'
import { type FileSplit, type SplitFiles, identifyFiles, splitFiles } from './split-files.ts'
import type { EncodedFiles, OnSkip } from './encoded-files.ts'
import { UNSAVED_INDEX, listUsable, noteCacheProblem, noteCopies } from './file-report.ts'
import { FileSource } from './file-source.ts'
import { FileStore } from './file-store.ts'
import {
  checkLabelShape,
  countLabelValues,
  describeInput,
  describeMasks,
  dropInvalidFrames,
  dropInvalidLabels,
  fitColumns,
  noteRawMasks,
  toModelLabels,
} from './fit-model.ts'
import { hashText } from './hash.ts'
import { SampleCodec } from './sample-codec.ts'
import { type Scan, type ScanOptions, scanFiles } from './scan.ts'
import { SkipLog, noteCount, suggestReadAccess } from './skip-log.ts'
import { addTrained } from './name-split.ts'
import { noteLateLabels } from '../windows/delayed-labels.ts'

export interface FileSetOptions extends Pick<ScanOptions, 'onDecode' | 'onProgress'> {
  /** Pass the same store for each read of a data set. By default nothing is cached or remembered. */
  readonly store?: FileStore | undefined
  readonly onSkip?: OnSkip | undefined
  /** How notes refer to the length that recordings are cut or padded to. */
  readonly lengthName?: string | undefined
}

interface Prepared extends Scan {
  /** Each sample's file in `records`. */
  readonly samples: Uint32Array
  readonly labels: Float32Array
  readonly source: FileSource
}

const NO_SPLIT_REPORT: NonNullable<FileSplit['report']> = { skipped: {}, notes: [] }

export function getSourceId({ path, labels }: DatasetConfiguration): string {
  return JSON.stringify([path, labels])
}

export class FileSet implements SampleSet {
  readonly grows: boolean
  readonly extent: Extent
  readonly #files: EncodedFiles
  readonly #configuration: DatasetConfiguration
  readonly #options: FileSetOptions
  readonly #store: FileStore
  /** Failures of the cache before this read do not concern it. */
  readonly #notStored: number
  #log = new SkipLog()
  #splitNotes: string[] = []
  #splitReport: FileSplit['report']
  #prepared: Prepared | undefined
  #round: number | undefined

  constructor(files: EncodedFiles, configuration: DatasetConfiguration, options: FileSetOptions = {}) {
    this.grows = configuration.reread === 'EachRound'
    this.extent = { source: getSourceId(configuration), ends: files.ends }
    this.#files = files
    this.#configuration = configuration
    this.#options = options
    this.#store = options.store ?? new FileStore()
    this.#notStored = this.#store.cache?.usage.notStored ?? 0
  }

  /** After `prepare`: the index of each sample in the list of files. */
  get usable(): Uint32Array {
    const { samples, selected } = this.#getPrepared()
    return samples.map((file) => selected[file] as number)
  }

  /** After `prepare`: all samples. */
  get source(): SampleSource {
    return this.#getPrepared().source
  }

  /** Decodes the files for the model, or without one as `media` describes. With neither, as in a survey, it cannot. */
  async prepare({
    manifest,
    round,
    signal,
    ...context
  }: PrepareContext & { media?: MediaDescription }): Promise<void> {
    const files = this.#files
    const configuration = this.#configuration
    const { augmentation, cacheBytes = DEFAULT_CACHE_BYTES } = configuration
    this.#round = round
    const media = manifest ? describeInput(configuration, manifest) : context.media
    if (!media) return
    if (manifest) checkLabelShape(files, media, manifest)
    const codec = new SampleCodec(media, augmentation, describeMasks(files, configuration, manifest))
    const scan = await scanFiles(files, {
      ...this.#options,
      store: this.#store,
      source: this.extent.source,
      grows: this.grows,
      codec,
      cacheBytes,
      round,
      signal,
    })
    this.#prepared = this.#selectSamples(scan, manifest)
  }

  /** The next read leaves out the files that were lost, instead of substituting others. */
  isStale(): boolean {
    return (this.#prepared?.source.lost ?? 0) > 0
  }

  async divide(manifest: TrainingManifest, split: SplitOptions): Promise<Division> {
    const { records, samples, labels, source } = await this.#prepareFor(manifest, split)
    const { files, index } = records
    const pick = (values?: Float64Array) => values && pickRows(values, files.count, samples)
    const hashed = {
      path: files.path,
      names: pickRows(index.names, index.count, samples),
      contents: new Float64Array(samples).map((file) => index.getContentHash(file)),
      labels: this.#mayBeClasses(manifest, split) ? labels : undefined,
      times: pick(files.times),
      labelRows: pick(files.labelRows),
      labelTimes: pick(files.labelTimes),
      groups: pick(files.groups),
    }
    const { protectedGroups, ...indices } = await this.#split(hashed, split)
    if (!hashed.times && !split.protectedUnit && indices.training.length > 0)
      await this.#store.saveTrained(addTrained(await this.#store.loadTrained(), hashed, indices.training))
    this.#splitNotes = [
      ...noteCopies(hashed.contents, labels, hashed.times && indices.heldOut),
      ...this.#noteGroups(hashed, indices),
      ...noteLateLabels(hashed.labelRows, indices),
    ]
    this.#splitReport = indices.report
    await this.#store.pinIndex(this.#round)
    source.setHeldOut(indices.heldOut)
    source.protectedGroups = protectedGroups
    source.people = this.#getPeople(hashed.groups, samples.length)
    const identity = identifyFiles(this.#withSplitGroups(hashed), split)
    // All nodes take the input's layout from the model, so there is nothing to compare.
    return { ...indices, source, identity, columns: computeDigest(Buffer.from('media')) }
  }

  /** No file can be decoded before the model is compiled, so broken ones and copies are counted as samples. */
  async summarize(split: SplitOptions, request: SurveyRequest): Promise<Summary> {
    const { path, count, labels, labelRows, labelTimes, columns, times, groups } = this.#files
    const { labelClasses, labelLimits } = this.#configuration
    const { minimum, classes = labelLimits ? labelLimits.length + 1 : (labelClasses?.length ?? 0) } = request
    const names = new Float64Array(count).map((_, file) => hashText(this.#files.getName(file)))
    const surveyLabels = this.#pickSurveyLabels(classes, split)
    const hashed = {
      path,
      names,
      contents: names,
      times,
      labelRows,
      labelTimes,
      groups,
      labels: surveyLabels,
    }
    const training =
      count < Math.max(2, minimum)
        ? listIndices(count, () => true)
        : (await this.#split(hashed, split)).training
    const table = columns ?? { path, rows: count, featureColumns: [], features: new Float32Array() }
    const surveyed = { ...request, columns: columns ? request.columns : 0 }
    const people = this.#getPeople(groups, count)
    return summarizeTable({ ...table, labels, labelRows, classes, people }, training, surveyed)
  }

  getReport(): DataReport {
    const { count, notes, times } = this.#files
    const { samples = { length: count }, source = { lost: 0 } } = this.#prepared ?? {}
    const split = this.#splitReport ?? NO_SPLIT_REPORT
    const skipped = sumSkipped([
      this.#files.skipped,
      this.#log.skipped,
      split.skipped,
      { deletedFile: source.lost },
    ])
    // Only camera frames have times. They are rows of a database, which have no permissions.
    const access =
      (skipped.unreadableFile ?? 0) > 0 && !times ? [`some files cannot be read; ${suggestReadAccess()}`] : []
    return {
      rows: count,
      samples: samples.length - source.lost - (split.skipped.betweenBlocks ?? 0),
      skipped,
      notes: getNoteTexts([
        ...this.#noteStorage(),
        ...access,
        ...notes,
        ...this.#log.notes,
        ...this.#splitNotes,
        ...split.notes,
      ]),
    }
  }

  /** Throws if the files cannot be split as asked. */
  async #prepareFor(manifest: TrainingManifest, { protectedUnit }: SplitOptions): Promise<Prepared> {
    if (protectedUnit) assertReadFor(protectedUnit, { ...this.#configuration, notes: this.#files.notes })
    if (!this.#prepared) await this.prepare({ manifest })
    const prepared = this.#getPrepared()
    if (prepared.samples.length === 0 && !protectedUnit) throw this.#noSamplesError()
    return prepared
  }

  #selectSamples(scan: Scan, manifest: TrainingManifest | undefined): Prepared {
    const { records } = scan
    const { files, codec } = records
    this.#log = new SkipLog(this.#options.onSkip)
    const usable = listUsable(records, this.#log, this.#options.lengthName)
    const added = this.#files.count - files.count
    const when = this.grows ? 'in the next round' : 'after a restart, or with reread: EachRound'
    this.#log.notes.push(...noteCount(added, `files that were added later, and are read ${when}`))
    if (manifest && countLabelValues(manifest) === 0 && (files.hasMasks || files.labelColumns.length > 0))
      this.#log.notes.push("the model takes no labels, so the files' labels are not used")
    this.#log.notes.push(...noteRawMasks(files, this.#configuration, manifest))
    if (manifest) this.#log.notes.push(...noteUnusedWeights(files, manifest))
    const { samples, labels, typed } = this.#pickLabels(files, usable, manifest)
    const columns = fitColumns(files, this.#configuration, manifest)
    const source = new FileSource(records, samples, codec.maskValues > 0 ? undefined : typed, columns)
    return { ...scan, samples, labels, source }
  }

  #pickLabels(files: EncodedFiles, usable: Uint32Array, manifest: TrainingManifest | undefined) {
    if (!manifest || countLabelValues(manifest) === 0) {
      const labels = manifest ? new Float32Array() : pickRows(files.labels, files.count, usable)
      return { samples: usable, labels, typed: labels }
    }
    const { frames, scaledLabels, protectedUnit } = this.#configuration
    const drop = protectedUnit ? dropInvalidLabels : frames && dropInvalidFrames
    const samples = drop ? drop(files, usable, manifest, this.#log) : usable
    const labels = pickRows(files.labels, files.count, samples)
    this.#log.notes.push(
      ...noteLabelScale({ labels, rows: samples.length, ...(scaledLabels && { scaledLabels }) }, manifest),
    )
    return { samples, labels, typed: toModelLabels(files, labels, manifest) }
  }

  async #split(files: SplitFiles, split: SplitOptions): Promise<FileSplit> {
    const kind = this.#isStratified(split) ? HoldoutSplit.STRATIFIED : split.kind
    return splitFiles(this.#withSplitGroups(files), { ...split, kind }, await this.#store.loadTrained())
  }

  /**
   * Returns each file's person id, if the site counts people. Each group of files is one person. Without groups, all
   * files belong to one person.
   */
  #getPeople(groups: Float64Array | undefined, count: number): Float64Array | undefined {
    return this.#configuration.person && (groups ?? new Float64Array(count))
  }

  #noteGroups({ groups }: SplitFiles, indices: FileSplit): string[] {
    const { splitsGroups } = this.#configuration
    return groups && (!splitsGroups || isOneGroup(groups))
      ? noteDividedGroups(groups, indices, splitsGroups)
      : []
  }

  #withSplitGroups(files: SplitFiles): SplitFiles {
    const { splitsGroups, protectedUnit } = this.#configuration
    const keepsWhole = protectedUnit
      ? (splitsGroups ?? protectedUnit.groupBy)
      : splitsGroups && !isOneGroup(files.groups)
    return keepsWhole ? files : { ...files, groups: undefined }
  }

  #isStratified({ kind }: SplitOptions): boolean {
    return (
      kind === HoldoutSplit.STRATIFIED || (kind === HoldoutSplit.RANDOM && !!this.#configuration.stratified)
    )
  }

  /** Only the values can tell whether the labels of a model's own loss are classes. */
  #mayBeClasses(manifest: TrainingManifest, split: SplitOptions): boolean {
    if (split.protectedUnit) return false
    return hasClassLabels(manifest) || (manifest.loss.type === 'Model' && this.#isStratified(split))
  }

  #pickSurveyLabels(classes: number, split: SplitOptions): Float32Array | undefined {
    return classes > 0 || this.#isStratified(split) ? this.#files.labels : undefined
  }

  #noteStorage(): string[] {
    const notes = this.#store.hasUnsaved ? [UNSAVED_INDEX] : []
    const usage = this.#store.cache?.usage
    if (!this.#prepared || !usage?.problem || usage.notStored === this.#notStored) return notes
    const { records, samples } = this.#prepared
    return [...notes, noteCacheProblem(usage.problem, records.measure(samples.length))]
  }

  #noSamplesError(): TrainingFailure {
    const { rows, skipped, notes } = this.getReport()
    const problems = [
      `none of its ${rows} files can be used`,
      `skipped: ${formatCounts(skipped) || 'none'}`,
      ...notes,
      ...(skipped['unsupportedFile'] ? [] : this.#log.advice),
    ]
    return new DatasetFailure('DatasetUnreadable', this.#files.path, problems.join('; '))
  }

  #getPrepared(): Prepared {
    if (!this.#prepared) throw new Error('unreachable: the files are used only after prepare')
    return this.#prepared
  }
}
