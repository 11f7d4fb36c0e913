// The calls of MLflow's tracking API that the export needs. Responses omit empty lists.
import * as z from 'zod'
import { type Call, MlflowError } from './transport.ts'

export interface Entry {
  readonly key: string
  readonly value: string
}

export interface Point {
  readonly key: string
  readonly value: number
  readonly step: number
  /** Milliseconds since the epoch. */
  readonly timestamp: number
}

export type RunStatus = 'RUNNING' | 'FINISHED' | 'FAILED' | 'KILLED'

const MAX_BATCH_POINTS = 1000
/** MLflow takes 100 parameters or tags, but at most 1 MB. */
const MAX_BATCH_ENTRIES = 100
const MAX_BATCH_BYTES = 500_000
const HISTORY_PAGE = 5000
const MAX_RUNS = 20

/** Some servers send 64-bit integers as strings. */
const integer = z.coerce.number()
const Entries = z.array(z.object({ key: z.string(), value: z.string().default('') })).default([])
const Experiment = z.object({ experiment_id: z.string().max(64), lifecycle_stage: z.string() })
const Run = z.object({
  info: z.object({
    run_id: z.string().max(256),
    lifecycle_stage: z.string(),
    status: z.string(),
    end_time: integer.optional(),
  }),
  data: z
    .object({ params: Entries, tags: Entries, metrics: z.array(z.object({ key: z.string() })).default([]) })
    .prefault({}),
})
const History = z.object({
  metrics: z.array(z.object({ step: integer.default(0) })).default([]),
  next_page_token: z.string().default(''),
})
const Empty = z.object({})

export type Run = z.output<typeof Run>
type Experiment = z.output<typeof Experiment>

export class MlflowApi {
  readonly #call: Call

  constructor(call: Call) {
    this.#call = call
  }

  /** Creates the experiment unless it exists. It may be a deleted one. */
  async ensureExperiment(name: string): Promise<Experiment> {
    const find = async (): Promise<Experiment> => {
      const schema = z.object({ experiment: Experiment })
      return (await this.#call('GET', 'experiments/get-by-name', { experiment_name: name }, schema))
        .experiment
    }
    const existing = await find().catch(ignoreCode('RESOURCE_DOES_NOT_EXIST'))
    if (existing) return existing
    await this.#call('POST', 'experiments/create', { name }, Empty).catch(
      ignoreCode('RESOURCE_ALREADY_EXISTS'),
    )
    return find()
  }

  /** Includes deleted runs. The filter syntax has no reliable escaping, so the tag must not be a user's text. */
  async findRuns(experimentId: string, { key, value }: Entry): Promise<Run[]> {
    const filter = `tags.\`${key}\` = '${value}'`
    const search = { experiment_ids: [experimentId], filter, run_view_type: 'ALL', max_results: MAX_RUNS }
    return (await this.#call('POST', 'runs/search', search, z.object({ runs: z.array(Run).default([]) })))
      .runs
  }

  async createRun(experimentId: string, run: { name: string; startMs: number; tags: Entry[] }): Promise<Run> {
    const fields = {
      experiment_id: experimentId,
      run_name: run.name,
      start_time: run.startMs,
      tags: run.tags,
    }
    return (await this.#call('POST', 'runs/create', fields, z.object({ run: Run }))).run
  }

  async deleteRun(runId: string): Promise<void> {
    await this.#call('POST', 'runs/delete', { run_id: runId }, Empty)
  }

  async setStatus(runId: string, status: RunStatus, endMs: number | undefined): Promise<void> {
    await this.#call('POST', 'runs/update', { run_id: runId, status, end_time: endMs }, Empty)
  }

  async listSteps(runId: string, key: string): Promise<Set<number>> {
    const steps = new Set<number>()
    const tokens = new Set([''])
    for (let token: string | undefined; ;) {
      const query = { run_id: runId, metric_key: key, max_results: HISTORY_PAGE, page_token: token }
      const page = await this.#call('GET', 'metrics/get-history', query, History)
      for (const { step } of page.metrics) steps.add(step)
      token = page.next_page_token
      if (page.metrics.length === 0 || tokens.has(token)) return steps
      tokens.add(token)
    }
  }

  /** @param onWritten called after each batch that MLflow confirmed */
  async logPoints(
    runId: string,
    points: readonly Point[],
    onWritten: (count: number) => void,
  ): Promise<void> {
    for (const metrics of splitIntoBatches(points, MAX_BATCH_POINTS)) {
      await this.#call('POST', 'runs/log-batch', { run_id: runId, metrics }, Empty)
      onWritten(metrics.length)
    }
  }

  async logEntries(runId: string, field: 'params' | 'tags', entries: readonly Entry[]): Promise<void> {
    for (const batch of splitIntoBatches(entries, MAX_BATCH_ENTRIES))
      await this.#call('POST', 'runs/log-batch', { run_id: runId, [field]: batch }, Empty)
  }
}

function ignoreCode(code: string): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof MlflowError) || error.details.code !== code) throw error
    return undefined
  }
}

function* splitIntoBatches<Item>(items: readonly Item[], maxItems: number): Generator<Item[]> {
  let batch: Item[] = []
  let bytes = 0
  for (const item of items) {
    const size = Buffer.byteLength(JSON.stringify(item))
    if (batch.length === maxItems || (batch.length > 0 && bytes + size > MAX_BATCH_BYTES)) {
      yield batch
      ;[batch, bytes] = [[], 0]
    }
    batch.push(item)
    bytes += size
  }
  if (batch.length > 0) yield batch
}
