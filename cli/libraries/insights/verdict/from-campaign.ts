// The form of a verdict that needs only a campaign's status or record: the baseline, the starting version and the result.
import { COPY_OF_LABEL } from '#crds/common/names.ts'
import { getMetricDirection } from '#crds/federated-round/metric-direction.ts'
import { getCampaignType, getTrees } from '#crds/federated-round/spec-access.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import { sum } from '#util/sum.ts'
import type { CampaignSource } from '../campaign-source.ts'
import { getMetric } from '../curve.ts'
import { findScores } from '../evaluators.ts'
import { findRefitObstacle } from '../refit.ts'
import { findAlarms } from './alarms.ts'
import type { NotCompared, ShownVerdict, FederationVerdict } from './verdict.ts'
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'

type Spec = Partial<FederatedRoundSpec>
type Result = Pick<
  EvaluationStatus,
  'metrics' | 'metricError' | 'coverage' | 'baseline' | 'withheld' | 'confusion'
> & {
  samples?: number
}

/** A loss comes late, because it has no baseline and no unit that a user knows. */
const USUAL_METRICS = ['accuracy', 'rootMeanSquaredError', 'meanSquaredError', 'loss']

/** Of the available metrics, the first that the campaign names. A container trainer's may be any of them. */
export function chooseMetric({ until, evaluation }: Spec, available: readonly string[]): string | undefined {
  const named = [until?.metric, ...(evaluation?.metrics ?? [])].filter((name) => name !== 'loss')
  return [...named, ...USUAL_METRICS, ...available].find(
    (name) => name !== undefined && available.includes(name),
  )
}

/** Returns undefined until a round has been evaluated, and for a Statistics task. */
export function summarizeCampaign(
  source: CampaignSource,
  notCompared: NotCompared = 'Cluster',
): FederationVerdict | undefined {
  const spec = getSpec(source)
  const verdict = summarizeHeldOut(source, spec, notCompared) ?? summarizeScores(source, spec, notCompared)
  return verdict && { ...verdict, ...summarizeContext(source) }
}

const getSpec = ({ campaign, record }: CampaignSource): Spec =>
  campaign?.spec ?? record?.spec.campaign.spec ?? {}

/** Returns the fields that every verdict of the campaign has, whether scored on held-out samples or a test set. */
export function summarizeContext(
  source: CampaignSource,
): Pick<FederationVerdict, 'evaluators' | 'alarms' | 'heldOut'> {
  const alarms = findAlarms(findResult(source)?.confusion)
  const heldOut = summarizeSplit(source)
  return { ...summarizeEvaluators(source), ...(alarms && { alarms }), ...(heldOut && { heldOut }) }
}

/**
 * Describes the held-out samples, so that the verdict can say which data the model never trained on. Returns undefined
 * for an automatic retraining, which trains on the newest samples too. Also returns undefined for a deleted campaign,
 * because it may have been a retraining.
 */
function summarizeSplit({ campaign }: CampaignSource): FederationVerdict['heldOut'] {
  if (campaign?.status?.phase !== 'Completed') return undefined
  const { spec, status, metadata } = campaign
  const { publishes, usesReaders } = getCampaignType(spec)
  if (!publishes || !usesReaders || metadata.labels?.[COPY_OF_LABEL]) return undefined
  return {
    share: spec.evaluation.holdoutFraction,
    isNewest: getEffectiveSpec(campaign).evaluation.split === 'Tail',
    canRefit: findRefitObstacle(spec, status.evaluation?.anomalyThreshold !== undefined) === undefined,
  }
}

/** Returns what the campaign's evaluators decided, or an empty object if it has no evaluators. */
export function summarizeEvaluators(source: CampaignSource): Pick<FederationVerdict, 'evaluators'> {
  const { evaluators } = getSpec(source)
  if (!evaluators) return {}
  const { choseRound, partial: isPartial } = { ...findScores(source) }
  return {
    evaluators: { choseRound, gate: evaluators.mustImprove ? findGate(source) : undefined, isPartial },
  }
}

function findGate(source: CampaignSource): NonNullable<FederationVerdict['evaluators']>['gate'] {
  const { campaign, record } = source
  if ((campaign?.status?.phase ?? record?.spec.outcome) !== 'Completed') return undefined
  const { improved } = { ...findScores(source) }
  if (improved === undefined) return 'NotCompared'
  return improved ? 'Approved' : 'NotImproved'
}

