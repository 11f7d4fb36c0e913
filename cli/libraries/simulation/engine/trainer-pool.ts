// A pool of training threads that all devices share. Jobs are deterministic, so their order does not matter.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type {
  ModelFiles,
  EvaluateJobResult,
  EvaluateJob,
  StatisticsJob,
  SurveyJob,
  TrainJobResult,
  TrainJob,
} from '#edge-agent/trainer/jobs.ts'
import { DEFAULT_CACHE_BYTES } from '#data-readers/configuration.ts'
import { removeLargeTree } from '#util/files/remove.ts'
import type { Summary } from '#federation/survey/summary.ts'
import { holdOutAll } from '#federation/coordinator/nodes/evaluators.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { TrainerThread } from '#edge-agent/trainer/thread/trainer-thread.ts'
import type { DeviceData, SharedData } from '../fleet/tables.ts'
import { drawTestSamples, type TestPart } from '../test-draw.ts'
import type { DevicesThreadSettings } from './thread.ts'

export interface TrainerPoolOptions {
  /** Entry module of the worker threads. It must import thread.ts. */
  readonly entry: URL
  /** Entry module of data-parallel shard threads. Needed only when the training runtime is bundled. */
  readonly shardEntry?: URL | undefined
  readonly threads: number
}

/** Most allocations are short-lived, so a small young generation saves memory at almost no CPU cost. */
const LIMITS = { maxYoungGenerationSizeMb: 12 }

interface PoolWorker {
  readonly trainer: TrainerThread
  jobs: number
}

/** Pseudo device names. They contain a space, so they cannot collide with a node name. */
const TEST_SET = 'test set'
const TEST_DRAW = 'test draw'

export class TrainerPool {
  readonly threads: number
  /** The report of the last evaluation on the whole test set. */
  testReport: DataReport | undefined
  /** Whether the test set is so large that a draw differs from it. */
  readonly hasTestDraw: boolean
  readonly #hasTestSet: boolean
  readonly #cacheDir: string | undefined
  readonly #workers: readonly PoolWorker[]

  constructor(
    { entry, shardEntry, threads, scratchDir }: TrainerPoolOptions & { readonly scratchDir: string },
    devices: ReadonlyMap<string, DeviceData>,
    test?: SharedData,
  ) {
    const data = new Map(test ? [...devices, [TEST_SET, { table: test }]] : devices)
    const rows = test && drawTestSamples(test.rows)
    if (rows) data.set(TEST_DRAW, { table: test, rows })
    const caches = createCaches([...data.values()], threads)
    const settings: DevicesThreadSettings = {
      role: 'devices',
      data,
      caches,
      scratchDir,
      shardEntry: shardEntry?.href,
    }
    this.#cacheDir = caches?.dir
    this.threads = threads
    this.#hasTestSet = test !== undefined
    this.hasTestDraw = rows !== undefined
    this.#workers = Array.from({ length: threads }, () => ({
      trainer: new TrainerThread(entry, settings, { limits: LIMITS }),
      jobs: 0,
    }))
  }

  async train(job: TrainJob<ModelFiles>, signal: AbortSignal): Promise<TrainJobResult> {
    return this.#dispatch((trainer) => trainer.train(job, () => undefined, signal))
  }

  async evaluate(job: EvaluateJob<ModelFiles>, signal: AbortSignal): Promise<EvaluateJobResult> {
    return this.#dispatch((trainer) => trainer.evaluate(job, signal))
  }

  async survey(job: SurveyJob, signal: AbortSignal): Promise<Summary> {
    return this.#dispatch((trainer) => trainer.survey(job, signal))
  }

  async computeStatistics(job: StatisticsJob, signal: AbortSignal): Promise<EvaluateJobResult> {
    return this.#dispatch((trainer) => trainer.computeStatistics(job, signal))
  }

  async evaluateOnTestSet(
    model: Pick<EvaluateJob<ModelFiles>, 'type' | 'graphs' | 'parameters' | 'evaluation'>,
    part: TestPart,
  ): Promise<EvaluateJobResult | undefined> {
    if (!this.#hasTestSet) return undefined
    const all = holdOutAll({ campaignSeed: 0, state: {} })
    const device = part === 'Draw' && this.hasTestDraw ? TEST_DRAW : TEST_SET
    const job: EvaluateJob<ModelFiles> = { kind: 'evaluate', device, ...model, ...all }
    const result = await this.evaluate(job, new AbortController().signal)
    if (device === TEST_SET) this.testReport = result.data
    return result
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map(({ trainer }) => trainer.close()))
    if (this.#cacheDir !== undefined) await removeLargeTree(this.#cacheDir)
  }

  async #dispatch<Answer>(work: (trainer: TrainerThread) => Promise<Answer>): Promise<Answer> {
    const worker = this.#workers.reduce((idlest, other) => (other.jobs < idlest.jobs ? other : idlest))
    worker.jobs += 1
    try {
      return await work(worker.trainer)
    } finally {
      worker.jobs -= 1
    }
  }
}

/** The data set's cacheSize limits the whole simulation, not each device. Tables need no cache. */
function createCaches(data: readonly DeviceData[], threads: number): DevicesThreadSettings['caches'] {
  const [folder] = data.flatMap((own) => ('table' in own && 'folders' in own.table ? own.table.folders : []))
  if (!folder) return undefined
  const { cacheBytes = DEFAULT_CACHE_BYTES } = folder
  return {
    dir: mkdtempSync(join(tmpdir(), 'tributary-cache-')),
    maximumBytes: Math.ceil(cacheBytes / threads),
  }
}
