// What an edge controller makes of the hub's plan: which round it opens and with whom, and what becomes of the rounds before. Pure.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import type {
  AttemptRecord,
  Deltas,
  ResultRecord,
  StartRecord,
} from '#federation/coordinator/store/records.ts'
import type {
  CampaignStart,
  CompiledGraphs,
  MergedRound,
  ParameterDelta,
  RoundBasis,
  RoundPlan,
  TierPlan,
} from '#federation/wire/generated/tributary.ts'
import { presentGraphs } from '#federation/wire/graphs.ts'

/** Throws when the hub left out what every campaign has; the error names it. */
export function startRecordOf(start: CampaignStart): StartRecord {
  return {
    baseVersion: start.baseVersion,
    baseDigest: start.baseDigest,
    graphs: graphsOf(start.graphs),
    parameters: given(start.parameters, 'start.parameters'),
    trainableCount: start.trainableCount,
    tensors: start.tensors.map(({ dimensions, trainable }) => ({ shape: dimensions, trainable })),
    localRanges: start.localRanges.map(({ start: first, end }) => ({ start: first, end })),
  }
}

function graphsOf(graphs: CompiledGraphs | undefined): StartRecord['graphs'] {
  const { manifest, trainingStep, evaluation } = given(graphs, 'start.graphs')
  return {
    ...presentGraphs(graphs),
    manifest: given(manifest, 'start.graphs.manifest'),
    trainingStep: given(trainingStep, 'start.graphs.training_step'),
    evaluation: given(evaluation, 'start.graphs.evaluation'),
  }
}

function given<T>(value: T | undefined, field: string): T {
  if (value === undefined) throw new Error(`the hub's plan has no ${field}`)
  return value
}

/**
 * The round or attempt that the hub wants now, without nodes whose update for it counts already and nodes that told the hub that they
 * cannot train. When there are more such nodes later: the same attempt with fewer participants. Undefined when nothing changes.
 */
export function attemptOf(
  tier: TierPlan | undefined,
  { plan, start, current, hubRules }: Pick<Campaign, 'plan' | 'start' | 'current' | 'hubRules'>,
  nowMs: number,
): AttemptRecord | undefined {
  const wanted = plan.round
  const basis = tier?.basis
  if (!wanted || !start || plan.finished || basis?.round !== wanted.round) return undefined
  const known = knownOf(current, wanted.round)
  if (known === 'over') return undefined
  const asked = askedFor(wanted, basis, known)
  if (known && wanted.attempt <= known.attempt.attempt) {
    const fewer = asked.participants.length < known.attempt.participants.length
    if (!fewer || !known.isCollecting()) return undefined
    const goOn = hubRules?.takesLate ? standingIn(known.attempt, basis) : {}
    return { ...known.attempt, ...asked, ...goOn }
  }
  return openedAttempt(wanted, basis, { ...asked, nowMs })
}

/**
 * The round of this number where there is one; `over` when it is merged, or a later one is there. That its zone's part is committed
 * does not end it: the hub asks again when that was not enough.
 */
function knownOf(current: Round | undefined, wanted: number): Round | undefined | 'over' {
  if (!current || current.number < wanted) return undefined
  return current.number > wanted || current.result ? 'over' : current
}

/** Nodes whose older update counts in this round: what they train meanwhile counts in the next one. */
function standingIn(
  { participants, askedBefore = [] }: AttemptRecord,
  { counted }: Pick<RoundBasis, 'counted'>,
): Pick<AttemptRecord, 'askedBefore'> {
  const asked = new Set([...askedBefore, ...counted.filter((node) => participants.includes(node))])
  return { askedBefore: [...asked].sort() }
}

type Asked = Pick<AttemptRecord, 'participants' | 'minimumUpdates'>

function askedFor(
  { participants, minimumUpdates }: Asked,
  basis: Pick<RoundBasis, 'counted' | 'failed'>,
  known: Round | undefined,
): Asked {
  const [counted, failed] = [new Set(basis.counted), new Set(basis.failed)]
  const left = participants.filter((node) => !counted.has(node) || known?.updates.has(node))
  return {
    participants: left.filter((node) => !failed.has(node) || known?.updates.has(node)),
    // Who fails is missing from the quorum, wherever that was said.
    minimumUpdates: Math.max(1, minimumUpdates - (participants.length - left.length)),
  }
}

function openedAttempt(
  { round, attempt, deadlineSeconds }: RoundPlan,
  { parameters, learningRate, population, deltas }: RoundBasis,
  { nowMs, ...asked }: Asked & { nowMs: number },
): AttemptRecord {
  return {
    round,
    attempt,
    ...asked,
    state: {},
    learningRate,
    population,
    openedMs: nowMs,
    deadlineMs: nowMs + deadlineSeconds * 1000,
    base: given(parameters, 'basis.parameters'),
    deltas: deltasOf(deltas),
  }
}

/** Stands for a round that this controller did not collect, but whose merged parameters its pods evaluate. */
export function evaluatedOnly({ round, parameters }: MergedRound, nowMs: number): AttemptRecord | undefined {
  if (!parameters) return undefined
  return {
    round,
    attempt: 1,
    participants: [],
    minimumUpdates: 1,
    openedMs: nowMs,
    deadlineMs: nowMs,
    base: parameters,
    state: {},
    learningRate: 1,
    population: 1,
  }
}

export function resultOf(merged: MergedRound, mergedMs: number): ResultRecord | undefined {
  const { parameters, deltas, evaluationDeadlineUnixMs: evaluationDeadlineMs, evaluators } = merged
  if (!parameters) return undefined
  return {
    parameters,
    state: {},
    mergedMs,
    evaluationDeadlineMs,
    evaluators,
    deltas: deltasOf(deltas),
  }
}

/** Those that can be followed from the newest on. */
function deltasOf(deltas: readonly ParameterDelta[]): Deltas {
  const whole = deltas.flatMap(({ baseDigest, blob }) => (blob ? [{ baseDigest, blob }] : []))
  return whole.length === deltas.length ? whole : []
}

/** What becomes of a round that the hub has closed. Updates that were accepted are still handed on: they may count late. */
export function endOfOvertaken(
  round: Pick<Round, 'updates' | 'commit' | 'isCollecting'>,
): 'commit' | 'short' | undefined {
  if (round.commit) return undefined
  if (round.updates.size > 0) return 'commit'
  return round.isCollecting() ? 'short' : undefined
}
