// Simulates baselines. A baseline has its own data but keeps the campaign's rounds, epochs, loss and optimizer. It uses
// the CPU, plain FedAvg, a constant learning rate and equal class weights, without delays or outages.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { API_VERSION } from '#crds/common/names.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Table } from '#datasets/read.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { getErrorMessage } from '#lib/errors.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import type { CompiledModel } from '#training/index.ts'
import { simulateCampaign, type RunPlan } from './engine/engine.ts'
import { TrainerPool } from './engine/trainer-pool.ts'
import { NO_OUTAGE } from './fleet/speeds-and-outages.ts'
import { chooseScratchDir, estimateModelCopies } from './scratch.ts'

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
  readonly parameters: Uint8Array
}

export interface BaselineInput {
  readonly spec: FederatedRoundSpec
  readonly model: Uint8Array
  /** The result of `compileCampaign`, which all baselines share. */
  readonly compiled: CompiledModel
  readonly tables: ReadonlyMap<string, Table>
  readonly test: Table
  /** Entry module of the worker threads and child processes. Needed only in a bundle. */
  readonly entry?: URL
  readonly signal: AbortSignal
}

const NAME = 'baseline'
/** Limits memory use: each thread has its own copy of all tables. */
const MAX_THREADS = 4
const INSTANT = { secondsPerStep: 0, bytesPerSecond: Infinity, rows: 0, absences: () => NO_OUTAGE }

/** Runs one baseline per thread and yields the results in order. A failed baseline yields its error. */
export async function* simulateBaselines(
  baselines: readonly Baseline[],
  input: BaselineInput,
): AsyncGenerator<BaselineResult | { readonly name: string; readonly error: string }> {
  const { spec, model, compiled, tables, entry, signal } = input
  const { spans: _unsplit, ...test } = input.test
  const scratch = await chooseScratchDir(estimateModelCopies(spec, tables.size), model.length)
  const root = await mkdtemp(join(scratch, 'tributary-'))
  const { manifest, trainingStep, evaluation, base, initialParameters } = compiled
  const graphs = {
    ...{ trainingStep, evaluation, ...(base && { base }), parameters: initialParameters },
    manifest: Buffer.from(JSON.stringify(manifest)),
    trainableCount: manifest.trainableCount,
    tensors: manifest.parameters,
  }
  const compiler = {
    ...startModelCompiler({ folder: root, ...(entry && { entry }) }),
    compile: () => Promise.resolve(graphs),
  }
  const threads = Math.min(MAX_THREADS, availableParallelism(), baselines.length)
  const pool = new TrainerPool(
    { entry: entry ?? new URL('./engine/thread.ts', import.meta.url), shardEntry: entry, threads },
    new Map([...tables].map(([name, table]) => [name, { table }])),
    { table: test },
  )
  const shared = { modelBytes: model, seed: 1, pool, compiler, kernels: loadKernels().kernels, signal }
  try {
    for (let first = 0; first < baselines.length; first += threads) {
      const batch = baselines.slice(first, first + threads)
      const runs = batch.map((one) =>
        runBaseline(one, spec, { ...shared, directory: join(root, one.name) }).catch((error: unknown) => ({
          name: one.name,
          error: getErrorMessage(error),
        })),
      )
      const results = await Promise.all(runs)
      signal.throwIfAborted()
      yield* results
    }
  } finally {
    await pool.close()
    await compiler.close()
    await rm(root, { recursive: true, force: true })
  }
}

type Shared = Omit<RunPlan, keyof ReturnType<typeof buildObjects> | 'log' | 'onRound'>

async function runBaseline(baseline: Baseline, spec: FederatedRoundSpec, shared: Shared) {
  const plan = { ...shared, ...buildObjects(spec, baseline), log: pino({ level: 'silent' }) }
  const { round, rounds, events } = await simulateCampaign({ ...plan, onRound: () => undefined })
  const last = rounds.at(-1)
  if (!last || round.status?.phase !== 'Completed')
    throw new Error(events.find(({ type }) => type === 'Warning')?.note ?? 'no round completed')
  const parameters = await readFile(new BlobStore(join(plan.directory, 'hub')).path(last.parameters))
  await rm(plan.directory, { recursive: true })
  const metrics = rounds.map(({ test }) => test?.['accuracy'] ?? test?.['loss'] ?? NaN)
  return { name: baseline.name, metrics, parameters }
}

/** The model and the samples are already in memory, so the manifests' locations are placeholders. */
function buildObjects({ rounds, training, evaluation }: FederatedRoundSpec, { devices, ...own }: Baseline) {
  const datasets = [{ name: NAME, hostPath: '/simulated', labelColumns: ['label'] }]
  const profile = toManifest('DeviceProfile', DeviceProfileSpec.parse({ nodeSelector: {}, datasets }))
  const source = { storageUri: 'configmap://simulated/model.onnx' }
  const spec = FederatedRoundSpec.parse({
    ...{ modelRef: { name: NAME }, dataset: NAME, participants: { profiles: [NAME] }, rounds },
    training: { ...training, schedule: undefined, classWeights: undefined, memoryLimit: undefined },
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
