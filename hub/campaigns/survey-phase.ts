// Decides when the survey starts and ends. In the survey, nodes report data statistics before training.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Statistics } from '#federation/survey/aggregator.ts'
import { computeClassWeights } from '#training/compiler/class-weights.ts'
import { listSurveyedColumns, needsLabelSurvey } from '#training/data/learned-scales.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import type { CampaignFailureRecord, DataChecks } from '#federation/coordinator/store/records.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { pickSumLength } from '#federation/coordinator/campaign/codec.ts'
import { getOfflineMs } from '#federation/coordinator/campaign/offline-nodes.ts'
import { Survey } from '#federation/coordinator/campaign/survey.ts'
import type { WallClock } from '#util/clock.ts'
import type { QuantizationPlan } from '#federation/wire/generated/tributary.ts'

export interface BaseVersion extends BlobReference {
  readonly version: number
  /** Equals `data`. Set only while the column scales still have to be computed by a survey. */
  readonly unlearnt?: string | undefined
  /** The EdgeModel's data description. */
  readonly data?: string | undefined
  readonly checks?: DataChecks | undefined
  /** The EdgeModel's settings. Set only if the version descends from a quantized source. */
  readonly quantization?: QuantizationPlan | undefined
}

/** Whether the campaign must still wait for survey responses. Starts the survey if necessary. */
export function awaitsSurvey(
  campaign: Campaign,
  { unlearnt, digest, size }: BaseVersion,
  clock: WallClock,
): boolean {
  const { plan, current } = campaign
  const needsScales = unlearnt !== undefined || getPlanType(plan).replacesModel
  if (!plan.training.survey || (!needsScales && !getWeightScheme(campaign))) return false
  // If the scales are already set, do not request their statistics.
  const known = !needsScales && { columns: 0, labels: undefined }
  const survey =
    campaign.survey ??
    campaign.startSurvey(new Survey({ ...plan.training.survey, ...known }, { digest, size }))
  if (!current?.isCollecting() || current.attempt.pausedMs !== undefined) return true
  const deadlineMs = campaign.getDeadline(current)
  const getUntilMs = (node: string): number => Math.min(deadlineMs, getOfflineMs(campaign, current, node))
  return !survey.isOver(current, getUntilMs, clock.now())
}

function getWeightScheme({ plan }: Pick<Campaign, 'plan'>): 'Balanced' | 'SquareRoot' | undefined {
  const { classWeights } = parseTraining(plan.training)
  return typeof classWeights === 'string' ? classWeights : undefined
}

export function resolveConfiguration(
  { plan }: Pick<Campaign, 'plan'>,
  survey: Statistics | undefined,
): string {
  const { training } = plan.training
  const configuration = parseTraining(plan.training)
  const { classWeights: scheme } = configuration
  if (typeof scheme !== 'string' || !survey) return training
  return JSON.stringify({ ...configuration, classWeights: computeClassWeights(scheme, survey.classes) })
}

export function validateSurvey(
  campaign: Pick<Campaign, 'plan'>,
  statistics: Statistics,
  { unlearnt = '' }: Pick<BaseVersion, 'unlearnt'>,
): CampaignFailureRecord | undefined {
  const scheme = getWeightScheme(campaign)
  if (scheme && statistics.classes.length === 0) {
    const message = `training.classWeights: ${scheme} needs the classes that the EdgeModel's spec.outputs declare`
    return { reason: 'ClassesUndeclared', message }
  }
  const { replacesModel } = getPlanType(campaign.plan)
  const lack = findLack(statistics, unlearnt, replacesModel)
  if (!lack) return undefined
  const minimum = campaign.plan.training.survey?.minimumSamples ?? 0
  const alternative = replacesModel ? '' : `, or declare fixed scales in the EdgeModel's spec.${lack.field}`
  const message =
    `no node has ${minimum} ${lack.what}, the minimum for reporting mean and standard deviation: lower the ` +
    `FederatedRound's spec.survey.minSamples${alternative}; ` +
    'samples that repeat a held reading count once, and a site may count people'
  return { reason: 'TooFewSamples', message }
}

/** Returns what no node has enough of, and the EdgeModel's field that needs it. */
function findLack(
  { samples, columns, labels }: Statistics,
  unlearnt: string,
  replacesModel: boolean,
): { readonly what: string; readonly field: 'inputs' | 'outputs' } | undefined {
  // Trees can do without a column's scale, but not without that of a number that they predict.
  const surveyed = replacesModel ? [] : listSurveyedColumns(unlearnt)
  const hasLabels = replacesModel ? labels !== undefined : needsLabelSurvey(unlearnt)
  if (samples === 0)
    return { what: 'samples', field: hasLabels && surveyed.length === 0 ? 'outputs' : 'inputs' }
  const empty = surveyed.find(({ place }) => columns[place]?.count === 0)
  if (empty) return { what: `values of column ${JSON.stringify(empty.name)}`, field: 'inputs' }
  return hasLabels && !labels?.columns[0]?.count ? { what: 'labeled samples', field: 'outputs' } : undefined
}

/** Switches the first round from surveying to collecting and restarts its deadline. Idempotent. */
export async function beginTraining(campaign: Campaign, clock: WallClock): Promise<void> {
  if (!campaign.current?.attempt.surveys) return
  await campaign.locked(async () => {
    const { start, current } = campaign
    if (!start || !current?.attempt.surveys) return
    const { surveys: _over, ...attempt } = current.attempt
    const openedMs = clock.now()
    const deadlineMs = openedMs + attempt.deadlineMs - attempt.openedMs
    await current.saveAttempt({
      ...attempt,
      base: start.parameters,
      ...pickSumLength(start),
      openedMs,
      deadlineMs,
    })
  })
  campaign.changed()
}
