// Conditions that warn about a campaign's results without stopping it. Each is present only while it applies. Pure.
import { appendCoverage } from '#crds/common/coverage.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { servesPersonalized } from '#crds/federated-round/personalization.ts'
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import {
  getBestMetric,
  getCampaignType,
  listDeclaredMetrics,
  getDeclaredMetrics,
  publishesModel,
} from '#crds/federated-round/spec-access.ts'
import type { Condition } from '#crds/common/kubernetes.ts'
import {
  campaignProblem,
  isWarningType,
  type Problem,
  type Reason,
  type WarningType,
} from '#crds/problems/problems.ts'
import { findMetric, isBetter, MEAN_METRICS } from '#federation/metrics/settings.ts'
import { describeUnreported } from '#federation/metrics/trainer.ts'
import type { RoundState } from '#federation/wire/generated/tributary.ts'
import {
  describeDroppedMetric,
  explainsNoStatistics,
  findNote,
  GROUPS_DIVIDED,
  LOCAL_STATE_LOST,
  NO_BLOCKS,
  NO_RECORD,
  UNEVEN_SPLIT,
} from '#federation/wire/reports/released-messages.ts'
import type { ConditionInput } from '#operator/runtime/conditions.ts'
import { checkMemory } from '../memory.ts'
import { checkReleasedMetric } from '../privacy-warnings.ts'
import { describeDivergence, findBestRound, findLastDoneRound, getParticipantStates } from '../progress.ts'
import type { Observation } from '../types.ts'
import { checkPrivateGroups } from './divided-groups.ts'
import { checkOutdatedPods } from './edits.ts'
import { checkEvaluatedModel } from './evaluated-model.ts'
import { checkHeldOut } from './held-out.ts'
import { checkGroups, checkNoiseLevel } from './privacy.ts'
import { adviseOnLearning } from './remedies.ts'
import { listFlaws } from './statistics.ts'
import { checkTrainer, listUpdateMetrics } from './trainer-results.ts'
import { checkUncounted } from './uncounted-nodes.ts'
import { getMetric } from '../scores.ts'
import { checkImproved } from './comparison.ts'
import { checkScored } from './evaluators.ts'

export const listWarnings = (status: FederatedRoundStatus | undefined): Condition[] =>
  (status?.conditions ?? []).filter(({ type }) => isWarningType(type))

/** For use while the hub's state is missing, so that warnings neither disappear nor repeat their events. */
export function keepWarnings({ campaign }: Observation): ConditionInput[] {
  return listWarnings(campaign.status).map(({ type, status, reason, message, details }) => ({
    type,
    status,
    reason: reason as Reason,
    message,
    ...(details && { details }),
  }))
}

type Warning = Problem | undefined

export function buildWarnings(
  observed: Observation,
  { evaluation, data, statistics }: Pick<FederatedRoundStatus, 'evaluation' | 'data' | 'statistics'>,
  isComplete: boolean,
): ConditionInput[] {
  const warnings: Record<Exclude<WarningType, 'PublishedAnyway'>, Warning> = {
    Improved: checkImproved(observed, isComplete),
    Evaluated:
      checkFinite(observed) ?? checkGuaranteeMetric(observed) ?? checkEvaluated(observed, evaluation),
    BetterThanBaseline:
      isComplete && evaluation && !observed.campaign.isRefit
        ? checkBaseline(observed, evaluation)
        : undefined,
    PersonalizationServed: checkPersonalization(observed) ?? checkEvaluatedModel(observed),
    SplitRepresentative: checkSplit(observed, data),
    NodesCounted: checkUncounted(observed, isComplete),
    EvaluatorsScored: checkScored(observed),
    RoundsComparable: checkHeldOut(observed),
    LocalStateIntact: checkNote(data, LOCAL_STATE_LOST, 'LocalStateLost'),
    TrainerCompatible: checkTrainer(findLastDoneRound(observed)),
    CompiledCleanly: checkCompiler(observed),
    NoiseTolerable: checkNoiseLevel(observed),
    UpdatesHidden: checkGroups(observed),
    FitsMemory: checkLimits(observed, isComplete),
    SpecApplied: checkOutdatedPods(observed),
    StatisticsComplete:
      isComplete && getCampaignType(observed.campaign.spec).collects === 'Statistics'
        ? checkStatistics(statistics)
        : undefined,
  }
  return Object.entries(warnings).flatMap(([type, warning]) =>
    warning ? [{ type, status: 'False' as const, ...warning }] : [],
  )
}

