// Evaluates a simulated campaign's merged parameters on the test set, and builds the model that the hub would publish.
import { readFile } from 'node:fs/promises'
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { storesClassWeights } from '#federation/coordinator/campaign/training-settings.ts'
import type { FormSettings, ModelCompiler } from '#federation/coordinator/compiler.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import { summarizeEvaluations } from '#federation/metrics/summarize.ts'
import type { EvaluationSummary } from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { resolveConfiguration } from '#hub/campaigns/survey-phase.ts'
import { toPublishParts } from '#hub/models/version-publisher.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { describeClassWeights } from '#training/data/stored-weights.ts'
import { readManifest } from '#training/manifest.ts'
import { tryCall } from '#util/attempt.ts'
import { computeAnomalyScores, rateAnomalyScores, type AnomalyRates } from '../anomalies.ts'
import type { SharedData } from '../fleet/tables.ts'
import type { TestPart } from '../test-draw.ts'
import { openTestSamples } from '../test-samples.ts'
import { getModelFiles } from './device-jobs.ts'
import type { SimulatedHub } from './hub.ts'
import type { TrainerPool } from './trainer-pool.ts'

type TestResult = Pick<EvaluationSummary, 'metrics' | 'details'>

/** `parameters` is a digest, or empty for a task that merges nothing. */
interface MergedRound {
  readonly round: number
  readonly parameters: string
}

export type TestEvaluator = (merged: MergedRound, part: TestPart) => Promise<TestResult | undefined>

/** Evaluates like `evaluateOnTestSet`. With `onMismatch`, a test set that does not fit is reported once and then skipped. */
export function createTestEvaluator(
  hub: SimulatedHub,
  pool: TrainerPool,
  onMismatch: ((message: string) => void) | undefined,
): TestEvaluator {
  let isSkipped = false
  let isChecked = !pool.hasTestDraw
  return async (merged, part) => {
    try {
      // A sample outside the draw may not fit the model. That must fail the first round, not the last.
      if (!isChecked && !isSkipped) await evaluateOnTestSet(hub, pool, merged, 'All')
      isChecked = true
      return isSkipped ? undefined : await evaluateOnTestSet(hub, pool, merged, part)
    } catch (error) {
      if (!onMismatch || !(error instanceof InvalidFolderError)) throw error
      isSkipped = true
      onMismatch(error.message)
      return undefined
    }
  }
}

/**
 * Returns undefined without a test set, and no metrics if the model has diverged. Throws InvalidFolderError if the test
 * set does not fit the model.
 */
async function evaluateOnTestSet(
  hub: SimulatedHub,
  pool: TrainerPool,
  { round, parameters }: MergedRound,
  part: TestPart,
): Promise<TestResult | undefined> {
  const campaign = hub.campaign()
  if (!campaign?.start) return undefined
  const type = getPlanType(campaign.plan)
  // The test set is the user's own data, so it needs no minimumSamples for privacy. It must not influence the model, so
  // it sets no anomaly threshold and no class weights.
  const evaluation = {
    ...readEvaluationSettings(campaign.plan.training.local.evaluation),
    minimumSamples: 0,
    anomalyQuantile: undefined,
    storesClassWeights: false,
    correctsScores: !type.publishes,
    classWeights: await findStoredWeights(hub, campaign, round),
  }
  const graphs = getModelFiles(type, toCompiledGraphs(campaign.start.graphs), hub.blobs)
  try {
    const result = await pool.evaluateOnTestSet(
      {
        type: type.name,
        graphs,
        parameters: hub.blobs.path(parameters || campaign.start.parameters.digest),
        evaluation,
      },
      part,
    )
    return result && summarizeEvaluations([{ ...result, participant: 'test' }], evaluation)
  } catch (error) {
    if (!(error instanceof TrainingFailure)) throw error
    if (error.reason === 'TrainingDiverged') return { metrics: {} }
    throw new InvalidFolderError([`the test set does not fit the model: ${error.message}`])
  }
}

/** The class weights with which the round would be published, if they can change a metric. */
async function findStoredWeights(
  hub: SimulatedHub,
  campaign: Campaign,
  round: number,
): Promise<number[] | undefined> {
  const { plan, start } = campaign
  if (!storesClassWeights(plan) || (start?.survey?.classes.length ?? 0) <= 2) return undefined
  // A round that has diverged cannot be published.
  const publication = tryCall(() => hub.describeRound(round))
  if (!publication) return undefined
  const { classWeights } = parseTraining({ training: resolveConfiguration(campaign, start?.survey) })
  return describeClassWeights(descriptionIn(await readFile(hub.blobs.path(publication.modelDigest))), {
    trained: Array.isArray(classWeights) ? classWeights : undefined,
    measured: publication.classWeights,
    continues: !getPlanType(plan).replacesModel,
  }).classWeights
}

export async function buildModel(
  hub: SimulatedHub,
  { round, plan }: { round: number } & Pick<FormSettings, 'plan'>,
  compiler: ModelCompiler,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const parts = toPublishParts(hub.blobs, hub.describeRound(round))
  const built = await compiler.publish({ ...parts, form: { plan } }, signal)
  return 'path' in built ? await readFile(built.path) : built
}

/** Rates the anomaly scores of a model from `buildModel` against its own threshold. */
export async function rateModel(
  hub: SimulatedHub,
  model: Uint8Array,
  table: SharedData,
  anomalies: Float32Array | undefined,
): Promise<AnomalyRates> {
  const path = hub.blobs.path(hub.campaign()?.start?.graphs.manifest.digest ?? '')
  const manifest = readManifest(JSON.parse(await readFile(path, 'utf8')))
  const test = await openTestSamples(table, manifest, anomalies)
  const scores = await computeAnomalyScores(model, manifest, test.source)
  return rateAnomalyScores(scores, descriptionIn(model)?.anomaly?.threshold, test.anomalies)
}
