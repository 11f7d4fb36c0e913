// Simulates a folder's FederatedRounds one after another. All of them use the same virtual devices.
import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { type EffectiveSpec, getEffectiveSpec } from '#crds/federated-round/effective.ts'
import { describeData } from '#federation/wire/reports/data-report.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { rm } from '#util/files/calls.ts'
import { markScratch } from '#util/files/scratch.ts'
import { raceAbort } from '#util/sleep.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import { chooseTestDataset } from '#local/folder/dataset.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { isWithheld } from '#local/withheld.ts'
import { MergeLog } from '#local/merge-log.ts'
import { REFIT_ANNOTATION } from '#crds/common/names.ts'
import { buildRefitSpec, REFIT_SUFFIX } from '#insights/refit.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import type { FinishedRound } from './engine/simulation-run.ts'
import { TrainerPool, type TrainerPoolOptions } from './engine/trainer-pool.ts'
import { isBrief } from './brief-work.ts'
import { findTestEvaluator, getCandidates, getEvaluators } from './candidates.ts'
import { chooseName } from './comparisons.ts'
import { loadDeviceData, buildDevices, warnOfScatteredSamples } from './fleet-data.ts'
import type { SimulationInput } from './input.ts'
import { simulateCampaign, type RunResult, type RunPlan } from './engine/engine.ts'
import { chooseScratchDir, estimateModelCopies } from './scratch.ts'
import { describeUndecoded, readTestSet, type TestSet } from './test-set.ts'
import { type DeviceData, type SharedData, getReport } from './fleet/tables.ts'
import { type CompletedCampaign, judgeCampaign, type JudgeOptions } from './verdict/judge.ts'

export interface SimulationOptions extends Pick<
  RunPlan,
  'log' | 'signal' | 'onObservation' | 'onEnd' | 'onWarning' | 'buildsModel'
> {
  readonly pool: TrainerPoolOptions
  /** Whether a brief simulation uses only one of the pool's threads. */
  readonly savesThreads?: boolean
  /** Whether to train each completed campaign again on nearly all samples (a refit). Requires `buildsModel`. */
  readonly refits?: boolean | undefined
  /** `folder` receives the compiler's output. */
  readonly startCompiler: (folder: string) => ModelCompiler
  readonly onRound: (campaign: string, round: FinishedRound) => void
  /** If set, each completed campaign is compared with training alone. */
  readonly judge?: Omit<JudgeOptions, 'signal'> & {
    readonly onVerdict: (campaign: RunResult['round'], verdict: ShownVerdict) => void
  }
}

/** Rejects with the signal's reason if aborted, or with a FleetError if the data does not fit the fleet. */
export async function simulate(prepared: SimulationInput, options: SimulationOptions): Promise<RunResult[]> {
  const { fleet, campaign } = prepared
  const copies = Math.max(
    ...campaign.rounds.map(({ spec }) => estimateModelCopies(spec, campaign.nodes.length)),
  )
  const parent = await chooseScratchDir(copies, getLargestModelBytes(prepared))
  await using scratch = await mkdtempDisposable(join(parent, 'tributary-'))
  using _marked = markScratch(scratch.path)
  const compiler = options.startCompiler(scratch.path)
  const pools = new TrainerPoolCache(prepared, options, scratch.path)
  const { seed, startTime } = fleet
  const shared = { ...options, seed, startTime, campaign, compiler, kernels: loadKernels().kernels }
  const outcomes: RunResult[] = []
  try {
    for (const round of campaign.rounds) {
      const { name } = round.metadata
      const directory = join(scratch.path, name)
      const own = { round, directory, ...getModelAndBytes(prepared, round), ...(await pools.acquire(round)) }
      const merges = new MergeLog(join(directory, 'hub'))
      const onRound = (finished: FinishedRound): void => options.onRound(name, finished)
      const outcome = await simulateCampaign({
        ...shared,
        ...own,
        onRound,
        onMerge: options.judge && merges.add,
      })
      pools.warnAboutTestFiles()
      await judgeRun(outcome, own, merges, options)
      await rm(directory, { recursive: true, force: true })
      const refit = options.refits ? await simulateRefit({ ...shared, ...own }, outcome) : undefined
      pools.noteHoldout(getEffectiveSpec((refit ?? outcome).round))
      outcomes.push({ ...pools.dropKnownWarnings(outcome), refit })
    }
    return outcomes
  } finally {
    await pools.close()
    await compiler.close()
  }
}