/** A retraining's own problems come first, because its original already shows the others. */
function checkSplit(observed: Observation, data: FederatedRoundStatus['data']): Warning {
  // A new node has no record either, and has not trained on its tail.
  const needsRecord = observed.campaign.spec.evaluation.split !== 'Tail'
  // A node that has left is no longer reported, but its rounds still count.
  const earlier = observed.campaign.status?.conditions?.find(({ reason }) => reason === 'OriginalSplitKept')
  return (
    checkNote(data, NO_BLOCKS, 'OriginalSplitKept') ??
    (needsRecord ? checkNote(data, NO_RECORD, 'OriginalSplitKept') : undefined) ??
    (earlier && { reason: 'OriginalSplitKept', message: earlier.message }) ??
    checkNote(data, GROUPS_DIVIDED, 'GroupsDivided') ??
    checkNote(data, UNEVEN_SPLIT, 'SortedByLabel') ??
    checkPrivateGroups(observed)
  )
}

function checkFinite(observed: Observation): Warning {
  const message = describeDivergence(observed)
  const done = findLastDoneRound(observed)
  if (message === undefined || !done) return undefined
  return { reason: 'ModelNotFinite', message: `${message}: ${explainNoEvaluations(observed, done)}` }
}

function checkGuaranteeMetric({ campaign }: Observation): Warning {
  const message = checkReleasedMetric(campaign.spec)
  return message === undefined ? undefined : { reason: 'MetricMissing', message }
}

function checkEvaluated(observed: Observation, evaluation: EvaluationStatus | undefined): Warning {
  const done = findLastDoneRound(observed)
  if (!done || !getCampaignType(observed.campaign.spec).hasMetrics) return undefined
  if (done.evaluations > 0 && done.noMetrics === undefined) return checkMetrics(observed, done, evaluation)
  if (isScoredInstead(done)) return undefined
  const cause = `no node evaluated round ${done.round}: ${explainNoEvaluations(observed, done)}`
  const dropped = listTrainerMetrics(observed).flatMap(({ name }) => findDropNote(observed, name) ?? [])
  const effects = [...listBlockedSettings(observed, done), ...listBlockedThreshold(observed, undefined)]
  return { reason: 'NoEvaluations', message: [cause, ...dropped, ...effects].join('; ') }
}

/** The participants have answered that they have no samples to evaluate, and the evaluators have some. */
function isScoredInstead({ evaluations, received, scores }: RoundState): boolean {
  return evaluations >= received && Object.keys(scores?.metrics ?? {}).length > 0
}

function explainNoEvaluations(observed: Observation, { noMetrics }: RoundState): string {
  if (noMetrics !== undefined) return noMetrics
  const failing = getParticipantStates(observed).find(({ failureReason }) => failureReason !== '')
  if (failing) return `${failing.node} ${failing.failureReason}: ${failing.failureMessage}`
  return `no evaluation arrived within ${observed.campaign.spec.evaluation.deadlineSeconds} s (evaluation.deadlineSeconds)`
}

