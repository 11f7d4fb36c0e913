/*
 * Trains baselines in-process with the product's trainer and a campaign's settings. Every baseline runs the same number
 * of rounds and epochs; only the samples differ.
 */
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { toSamples } from '#datasets/dataset.ts'
import { readTable, type Table } from '#datasets/read.ts'
import { roundSeed } from '#edge-agent/trainer/participant/seed.ts'
import { splitSamples } from '#datasets/split.ts'
import { mergeUpdates } from '#federation/aggregation/merge.ts'
import { inMemory, zeros } from '#federation/aggregation/reader.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import {
  type CompiledModel,
  compileTraining,
  LocalTrainer,
  publishModel,
  readModel,
  type Samples,
  type TrainingConfigurationInput,
} from '#training/index.ts'
import { BatchSizeError } from '#training/compiler/batch-size.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import { buildTrainingConfig } from '#operator/federated-round/plan.ts'

export interface Campaign {
  readonly spec: FederatedRoundSpec
  readonly model: Uint8Array
  readonly compiled: CompiledModel
  readonly trainer: LocalTrainer
  readonly columns: Columns
}

/** The table columns that the model trains on. */
export type Columns = Omit<NodeDataset, 'hostPath'>

/** A training setup. Each part holds one participant's samples; their parameters are averaged after each round. */
export interface Baseline {
  readonly name: string
  readonly parts: ReadonlyMap<string, Samples>
}

export interface BaselineResult {
  readonly name: string
  /** The metric on the shared test set after each round. */
  readonly metrics: number[]
  readonly parameters: Float32Array
}

const TABLE_LIMITS = { maximumBytes: 2 ** 30, maximumRows: 10_000_000 }
const EVALUATION_BATCH = 200

export async function openCampaign(
  spec: FederatedRoundSpec,
  model: Uint8Array,
  columns: Columns,
): Promise<Campaign> {
  const compiled = await compileCampaign(spec, model)
  return { spec, model, compiled, trainer: await LocalTrainer.load(compiled), columns }
}

export async function compileCampaign(spec: FederatedRoundSpec, model: Uint8Array): Promise<CompiledModel> {
  // Baselines have no global model for a strategy's loss term to pull toward, and no survey to count classes.
  const {
    objective: _ofStrategy,
    classWeights: _ofSurvey,
    ...configuration
  } = buildTrainingConfig(spec) as Record<string, unknown>
  const compile = (evaluationBatchSize: number): Promise<CompiledModel> =>
    compileTraining(readModel(model), {
      ...(configuration as TrainingConfigurationInput),
      evaluationBatchSize,
    })
  return await compile(EVALUATION_BATCH).catch((error: unknown) => {
    if (error instanceof BatchSizeError) return compile(error.workingSize)
    throw error
  })
}

export async function readSamples({ columns, compiled }: Campaign, path: string): Promise<Samples> {
  return toSamples(await readColumns(path, columns), compiled.manifest)
}

export async function readColumns(path: string, { labelColumns, ...model }: Columns): Promise<Table> {
  return await readTable(path, labelColumns, { ...TABLE_LIMITS, ...model })
}

/** Reads each participant's table, keyed by participant name. */
export async function readTables(
  files: ReadonlyMap<string, string>,
  columns: Columns,
): Promise<Map<string, Table>> {
  const tables = new Map<string, Table>()
  for (const [participant, path] of files) tables.set(participant, await readColumns(path, columns))
  return tables
}

export function getHoldout({ evaluation }: FederatedRoundSpec): { fraction: number; kind: HoldoutSplit } {
  const kind = evaluation.split === 'Tail' ? HoldoutSplit.TAIL : HoldoutSplit.RANDOM
  return { fraction: evaluation.holdoutFraction, kind }
}

/** Returns each participant's training samples, excluding the holdout split as a node does. */
export function splitTrainingSamples(
  { spec, compiled }: Campaign,
  tables: ReadonlyMap<string, Table>,
  seed: number,
): Map<string, Samples> {
  const parts = new Map<string, Samples>()
  for (const [participant, table] of tables) {
    const samples = toSamples(table, compiled.manifest)
    parts.set(
      participant,
      splitSamples(samples, { ...getHoldout(spec), seed, spans: table.spans }, table.path).training,
    )
  }
  return parts
}

export async function runBaseline(
  campaign: Campaign,
  baseline: Baseline,
  test: Samples,
  seed: number,
): Promise<BaselineResult> {
  const { initialParameters } = campaign.compiled
  let parameters: Float32Array = new Float32Array(Uint8Array.from(initialParameters).buffer)
  const measured: number[] = []
  for (let round = 1; round <= campaign.spec.rounds; round++) {
    parameters = await runRound(campaign, baseline, { parameters, round, seed })
    const { metrics } = await campaign.trainer.evaluate({ parameters, samples: test })
    measured.push(metrics.accuracy ?? metrics.loss ?? NaN)
  }
  return { name: baseline.name, metrics: measured, parameters }
}

interface Round {
  readonly parameters: Float32Array
  readonly round: number
  readonly seed: number
}

async function runRound(
  campaign: Campaign,
  baseline: Baseline,
  { parameters, round, seed }: Round,
): Promise<Float32Array> {
  const { epochs, optimizer } = campaign.spec.training
  const updates: { participant: string; samples: number; parameters: Float32Array }[] = []
  for (const [participant, samples] of baseline.parts) {
    const request = { parameters, samples, epochs, learningRate: optimizer.learningRate }
    const result = await campaign.trainer.trainEpochs({
      ...request,
      seed: roundSeed(seed, round, participant),
    })
    updates.push({ participant, samples: result.samples, parameters: result.parameters })
  }
  const merged = new Float32Array(parameters.length)
  let filled = 0
  await mergeUpdates({
    strategy: createStrategy({ type: 'FedAvg' }),
    updates: updates.map((update) => ({ ...update, open: inMemory(update.parameters) })),
    // A full parameter vector is a delta from a zero vector.
    base: zeros(parameters.length),
    parameterCount: parameters.length,
    trainableCount: parameters.length,
    context: { round, participants: updates.length, learningRate: optimizer.learningRate },
    write: async ({ buffer, byteOffset, byteLength }) => {
      const values = new Float32Array(buffer, byteOffset, byteLength / Float32Array.BYTES_PER_ELEMENT)
      merged.set(values, filled)
      filled += values.length
      await Promise.resolve()
    },
  })
  return merged
}

/** Exports the trained parameters as a standalone ONNX model. */
export async function exportModel(campaign: Campaign, parameters: Float32Array): Promise<Uint8Array> {
  const { buffer, byteOffset, byteLength } = parameters
  return await publishModel(
    campaign.model,
    campaign.compiled.manifest,
    new Uint8Array(buffer, byteOffset, byteLength),
  )
}
