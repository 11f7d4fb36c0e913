// Reads a campaign's progress from the hub's state. Pure.
import { appendCoverage } from '#crds/common/coverage.ts'
import { getBestMetric, getRounds, publishesModel } from '#crds/federated-round/spec-access.ts'
import { campaignProblem, type Problem } from '#crds/problems/problems.ts'
import type {
  CampaignState,
  Divergence,
  EvaluationSummary,
  ParticipantState,
  RoundState,
} from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { getOperatorType } from './campaign-types/index.ts'
import { findNewerVersion } from '../runtime/newer-version.ts'
import type { Observation } from './types.ts'
import { findObjection, formatDecidingMetric, getDecidingValue } from './scores.ts'
import { findRelapse, findRivalObjection } from './rival.ts'

/** Returns the last round that was merged and evaluated. */
export function findLastDoneRound(observed: Observation): RoundState | undefined {
  if (observed.hub.kind !== 'known') return undefined
  const { current, history } = observed.hub.state
  return current?.phase === Phase.DONE ? current : history.find((round) => round.phase === Phase.DONE)
}

/** Whether the hub still ranks the rounds by another metric or other data. It learns of an edit with the next plan. */
function isRankingOutdated({ hub, campaign }: Observation): boolean {
  const { bestBy, bestByScores = false } = hub.kind === 'known' ? hub.state : {}
  const { chooseRound = false } = campaign.spec.evaluators ?? {}
  return bestBy !== undefined && (bestBy !== getBestMetric(campaign.spec) || bestByScores !== chooseRound)
}

/** Whether the hub needs the current plan before BestRound can choose a round. */
export function needsNewRanking(observed: Observation): boolean {
  return observed.campaign.spec.publish === 'BestRound' && isRankingOutdated(observed)
}

/** Returns the best finished round. Ignores one that the hub chose before until.metric changed. */
export function findBestRound(observed: Observation): EvaluationSummary | undefined {
  const { hub, campaign } = observed
  const best = hub.kind === 'known' && !isRankingOutdated(observed) ? hub.state.best : undefined
  return best && getDecidingValue(campaign.spec, best) !== undefined ? best : undefined
}

/** Returns why the campaign ends after this round; undefined if another round follows. */
export function findCompletion(observed: Observation, done: RoundState): Problem | undefined {
  const { spec } = observed.campaign
  const early = describeReachedTarget(observed, done) ?? describePlateau(observed, done)
  if (early) return early
  if (done.round < getRounds(spec)) return describeFullModel(observed, done)
  return { reason: 'RoundsDone', message: getOperatorType(spec).describeCompletion(done, spec) }
}

function describeFullModel({ hub }: Observation, done: RoundState): Problem | undefined {
  const maxRounds = hub.kind === 'known' ? hub.state.maxRounds : undefined
  if (done.round < (maxRounds ?? Infinity)) return undefined
  const message = `${done.round} rounds are done, and further trees might not fit into a model file; a lower trainer.trees.depth allows more`
  return { reason: 'RoundsDone', message }
}

/** A round that lacks the metric or most evaluations shows nothing about progress, so it never ends the campaign. */
function describePlateau(observed: Observation, done: RoundState): Problem | undefined {
  const { spec } = observed.campaign
  const { until, evaluators } = spec
  const best = findBestRound(observed)
  if (until?.patience === undefined || !best || getDecidingValue(spec, done) === undefined) return undefined
  if ((done.partlyEvaluated && !evaluators?.chooseRound) || done.round - best.round < until.patience)
    return undefined
  return campaignProblem('StoppedImproving', formatDecidingMetric(spec), best.round, done.round)
}

/** Describes how the round met the spec.until target; undefined if it did not. */
function describeReachedTarget(observed: Observation, round: RoundState): Problem | undefined {
  const { spec } = observed.campaign
  const { until, evaluators } = spec
  const value = getDecidingValue(spec, round)
  if (!until || value === undefined) return undefined
  const describe = (target: string): Problem => {
    const { reason, message } = campaignProblem('TargetReached', until.metric, value, target, round.round)
    return {
      reason,
      message: evaluators?.chooseRound
        ? `${message}, on the evaluators' data`
        : appendCoverage(message, round.coverage),
    }
  }
  if (until.atLeast !== undefined && value >= until.atLeast) return describe(`at least ${until.atLeast}`)
  if (until.atMost !== undefined && value <= until.atMost) return describe(`at most ${until.atMost}`)
  return undefined
}

/** Returns the number of the round that must be published, now that `done` has finished. */
export function findRoundToPublish(observed: Observation, done: RoundState): number | undefined {
  const { spec } = observed.campaign
  if (!publishesModel(spec) || spec.publish === 'Never') return undefined
  // A round that merged other columns is skipped. As the last one, the hub rejects it and fails the campaign.
  const isMixed = observed.hub.kind === 'known' && observed.hub.state.mixedRound === done.round
  if ((spec.publish !== 'EveryRound' || isMixed) && !findCompletion(observed, done)) return undefined
  // The result is not known until the hub has ranked the rounds again, which the caller asks it to do.
  if (needsNewRanking(observed)) return done.round
  return findWithheld(observed, done) ? undefined : findResultRound(observed, done)?.round
}