/** As on a cluster, the refit starts from the version that the first campaign has published. */
async function simulateRefit(
  plan: Omit<RunPlan, 'onRound'> & Pick<SimulationOptions, 'onRound'>,
  { round: { status = {} }, final }: RunResult,
): Promise<RunResult | undefined> {
  if (!final?.model) return undefined
  const { round, directory } = plan
  const name = chooseName(round.metadata.name, REFIT_SUFFIX, [])
  const refit = await simulateCampaign({
    ...plan,
    ...(round.spec.publish !== 'Never' && { modelBytes: final.model, isTrained: true }),
    round: {
      ...round,
      metadata: {
        ...round.metadata,
        name,
        annotations: { ...round.metadata.annotations, [REFIT_ANNOTATION]: round.metadata.name },
      },
      spec: buildRefitSpec(round.spec, status),
    },
    onRound: (finished) => plan.onRound(name, finished),
    // Do not report the refit to the dashboard or the saved run, because it holds out too few samples for scores.
    onObservation: undefined,
    onEnd: undefined,
  })
  await rm(directory, { recursive: true, force: true })
  return refit
}

async function judgeRun(
  { round, final }: RunResult,
  {
    directory,
    data,
    test,
    model,
    evaluators,
  }: Pick<RunPlan, 'directory' | 'model' | 'evaluators'> & LoadedPool,
  merges: MergeLog,
  { judge, signal, onWarning }: SimulationOptions,
): Promise<void> {
  if (!judge || !final || isWithheld(round)) return
  const completed: CompletedCampaign = {
    round,
    merges: merges.get(round.metadata.uid),
    hubDir: join(directory, 'hub'),
    nodes: [...data.keys()].filter((node) => !evaluators.has(node)),
    getData: (node) => data.get(node) ?? { reason: 'DatasetUnreadable', message: 'it has no data' },
    // A test set that does not fit has been reported already.
    test: final.testStatus && test,
    isAutoencoder: model?.spec.outputs?.[0]?.reconstruct ?? false,
  }
  const { verdict, warnings } = await judgeCampaign(completed, { ...judge, signal })
  for (const warning of warnings) onWarning?.(warning)
  if (verdict) judge.onVerdict(round, verdict)
}

function getLargestModelBytes({ models }: SimulationInput): number {
  return Math.max(0, ...[...models.values()].map(({ length }) => length))
}

/** Returns the data whose warnings are printed at the start. A device reports on a folder of its own when it reads it. */
function getReportedData(own: DeviceData | undefined): SharedData | undefined {
  if (!own || 'reason' in own) return undefined
  return 'folders' in own.table && !own.rows ? undefined : own.table
}

/** Returns each file's warnings once, even if several devices share the file. */
function collectDataWarnings(data: readonly DeviceData[]): string[] {
  const tables = new Set(data.flatMap((own) => getReportedData(own) ?? []))
  return [...tables].flatMap((table) =>
    describeData(getReport(table)).map((line) => `${table.path}: ${line}`),
  )
}

interface LoadedPool {
  /** Of the participants and the evaluators. */
  readonly data: ReadonlyMap<string, DeviceData>
  readonly pool: TrainerPool
  readonly test: TestSet | undefined
}

/** Reuses the trainer pool and its loaded data for consecutive campaigns on the same data set. */
class TrainerPoolCache {
  readonly #prepared: SimulationInput
  readonly #options: SimulationOptions
  readonly #scratchDir: string
  readonly #warned = new Set<string>()
  #last: (LoadedPool & { readonly dataset: string }) | undefined
  /** The evaluation.holdoutFraction of the last campaign that ran on the pool's threads. */
  #holdout = 1

  constructor(prepared: SimulationInput, options: SimulationOptions, scratchDir: string) {
    this.#scratchDir = scratchDir
    this.#prepared = prepared
    this.#options = options
  }

