// Simulates baselines. A baseline has its own data but keeps the campaign's rounds, training settings and patience. It
// uses the CPU and plain FedAvg, without delays or outages. Class weights come from its own labels.
import { readFile, rm } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { API_VERSION } from '#crds/common/names.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { toBuiltinSpec, type BuiltinSpec } from '#crds/federated-round/spec-access.ts'
import type { CompiledTraining } from '#federation/coordinator/compiler.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { getErrorMessage } from '#lib/errors.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import { computeClassWeights } from '#training/compiler/class-weights.ts'
import type { CompiledModel } from '#training/index.ts'
import { joinFrozenFile } from '#training/runtime/features/frozen-file.ts'
import { isBrief } from './brief-work.ts'
import { compileCampaign } from './compile.ts'
import { simulateCampaign, type RunPlan } from './engine/engine.ts'
import { TrainerPool } from './engine/trainer-pool.ts'
import { NO_OUTAGE } from './fleet/speeds-and-outages.ts'
import type { SharedData } from './fleet/tables.ts'
import { createScratchDir, estimateModelCopies } from './scratch.ts'

export interface Baseline {
  readonly name: string
  /** Names of the participants, which are keys of `tables`. */
  readonly devices: readonly string[]
  /** Replaces the campaign's holdout split. */
  readonly evaluation?: Partial<FederatedRoundSpec['evaluation']>
}

export interface BaselineResult {
  readonly name: string
  /** The test set accuracy after each round. For a model that is not a classifier, this is the loss. */
  readonly metrics: readonly number[]
  /** All test set metrics of the round that would be published. */
  readonly test: Readonly<Record<string, number>>
  /** The parameters of that round. */
  readonly parameters: Uint8Array
}

export interface BaselineInput {
  readonly spec: FederatedRoundSpec
  readonly model: Uint8Array
  /** The result of `compileCampaign`, which all baselines share unless they have class weights. */
  readonly compiled: CompiledModel
  readonly tables: ReadonlyMap<string, SharedData>
  readonly test: SharedData
  /** Entry module of the worker threads and child processes. Needed only in a bundle. */
  readonly entry?: URL
  readonly signal: AbortSignal
}

const NAME = 'baseline'
/** Limits memory use: each thread has its own copy of all tables. */
const MAX_THREADS = 4
const INSTANT = {
  secondsPerStep: 0,
  link: { downBytesPerSecond: Infinity, upBytesPerSecond: Infinity, latencySeconds: 0 },
  rows: 0,
  absences: () => NO_OUTAGE,
}

/** Runs one baseline per thread and yields the results in order. A failed baseline yields its error. */
export async function* simulateBaselines(
  baselines: readonly Baseline[],
  input: BaselineInput,
): AsyncGenerator<BaselineResult | { readonly name: string; readonly error: string }> {
  const { spec, model, tables, entry, signal } = input
  const test = withoutSpans(input.test)
  await using scratch = await createScratchDir(estimateModelCopies(spec, tables.size), model.length)
  const scratchDir = scratch.path
  const compiler = startModelCompiler({ folder: scratchDir, ...(entry && { entry }) })
  const devices = new Map([...tables].map(([name, table]) => [name, { table }]))
  const threads = isBrief([spec], model.length, [...devices.values()])
    ? 1
    : Math.min(MAX_THREADS, availableParallelism(), baselines.length)
  const pool = new TrainerPool(
    {
      entry: entry ?? new URL('./engine/thread.ts', import.meta.url),
      shardEntry: entry,
      threads,
      scratchDir,
    },
    devices,
    test,
  )
  const shared = { modelBytes: model, seed: 1, pool, compiler, kernels: loadKernels().kernels, signal }
  try {
    for (let first = 0; first < baselines.length; first += threads) {
      const batch = baselines.slice(first, first + threads)
      const runs = batch.map((one) =>
        runBaseline(one, input, { ...shared, directory: join(scratchDir, one.name) }).catch(
          (error: unknown) => ({
            name: one.name,
            error: getErrorMessage(error),
          }),
        ),
      )
      const results = await Promise.all(runs)
      signal.throwIfAborted()
      yield* results
    }
  } finally {
    await pool.close()
    await compiler.close()
  }
}

