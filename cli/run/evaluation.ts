// Reads the folder's test set and scores each agent's predictions. No device trains on the test set.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Table } from '#datasets/read.ts'
import { toDataReport } from '#datasets/dataset.ts'
import { describeData } from '#federation/wire/reports/data-report.ts'
import { getTestFileName } from '#local/device-data.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { dropPandasIndex } from '#datasets/table/pandas-index.ts'
import { resolveDataset } from '#local/folder/dataset.ts'
import { readColumns } from '#simulation/fleet/tables.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { argmax, predict, fetchServedModelInfo } from './inference.ts'

/** Limits on the test rows: the total sent to each agent, and the number in one request. */
const MAX_TEST_ROWS = 5000
const ROWS_PER_REQUEST = 200

interface TestSet extends Table {
  /** Warnings about skipped rows and guessed formats. */
  readonly report: readonly string[]
}

/** Returns undefined if the folder has no test file. */
export async function readTestSet(
  path: string,
  folder: CampaignFolder,
  round: Manifest<FederatedRoundSpec>,
): Promise<TestSet | undefined> {
  const dataset = resolveDataset(folder, round)
  const file = join(path, getTestFileName(dataset))
  if (!existsSync(file)) return undefined
  const table = await readColumns(file, dataset)
  const rows = Math.min(MAX_TEST_ROWS, table.rows)
  return {
    ...table,
    report: describeData(toDataReport(table)),
    rows,
    features: table.features.subarray(0, rows * table.featureColumns.length),
    labels: table.labels.subarray(0, rows * table.labelColumns.length),
  }
}

export interface AgentEvaluation {
  readonly version: number
  readonly text: string
}

/** Scores the agent on `test`. Without a test set, only queries the served version. */
export async function evaluateAgent(
  agent: string,
  { metadata, spec }: Manifest<FederatedRoundSpec>,
  test: Table | undefined,
): Promise<AgentEvaluation> {
  const model = qualifiedName({ ...metadata, name: spec.modelRef.name })
  const served = await fetchServedModelInfo(agent, model)
  if (!test) return { version: served.version, text: 'ready' }
  if (!served.takesRows)
    return {
      version: served.version,
      text: 'ready; not evaluated because the model has several inputs or a fixed batch size',
    }
  const { features, featureColumns, labels, rows: count } = dropPandasIndex(test, served.inputSize)
  const width = featureColumns.length
  const predictions: number[][] = []
  let version = 0
  for (let first = 0; first < count; first += ROWS_PER_REQUEST) {
    const rows = Array.from({ length: Math.min(ROWS_PER_REQUEST, count - first) }, (_, row) => [
      ...features.subarray((first + row) * width, (first + row + 1) * width),
    ])
    const prediction = await predict(agent, model, rows)
    version = Number(prediction.modelVersion)
    predictions.push(...prediction.rows)
  }
  return { version, text: formatScore(predictions, labels, spec) }
}

function formatScore(
  predictions: readonly (readonly number[])[],
  labels: Float32Array,
  { training }: FederatedRoundSpec,
): string {
  const count = predictions.length
  if (training.loss.type === 'SoftmaxCrossEntropy' && labels.length === count) {
    const correct = predictions.filter((row, index) => argmax(row) === labels[index]).length
    return `accuracy ${formatPercent(correct / count)}`
  }
  const flat = predictions.flat()
  if (flat.length !== labels.length) return 'ready; not scored because the outputs do not match the labels'
  if (training.loss.type === 'BinaryCrossEntropy') {
    // The threshold is 0.5 for probabilities, and 0 if the outputs look like logits.
    const threshold = flat.some((value) => value < 0 || value > 1) ? 0 : 0.5
    const correct = flat.filter((value, index) => Number(value > threshold) === labels[index]).length
    return `accuracy ${formatPercent(correct / flat.length)}`
  }
  const distance = flat.reduce((sum, value, index) => sum + Math.abs(value - (labels[index] ?? 0)), 0)
  return `mean absolute error ${(distance / flat.length).toPrecision(3)}`
}

export const formatPercent = (value: number): string => `${(100 * value).toFixed(1)} %`