function checkMetrics(
  observed: Observation,
  done: RoundState,
  evaluation: EvaluationStatus | undefined,
): Warning {
  const { spec, isRefit } = observed.campaign
  if (isRefit) return undefined
  const elsewhere = [...listUpdateMetrics(done), ...Object.keys(done.scores?.metrics ?? {})]
  const declared = listDeclaredMetrics(spec).filter((name) => !elsewhere.includes(name))
  const missing = listWantedMetrics(spec, declared).filter((name) => getMetric(done, name) === undefined)
  const threshold = listBlockedThreshold(observed, evaluation)
  const causes = getDeclaredMetrics(spec) ? listTrainerCauses(evaluation, declared) : listCauses(evaluation)
  if (missing.length === 0)
    return threshold.length === 0
      ? undefined
      : { reason: 'NoAnomalyThreshold', message: [...threshold, ...causes].join('; ') }
  const summary = `round ${done.round} has no ${missing.join(', ')}`
  const effects = [...listBlockedSettings(observed, done), ...threshold]
  return {
    reason: 'MetricMissing',
    message: [summary, ...listUnreported(observed, missing), ...effects, ...causes].join('; '),
  }
}

function listWantedMetrics(spec: FederatedRoundSpec, declared: readonly string[]): string[] {
  const { evaluation, privacy, evaluators } = spec
  const until = evaluators?.chooseRound ? undefined : spec.until
  if (privacy?.guarantee) return [getBestMetric(spec)]
  return [...new Set([...(evaluation.metrics ?? []), ...(until ? [until.metric] : []), ...declared])]
}

const listTrainerMetrics = ({ campaign }: Observation) => getDeclaredMetrics(campaign.spec) ?? []

/** Finds a node's note on why it did not forward a metric that its trainer reported. */
function findDropNote({ hub }: Observation, name: string): string | undefined {
  const notes = hub.kind === 'known' ? hub.state.data?.notes : undefined
  return findNote(notes, describeDroppedMetric(name))?.message
}

function listUnreported(observed: Observation, missing: readonly string[]): string[] {
  const declared = listTrainerMetrics(observed)
    .filter(({ name, reportAs = name }) => missing.includes(reportAs))
    .map(({ name }) => name)
  const dropped = declared.flatMap((name) => findDropNote(observed, name) ?? [])
  const names = declared.filter((name) => findDropNote(observed, name) === undefined)
  if (names.length === 0) return dropped
  return [
    ...dropped,
    `no trainer's evaluation has ${names.join(', ')}: compare trainer.container.metrics with the dropped names in a trainer's log`,
    ...(observed.campaign.spec.privacy ? ['privacy withholds the metrics that come with an update'] : []),
  ]
}

const WITHHELD: Partial<Record<string, string>> = {
  TooFewSamples: 'fewer evaluated samples than survey.minSamples',
  NotSent: "the trainer's result has none",
}

/** Leaves out what the message already says. */
function listTrainerCauses(evaluation: EvaluationStatus | undefined, declared: readonly string[]): string[] {
  const repeated = new Set(declared.map(describeUnreported))
  const notes = (evaluation?.notes ?? []).filter((note) => !repeated.has(note))
  return notes.some(explainsNoStatistics) ? notes : listCauses({ ...evaluation, notes })
}

function listCauses(evaluation: Pick<EvaluationStatus, 'withheld' | 'notes'> | undefined): string[] {
  const { withheld = {}, notes = [] } = evaluation ?? {}
  const describe = ([reason, count]: [string, number]): string =>
    `${count} ${count === 1 ? 'node' : 'nodes'} sent no statistics (${WITHHELD[reason] ?? reason})`
  return [...Object.entries(withheld).map(describe), ...notes]
}

/** Describes the settings that need a metric that the round lacks. */
function listBlockedSettings(observed: Observation, done: RoundState): string[] {
  const { spec } = observed.campaign
  const metric = getBestMetric(spec)
  if (spec.evaluators?.chooseRound || getMetric(done, metric) !== undefined) return []
  const lacksBest = spec.publish === 'BestRound' && !findBestRound(observed)
  return [
    ...(spec.until ? [`until cannot check ${metric}`] : []),
    ...(lacksBest ? ['publish BestRound has no round to choose and falls back to the last'] : []),
  ]
}