/** For a campaign that only its evaluators evaluate. They score the global model, and no noise is added. */
function summarizeScores(
  source: CampaignSource,
  spec: Spec,
  notCompared: NotCompared,
): FederationVerdict | undefined {
  const scores = findScores(source)
  const metric = chooseMetric(spec, Object.keys(scores?.metrics ?? {}))
  if (!scores || metric === undefined) return undefined
  const start = getMetric({ metrics: scores.base ?? {} }, metric)
  return {
    formatVersion: 1,
    isStorable: true,
    metric,
    better: getMetricDirection(spec, metric),
    scoredOn: 'Evaluators',
    notCompared: describeTask(spec, notCompared).notCompared,
    overall: { samples: scores.samples, start, federated: getMetric(scores, metric) },
    nodes: [],
  }
}

function summarizeHeldOut(
  source: CampaignSource,
  spec: Spec,
  notCompared: NotCompared,
): FederationVerdict | undefined {
  const result = findResult(source)
  const metric = chooseMetric(spec, Object.keys(result?.metrics ?? {}))
  if (!result || metric === undefined) return undefined
  const read = (from: Pick<Result, 'metrics'> | undefined) => from && getMetric(from, metric)
  const baseline = read(result.baseline)
  return {
    formatVersion: 1,
    isStorable: true,
    metric,
    better: getMetricDirection(spec, metric),
    ...describeTask(spec, notCompared),
    baselineType: baseline === undefined ? undefined : result.baseline?.type,
    metricError: result.metricError,
    ...(spec.privacy?.guarantee?.rows?.groupBy && { isPerGroup: true }),
    coverage: result.coverage,
    withheldNodes:
      baseline === undefined ? undefined : sum(Object.values(result.withheld ?? {})) || undefined,
    overall: {
      samples: result.samples === 0 ? undefined : result.samples,
      baseline,
      // Trees start from a constant, which a reader would take for the previous version.
      start: getTrees(spec) ? undefined : read(findStart(source)),
      federated: read(result),
    },
    nodes: [],
  }
}

/** Replaces scores that `privacy` protects with those that the campaign has released. */
export function toStorable(verdict: ShownVerdict, source: CampaignSource): FederationVerdict | undefined {
  if (verdict.isStorable) return { ...verdict, isStorable: true }
  if (verdict.scoredOn !== 'TestSet') return summarizeCampaign(source, 'Private')
  const { seeds } = verdict
  return { ...dropOwnScores(verdict), ...(seeds && { seeds: dropOwnScores(seeds) }), isStorable: true }
}

function dropOwnScores<Table extends Pick<FederationVerdict, 'own' | 'nodes'>>(table: Table): Table {
  return { ...table, own: undefined, nodes: table.nodes.map(({ own: _own, ...onTestSet }) => onTestSet) }
}

function describeTask(
  spec: Spec,
  notCompared: NotCompared,
): Pick<FederationVerdict, 'scoredOn' | 'notCompared' | 'isPersonal'> {
  const { notCompared: ofType } = getCampaignType(spec)
  if (ofType) return { scoredOn: 'Nodes', notCompared: ofType }
  return { scoredOn: 'HeldOut', notCompared, ...(spec.personalization && { isPersonal: true }) }
}

function findResult({ campaign, record }: CampaignSource): Result | undefined {
  if (campaign?.status?.evaluation) return campaign.status.evaluation
  const { rounds = [], evaluators, publishedRound = evaluators?.round, baseline, best } = record?.spec ?? {}
  const evaluated = rounds.filter(({ metrics }) => Object.keys(metrics).length > 0)
  const result = evaluated.find(({ round }) => round === publishedRound) ?? evaluated.at(-1)
  return (
    result && {
      metrics: result.metrics,
      metricError: result.metricError,
      coverage: result.coverage,
      baseline,
      confusion: best?.round === result.round ? best.confusion : undefined,
    }
  )
}

/** Once the held-out samples have changed, the first evaluation is not on the same samples as the result. */
function findStart({ campaign, record }: CampaignSource): Pick<Result, 'metrics'> | undefined {
  const { initial, heldOutChangedIn } = campaign?.status ?? record?.spec ?? {}
  return heldOutChangedIn === undefined ? initial : undefined
}