  async acquire(round: Round): Promise<LoadedPool & Pick<RunPlan, 'devices' | 'evaluators'>> {
    const candidates = getCandidates(this.#prepared.campaign, round)
    const evaluators = getEvaluators(this.#prepared.campaign, round)
    const dataset = JSON.stringify(
      [candidates, evaluators].map((role) => [...role].map(([name, candidate]) => [name, candidate.dataset])),
    )
    if (this.#last?.dataset !== dataset) {
      await this.close()
      const { signal } = this.#options
      const data = await raceAbort(loadDeviceData(this.#prepared, candidates), signal)
      const ofTest =
        findTestEvaluator(this.#prepared.campaign, round) ??
        chooseTestDataset([...candidates.values()].map((candidate) => candidate.dataset))
      const test = await raceAbort(this.#readTestSet(round, ofTest), signal)
      const ofSplit = warnOfScatteredSamples(this.#prepared.fleet.data.split, data.values())
      for (const warning of [
        ...collectDataWarnings([...data.values()]),
        ...ofSplit,
        ...(test?.warnings ?? []),
      ])
        this.#options.onWarning?.(warning)
      const scored = await raceAbort(loadDeviceData(this.#prepared, evaluators), signal)
      for (const [name, own] of scored) if (evaluators.has(name)) data.set(name, own)
      const pool = new TrainerPool(this.#choosePool(data), data, test?.table)
      this.#last = { dataset, data, test, pool }
    } else if (round.spec.evaluation.holdoutFraction > this.#holdout) {
      // Threads remember which rows they trained on and never hold those out. To hold out more rows, start new threads.
      const { data, test, pool } = this.#last
      await pool.close()
      this.#last = { dataset, data, test, pool: new TrainerPool(this.#choosePool(data), data, test?.table) }
    }
    const { data, pool, test } = this.#last
    const devices = buildDevices(this.#prepared, new Map([...candidates, ...evaluators]), data)
    return { data, pool, test, devices, evaluators: new Set(evaluators.keys()) }
  }

  noteHoldout({ evaluation }: EffectiveSpec): void {
    this.#holdout = evaluation.holdoutFraction
  }

  #choosePool(data: LoadedPool['data']): ConstructorParameters<typeof TrainerPool>[0] {
    const { pool, savesThreads } = this.#options
    const specs = this.#prepared.campaign.rounds.map(({ spec }) => spec)
    const needsOne = savesThreads && isBrief(specs, getLargestModelBytes(this.#prepared), [...data.values()])
    return { ...pool, ...(needsOne && { threads: 1 }), scratchDir: this.#scratchDir }
  }

  async #readTestSet(round: Round, dataset: NodeDataset | undefined): Promise<TestSet | undefined> {
    const { folder, campaign } = this.#prepared
    const model = findCampaignModel(campaign, round)
    return model && dataset && (await readTestSet(folder, dataset, model.spec))
  }

  /** Drops the notes that `acquire` has already reported, and the skip counts of tables. */
  dropKnownWarnings(result: RunResult): RunResult {
    const data = this.#last?.data ?? new Map<string, DeviceData>()
    const notes = result.notes.filter(({ device, message }) => {
      const reported = getReportedData(data.get(device))
      return !(reported && getReport(reported).notes.includes(message))
    })
    const hasFolders = [...data.values()].some((own) => 'table' in own && 'folders' in own.table)
    return { ...result, notes, skipped: hasFolders ? result.skipped : undefined }
  }

  /** Broken test files are found only by an evaluation. */
  warnAboutTestFiles(): void {
    const { pool, test } = this.#last ?? {}
    for (const warning of describeUndecoded(test?.table, pool?.testReport)) {
      if (!this.#warned.has(warning)) this.#options.onWarning?.(warning)
      this.#warned.add(warning)
    }
  }

  async close(): Promise<void> {
    await this.#last?.pool.close()
    this.#last = undefined
  }
}

type Round = Manifest<EffectiveSpec>

function getModelAndBytes({ campaign, models }: SimulationInput, round: Round) {
  const model = findCampaignModel(campaign, round)
  if (!model) return {}
  const modelBytes = models.get(model)
  if (!modelBytes) throw new Error('unreachable: the campaign references a model that was not loaded')
  return { model, modelBytes }
}