function listBlockedThreshold(
  { campaign, model }: Observation,
  evaluation: EvaluationStatus | undefined,
): string[] {
  const isWanted = model?.anomalyQuantile !== undefined && publishesModel(campaign.spec)
  return isWanted && evaluation?.anomalyThreshold === undefined
    ? ['without an anomaly threshold, a version serves scores but cannot classify']
    : []
}

/** A mean cannot be compared with the baseline if over a tenth of its nodes sent no statistics. */
function isComparable(name: string, { withheld = {}, nodes }: EvaluationStatus): boolean {
  const lacking = Object.values(withheld).reduce((total, count) => total + count, 0)
  return 9 * lacking <= nodes || !MEAN_METRICS.some((mean) => mean === name)
}

function checkBaseline(observed: Observation, evaluation: EvaluationStatus): Warning {
  const { campaign } = observed
  const { round, metrics, baseline } = evaluation
  if (!baseline) return undefined
  const pairs = Object.entries(baseline.metrics).flatMap(([name, trivial]) => {
    const value = metrics[name]
    return value !== undefined && findMetric(name) ? [{ name, value, trivial }] : []
  })
  const isNoBetter = ({ name, value, trivial }: (typeof pairs)[number]) => !isBetter(name, value, trivial)
  const target = pairs.filter(
    ({ name }) => name === campaign.spec.until?.metric && isComparable(name, evaluation),
  )
  // The means also cover nodes that the baseline does not. Ranking metrics hide a model that predicts only one class.
  const means = pairs.filter(({ name }) => MEAN_METRICS.some((mean) => mean === name))
  const pooled = pairs.filter(
    (pair) => !means.includes(pair) && !['auc', 'averagePrecision'].includes(pair.name),
  )
  const failed = [pooled.length > 0 ? pooled : means, target].find(
    (set) => set.length > 0 && set.every(isNoBetter),
  )
  if (!failed) return undefined
  const values = failed.map(({ name, value, trivial }) => `${name} ${value} against ${trivial}`).join(', ')
  const subject = getCampaignType(campaign.spec).hasUpdates ? `the model of round ${round}` : 'the model'
  return campaignProblem(
    'NoBetterThanBaseline',
    subject,
    baseline.type,
    appendCoverage(values, evaluation.coverage),
    adviseOnLearning(observed, metrics['loss']),
  )
}

function checkPersonalization({ campaign: { spec } }: Observation): Warning {
  if (!spec.personalization || servesPersonalized(spec) || spec.publish === 'Never') return undefined
  return campaignProblem('GlobalModelServed', spec.personalization.type === 'LocalParameters')
}

function checkNote(data: FederatedRoundStatus['data'], start: string, reason: Reason): Warning {
  const note = findNote(data?.notes, start)
  if (!note) return undefined
  const nodes = note.count === 1 ? `node ${note.node}` : `${note.count} nodes, such as ${note.node}`
  return { reason, message: `${nodes}: ${note.message}` }
}

function checkStatistics(statistics: FederatedRoundStatus['statistics']): Warning {
  const flaws = statistics ? listFlaws(statistics) : ['the hub sent no result that this release can read']
  return flaws.length === 0 ? undefined : { reason: 'StatisticsOmitted', message: flaws.join('; ') }
}

/** The pods of a complete campaign evidently had enough memory. */
function checkLimits({ campaign, hub, model, agentLimitBytes }: Observation, isComplete: boolean): Warning {
  const podBytes = hub.kind === 'known' && !isComplete ? hub.state.podBytes : undefined
  return checkMemory(campaign.spec, { podBytes, servedBytes: model?.servedBytes, agentLimitBytes })
}

function checkCompiler({ hub }: Observation): Warning {
  const warnings = hub.kind === 'known' ? (hub.state.warnings?.messages ?? []) : []
  return warnings.length === 0 ? undefined : { reason: 'CompilerWarning', message: warnings.join('; ') }
}