/** Why the campaign's result so far may not be published, although it is finite. */
export function findWithheld(observed: Observation, done: RoundState): Problem | undefined {
  const { campaign, hub, model } = observed
  const result = findResultRound(observed, done)
  // An edit of the campaign must not call a version unpublished that exists.
  if (!result || hub.kind !== 'known' || hub.state.publishedRound === result.round) return undefined
  const { baseVersion } = hub.state
  const isForced = campaign.spec.publishAnyway && !findNewerVersion(model?.lineage, campaign.uid, baseVersion)
  const publishes = publishesModel(campaign.spec) && campaign.spec.publish !== 'Never'
  if (!publishes || isForced) return undefined
  return (
    findObjection(observed, result, baseVersion) ??
    findRelapse(observed, result, hub.state) ??
    findRivalObjection(observed, result, baseVersion)
  )
}

/** Returns the round whose model is the campaign's result so far; undefined if no round is finite. */
export function findResultRound(observed: Observation, done: RoundState): EvaluationSummary | undefined {
  const best = observed.campaign.spec.publish === 'BestRound' ? findBestRound(observed) : undefined
  const divergence = getDivergence(observed)
  return best ?? (divergence ? divergence.lastFinite : done)
}

/** Returns the published round if it is the campaign's result. The metrics of a later round would then mislead. */
export function findPublishedResult(observed: Observation): EvaluationSummary | undefined {
  const done = findLastDoneRound(observed)
  const result = done && findResultRound(observed, done)
  const isPublished = observed.hub.kind === 'known' && observed.hub.state.publishedRound === result?.round
  return isPublished && result !== done ? result : undefined
}

function getDivergence({ hub }: Observation): Divergence | undefined {
  return hub.kind === 'known' ? hub.state.divergence : undefined
}

export function describeDivergence(observed: Observation): string | undefined {
  const divergence = getDivergence(observed)
  if (!divergence) return undefined
  const { sinceRound, lastFinite } = divergence
  const last = lastFinite
    ? `the last finite round is ${lastFinite.round}`
    : 'no earlier round is known to be finite'
  return `nodes evaluate the model as NaN or infinite since round ${sinceRound}, and ${last}`
}

/** Explains why the campaign has no model to publish; undefined if it has one. */
export function describeMissingResult(observed: Observation, done: RoundState): string | undefined {
  return findResultRound(observed, done) ? undefined : describeDivergence(observed)
}

/** Explains why the published round may not be the last one, as a message suffix. */
export function formatPublishedRound(observed: Observation, done: RoundState): string {
  const { hub, campaign } = observed
  if (campaign.spec.publish === 'Never' || hub.kind !== 'known') return ''
  const withheld = findWithheld(observed, done)
  if (withheld) return `; ${withheld.message}`
  const { publishedRound, divergence } = hub.state
  if (divergence?.lastFinite?.round === publishedRound)
    return `; published round ${publishedRound}, because the model of later rounds is not finite`
  return campaign.spec.publish === 'BestRound' ? formatBestRound(observed, hub.state, done) : ''
}

function formatBestRound(
  observed: Observation,
  { publishedRound, heldOutChangedIn }: CampaignState,
  { round, scores }: RoundState,
): string {
  const { spec } = observed.campaign
  const metric = formatDecidingMetric(spec)
  if (heldOutChangedIn !== undefined && !spec.evaluators?.chooseRound)
    return `; published round ${publishedRound}, because the rounds are not comparable`
  const best = findBestRound(observed)
  if (!best) return `; published round ${publishedRound}, because no round has a value for ${metric}`
  const { count = round } = { ...(spec.evaluators?.chooseRound && scores?.comparable) }
  const among = count < round ? ` (only ${count} of ${round} rounds have comparable scores)` : ''
  return best.round === publishedRound
    ? `; published round ${publishedRound}, which has the best ${metric}${among}`
    : `; round ${best.round} has the best ${metric}${among}, but round ${publishedRound} was already published`
}

/** Returns the newest version that this campaign published, if it is from the given round or a later one. */
export function getPublishedVersion({ hub }: Observation, roundNumber = 0): number | undefined {
  if (hub.kind !== 'known' || hub.state.publishedVersion === 0) return undefined
  return hub.state.publishedRound >= roundNumber ? hub.state.publishedVersion : undefined
}

export function findRoundBelowQuorum({ hub }: Observation): RoundState | undefined {
  const current = hub.kind === 'known' ? hub.state.current : undefined
  return current?.phase === Phase.SHORT ? current : undefined
}

const OPEN_PHASES: Phase[] = [Phase.SURVEYING, Phase.COLLECTING, Phase.MERGING, Phase.EVALUATING]

export function findOpenRound({ hub }: Observation): RoundState | undefined {
  const current = hub.kind === 'known' ? hub.state.current : undefined
  return current && OPEN_PHASES.includes(current.phase) ? current : undefined
}

/** Lists nodes whose update carries over to the next attempt or, with FedBuff, to the next round. */
export function listCarriedNodes(observed: Observation): string[] {
  const failed = findRoundBelowQuorum(observed)
  const carriesOver = ({ round, updateAccepted, countsNext }: ParticipantState): boolean =>
    failed ? round === failed.round && updateAccepted : countsNext
  return getParticipantStates(observed)
    .filter(carriesOver)
    .map(({ node }) => node)
}

export function getParticipantStates({ hub }: Observation): ParticipantState[] {
  return hub.kind === 'known' ? hub.state.participants : []
}
