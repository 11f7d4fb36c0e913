// Builds status.evaluators, and warns about scores that are missing. Pure.
import type { EvaluatorsStatus } from '#crds/federated-round/evaluators.ts'
import { MAX_NOTES } from '#crds/federated-round/results.ts'
import { getBestMetric } from '#crds/federated-round/spec-access.ts'
import { classifyTrainer, classifyTrainingPod } from '#crds/problems/nodes/classify.ts'
import type { Problem } from '#crds/problems/problems.ts'
import { toStatusMetrics } from '#crds/round-summary/rounding.ts'
import { toEvaluatorScores } from '#crds/round-summary/summary.ts'
import type { EvaluationSummary, EvaluatorIssue, RoundState } from '#federation/wire/generated/tributary.ts'
import { formatList, truncate } from '#util/text/shorten.ts'
import { getBlockerFinder } from '../participants/availability.ts'
import { findNode, listVacantProfiles } from '../participants/pool.ts'
import { findProfileError } from '../participants/profile-errors.ts'
import { checkConsent } from '../participants/sites.ts'
import { findCompletion, findLastDoneRound, findResultRound } from '../progress.ts'
import { compareWithBase, explainNoScore, getMetric, getScore } from '../scores.ts'
import type { Observation } from '../types.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'

const MAX_NAMED_ISSUES = 3

export function buildEvaluatorsStatus(observed: Observation): { evaluators?: EvaluatorsStatus } {
  const { spec } = observed.campaign
  const shown = findShownRound(observed)
  if (!shown?.scores) return {}
  const { round, scores } = shown
  const { metrics, base, skipped, notes } = scores
  const metricName = getBestMetric(spec)
  const compared = compareWithBase(spec, scores)
  const chooses = spec.evaluators?.chooseRound && (spec.until !== undefined || spec.publish === 'BestRound')
  return {
    evaluators: {
      round,
      ...toEvaluatorScores(scores),
      metrics: toStatusMetrics(metrics),
      metricName,
      ...(Object.keys(base).length > 0 && { base: toStatusMetrics(base) }),
      ...(compared && { improved: compared.isBetter }),
      ...(chooses && getScore(scores, metricName) !== undefined && { choseRound: true }),
      ...(Object.keys(skipped).length > 0 && { skipped }),
      ...(notes.length > 0 && { notes: notes.slice(0, MAX_NOTES).map((note) => truncate(note, 512)) }),
    },
  }
}

export function findShownRound(observed: Observation): EvaluationSummary | undefined {
  const done = findLastDoneRound(observed)
  return done && findCompletion(observed, done) ? (findResultRound(observed, done) ?? done) : done
}

export function checkScored(observed: Observation): Problem | undefined {
  const { evaluators } = observed.campaign.spec
  if (!evaluators || observed.missingProfiles.length > 0 || observed.budgets?.onEvaluators) return undefined
  const done = findLastDoneRound(observed)
  // A profile without the data set has no nodes either, and another condition says why.
  const vacant = findProfileError(observed) ? [] : listVacantProfiles(observed)
  const message =
    vacant.length > 0
      ? `no node or site can evaluate for evaluators.profiles ${formatList(vacant, MAX_NAMED_ISSUES)}: check their nodeSelector and includeSites`
      : done && describeGaps(observed, done)
  return message === undefined ? undefined : { reason: 'EvaluatorsMissing', message }
}

function describeGaps(observed: Observation, { round, scores }: RoundState): string | undefined {
  if (!scores) return undefined
  const { spec } = observed.campaign
  const { nodes, expected, issues, metrics } = scores
  if (issues.length > 0) {
    const texts = issues.map((issue) => {
      const { reason, message } = explainSilence(observed, issue) ?? issue
      return `${issue.node}: ${reason}: ${truncate(message, 512)}`
    })
    return `${nodes} of ${expected} evaluators scored round ${round}; ${formatList(texts, MAX_NAMED_ISSUES)}`
  }
  const name = getBestMetric(spec)
  const decides = spec.evaluators?.chooseRound === true || spec.evaluators?.mustImprove === true
  const isLacking = decides ? getMetric(scores, name) === undefined : Object.keys(metrics).length === 0
  return isLacking
    ? `the evaluators' scores of round ${round} are incomplete: ${explainNoScore(scores, name)}`
    : undefined
}

/** The hub knows only that a node did not answer. */
function explainSilence(
  observed: Observation,
  { node: name, reason }: EvaluatorIssue,
): Omit<EvaluatorIssue, 'node'> | undefined {
  const { campaign, pods, now } = observed
  const node = findNode(observed, name)
  if (reason !== 'NoScore' || !node) return undefined
  const pod = pods.find((each) => each.node === name)
  const problem =
    getBlockerFinder(observed)(node) ??
    checkConsent(campaign, node) ??
    (pod && (classifyTrainer(campaign.namespace, pod, now) ?? classifyTrainingPod(pod)))
  return problem && toStatusCause(problem)
}
