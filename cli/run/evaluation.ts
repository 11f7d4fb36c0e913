// Scores an agent's predictions on the folder's test set.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import { selectLabeled } from '#data-readers/sample-set.ts'
import { MEAN_METRICS, type EvaluationSettings } from '#federation/metrics/settings.ts'
import { getErrorMessage } from '#util/errors.ts'
import { toEvaluationStatus } from '#operator/federated-round/status/evaluation.ts'
import { rateAnomalyScores } from '#simulation/anomalies.ts'
import type { TestSamples } from '#simulation/test-samples.ts'
import type { OutputKind } from '#training/data/output-kind.ts'
import type { TrainingManifest } from '#training/manifest.ts'
import type { Labels, SampleSource } from '#training/runtime/sample-source.ts'
import { newBatch, sequentialIndices } from '#training/runtime/samples.ts'
import { formatAnomalyRates, formatScores } from '../output/scores.ts'
import {
  countInputs,
  createFilePredictor,
  fetchClassWeights,
  predictOutput,
  type ServedPrediction,
} from './inference.ts'
import { OutputScorer } from './score.ts'

/** Limits on one request. */
const MAX_ROWS = 200
const MAX_VALUES = 200_000

export interface AgentTest {
  /** The model's name on the agents. */
  readonly model: string
  readonly spec: FederatedRoundSpec
  readonly manifest: TrainingManifest
  /** The samples, or why they do not fit the model. */
  readonly samples: TestSamples | string
  /** Describes the test set, such as `297 test files`. */
  readonly title: string
  readonly anomalyThreshold: number | undefined
  readonly classNames: readonly string[] | undefined
  readonly holds?: OutputKind | undefined
}

export interface AgentScore {
  readonly text: string
  readonly evaluation?: EvaluationStatus
  /** Why the agent was not scored. */
  readonly problem?: string
}

/** Never rejects: the campaign has completed, so a test set that cannot be scored only changes the text. */
export async function scoreAgent(agent: string, test: AgentTest): Promise<AgentScore> {
  const { spec, manifest, samples, classNames } = test
  try {
    if (typeof samples === 'string') throw new Error(samples)
    const { source, anomalies } = samples
    const anomalyScores: number[] = []
    const settings = { ...toSettings(spec), classWeights: await fetchClassWeights(agent, test.model) }
    let scorer: OutputScorer | undefined
    for await (const [indices, { scores, shape, rows }] of predictAll(agent, test, samples)) {
      if (scores) {
        anomalyScores.push(...scores)
        continue
      }
      const batch = selectLabeled(source, indices)
      const output = { holds: test.holds, shape, values: Float64Array.from(rows.flat(), toNumber) }
      scorer ??= new OutputScorer(manifest, settings, source.lastKnown !== undefined)
      scorer.add(output, { ...batch, y: await readLabels(batch, manifest) })
    }
    if (!scorer) return { text: formatAnomalyScores(anomalyScores, test.anomalyThreshold, anomalies) }
    const summary = scorer.finish()
    const evaluation = toEvaluationStatus({ ...summary, round: 0, evaluations: 1 }, classNames)
    return { text: formatScores(summary.metrics), evaluation }
  } catch (error) {
    const problem = getErrorMessage(error)
    return { text: `ready; not scored: ${problem}`, problem }
  }
}

/** Nodes always report the mean metrics, so they are added here too. */
function toSettings({ evaluation, until }: FederatedRoundSpec): EvaluationSettings {
  return {
    metrics: evaluation.metrics,
    also: [...MEAN_METRICS, ...(until ? [until.metric] : [])],
    minimumSamples: 0,
  }
}

/** JSON has no NaN, so an agent sends null or a string. */
const toNumber = (value: unknown): number => (typeof value === 'number' ? value : NaN)

async function readLabels(source: SampleSource, manifest: TrainingManifest): Promise<Labels> {
  if (source.labels) return source.labels
  const { y: row } = newBatch(manifest, 1)
  const labels = new (row instanceof Int32Array ? Int32Array : Float32Array)(source.count * row.length)
  await source.content?.fillLabels?.(sequentialIndices(source.count), labels)
  return labels
}

type Predictions = AsyncGenerator<[samples: Uint32Array, ServedPrediction]>

async function* predictAll(agent: string, test: AgentTest, { source, readFile }: TestSamples): Predictions {
  // A file alone lacks the columns of the model's other inputs.
  if (!readFile || (await countInputs(agent, test.model)) > 1) {
    yield* predictRows(agent, test, source)
    return
  }
  const predict = await createFilePredictor(agent, test.model, test.spec.training?.output)
  for (let sample = 0; sample < source.count; sample++)
    yield [Uint32Array.of(sample), await predict(await readFile(sample))]
}

async function* predictRows(
  agent: string,
  { model, spec, manifest }: AgentTest,
  source: SampleSource,
): Predictions {
  const { count } = source
  const width = newBatch(manifest, 1).x.length
  const size = Math.max(1, Math.min(MAX_ROWS, Math.floor(MAX_VALUES / width)))
  const batch = newBatch(manifest, size)
  for (let first = 0; first < count; first += size) {
    const indices = Uint32Array.from({ length: Math.min(size, count - first) }, (_, row) => first + row)
    await source.fill(indices, batch)
    const rows = Array.from(indices, (_, row) => [...batch.x.subarray(row * width, (row + 1) * width)])
    yield [indices, await predictOutput(agent, model, rows, spec.training?.output)]
  }
}

/** An anomaly score is the mean squared error of one sample. */
function formatAnomalyScores(
  scores: readonly number[],
  threshold: number | undefined,
  anomalies: Float32Array | undefined,
): string {
  const meanSquaredError = scores.reduce((sum, score) => sum + score, 0) / scores.length
  const rates = rateAnomalyScores(scores, threshold, anomalies)
  return [formatScores({ meanSquaredError }), ...formatAnomalyRates(rates)].join(', ')
}