/** The test set is not split, so it needs no times. */
function withoutSpans(data: SharedData): SharedData {
  if ('folders' in data) return data
  const { spans: _spans, ...table } = data
  return table
}

type Shared = Omit<RunPlan, keyof ReturnType<typeof buildObjects> | 'log' | 'onRound'>

async function runBaseline(
  baseline: Baseline,
  input: BaselineInput,
  shared: Shared,
): Promise<BaselineResult> {
  const graphs = toGraphs(await compileBaseline(baseline, input))
  const { round, rounds, failures, final } = await simulateCampaign({
    ...shared,
    ...buildObjects(toBuiltinSpec(input.spec), baseline),
    compiler: { ...shared.compiler, compile: () => Promise.resolve(graphs) },
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
  })
  const failed = round.status?.conditions?.find(({ type }) => type === 'Failed')
  if (!final) throw new Error((failures[0] ?? failed)?.message ?? 'no round completed')
  const parameters = await readFile(new BlobStore(join(shared.directory, 'hub')).path(final.parameters))
  await rm(shared.directory, { recursive: true })
  const metrics = rounds.map(({ test }) => test?.['accuracy'] ?? test?.['loss'] ?? NaN)
  return { name: baseline.name, metrics, test: final.test ?? {}, parameters }
}

async function compileBaseline(
  { devices }: Baseline,
  { spec, model, compiled, tables }: BaselineInput,
): Promise<CompiledModel> {
  const { classWeights = 'Equal' } = spec.training ?? {}
  if (classWeights === 'Equal') return compiled
  const counts = new Array<number>(compiled.manifest.label.classes ?? 2).fill(0)
  for (const device of devices)
    for (const label of tables.get(device)?.labels ?? [])
      if (label in counts) counts[label] = (counts[label] ?? 0) + 1
  return await compileCampaign(spec, model, computeClassWeights(classWeights, counts))
}

function toGraphs(compiled: CompiledModel): CompiledTraining {
  const { manifest, trainingStep, evaluation, initialParameters } = compiled
  const base = joinFrozenFile(compiled)
  return {
    trainingStep,
    evaluation,
    ...(base && { base }),
    parameters: initialParameters,
    manifest: Buffer.from(JSON.stringify(manifest)),
    trainableCount: manifest.trainableCount,
    tensors: manifest.parameters,
  }
}

/** The model and the samples are already in memory, so the manifests' locations are placeholders. */
function buildObjects(
  { rounds, training, evaluation, until, publish }: BuiltinSpec,
  { devices, ...own }: Baseline,
) {
  const datasets = [{ name: NAME, hostPath: '/simulated', labelColumns: ['label'] }]
  const profile = toManifest('DeviceProfile', DeviceProfileSpec.parse({ nodeSelector: {}, datasets }))
  const source = { storageUri: 'configmap://simulated/model.onnx' }
  const spec = FederatedRoundSpec.parse({
    modelRef: { name: NAME },
    dataset: NAME,
    participants: { profiles: [NAME] },
    rounds,
    // The compiled model has the class weights, and the data has the augmentation.
    training: { ...training, classWeights: undefined, augmentation: undefined, memoryLimit: undefined },
    ...(until?.patience !== undefined && { until }),
    publish,
    evaluation: { ...evaluation, ...own.evaluation },
    completion: { maxAttempts: 1 },
  })
  return {
    round: toManifest('FederatedRound', spec),
    model: toManifest('EdgeModel', EdgeModelSpec.parse({ source })),
    campaign: {
      profiles: [profile],
      nodes: devices.map((name) => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } })),
    },
    devices: devices.map((name) => ({ name, ...INSTANT })),
  }
}

function toManifest<Spec>(kind: string, spec: Spec): Manifest<Spec> {
  return { apiVersion: API_VERSION, kind, metadata: { name: NAME, namespace: 'default' }, spec }
}
