// Pure functions that turn the hub's plan into decisions: which round to open, with which nodes, and how old rounds
// end.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { recordLimits } from '#federation/coordinator/plan/trainer-limits.ts'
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
import { listGraphBlobs } from '#federation/wire/graphs.ts'

export function toStartRecord(start: CampaignStart, hasGraphs = true): StartRecord {
  return {
    baseVersion: start.baseVersion,
    baseDigest: start.baseDigest,
    graphs: toGraphsRecord(start.graphs, hasGraphs),
    parameters: requireField(start.parameters, 'start.parameters'),
    trainableCount: start.trainableCount,
    tensors: start.tensors.map(({ dimensions, trainable }) => ({ shape: dimensions, trainable })),
    localRanges: start.localRanges.map(({ start: first, end }) => ({ start: first, end })),
    ...(start.checks && { checks: start.checks }),
    ...(start.scoredBase && {
      scoredBase: {
        graphs: toGraphsRecord(start.scoredBase.graphs, true),
        parameters: requireField(start.scoredBase.parameters, 'start.scored_base.parameters'),
      },
    }),
  }
}

function toGraphsRecord(graphs: CompiledGraphs | undefined, hasGraphs: boolean): StartRecord['graphs'] {
  const { manifest, trainingStep, evaluation } = requireField(graphs, 'start.graphs')
  const record = { ...listGraphBlobs(graphs), manifest: requireField(manifest, 'start.graphs.manifest') }
  if (!hasGraphs) return record
  return {
    ...record,
    trainingStep: requireField(trainingStep, 'start.graphs.training_step'),
    evaluation: requireField(evaluation, 'start.graphs.evaluation'),
  }
}

function requireField<T>(value: T | undefined, field: string): T {
  if (value === undefined) throw new Error(`the hub's plan has no ${field}`)
  return value
}

/** Returns the new or updated attempt, if any. Excludes nodes that the hub lists as counted or failed. */
export function decideAttempt(
  tier: TierPlan | undefined,
  { plan, start, current, hubRules }: Pick<Campaign, 'plan' | 'start' | 'current' | 'hubRules'>,
  nowMs: number,
): AttemptRecord | undefined {
  const wanted = plan.round
  const basis = tier?.basis
  if (!wanted || !start || plan.finished || basis?.round !== wanted.round) return undefined
  const known = findLocalRound(current, wanted.round)
  if (known === 'over') return undefined
  const roster = withEnough(selectRoster(wanted, basis, known), basis)
  if (known && wanted.attempt <= known.attempt.attempt) {
    if (!isNarrower(roster, known.attempt) || !known.isCollecting()) return undefined
    const carriedOver = hubRules?.takesLate ? trackCountedNodes(known.attempt, basis) : {}
    return { ...known.attempt, ...roster, ...carriedOver }
  }
  return { ...createAttempt(wanted, basis, { ...roster, nowMs }), ...recordLimits(plan, wanted) }
}

/** A round is `over` once it is merged or superseded. The hub may still reopen a locally committed round. */
function findLocalRound(current: Round | undefined, wanted: number): Round | undefined | 'over' {
  if (!current || current.number < wanted) return undefined
  return current.number > wanted || current.result ? 'over' : current
}

/** Lists nodes whose late update was counted in this round. Their next update belongs to the next round. */
function trackCountedNodes(
  { participants, askedBefore = [] }: AttemptRecord,
  { counted }: Pick<RoundBasis, 'counted'>,
): Pick<AttemptRecord, 'askedBefore'> {
  const roster = new Set([...askedBefore, ...counted.filter((node) => participants.includes(node))])
  return { askedBefore: [...roster].sort() }
}

type Roster = Pick<AttemptRecord, 'participants' | 'minimumUpdates' | 'enoughUpdates'>

/** Once the hub has enough, the zone delivers as soon as it has its own quorum. */
function withEnough(roster: Roster, { hasEnough }: RoundBasis): Roster {
  return hasEnough ? { ...roster, enoughUpdates: roster.minimumUpdates } : roster
}

function isNarrower({ participants, enoughUpdates = Infinity }: Roster, before: Roster): boolean {
  return (
    participants.length < before.participants.length || enoughUpdates < (before.enoughUpdates ?? Infinity)
  )
}

function selectRoster(
  { participants, minimumUpdates }: Roster,
  basis: Pick<RoundBasis, 'counted' | 'failed'>,
  known: Round | undefined,
): Roster {
  const counted = new Set(basis.counted)
  const failed = new Set(basis.failed)
  const left = participants.filter((node) => !counted.has(node) || known?.updates.has(node))
  return {
    participants: left.filter((node) => !failed.has(node) || known?.updates.has(node)),
    // Nodes that the hub has already counted lower the quorum; failed nodes never do.
    minimumUpdates: Math.max(1, minimumUpdates - (participants.length - left.length)),
  }
}

function createAttempt(
  { round, attempt, deadlineSeconds }: RoundPlan,
  { parameters, learningRate, population, deltas, bestRound, published, clippingNorm, sumLength }: RoundBasis,
  { nowMs, ...roster }: Roster & { nowMs: number },
): AttemptRecord {
  return {
    round,
    attempt,
    ...roster,
    state: {},
    learningRate,
    population,
    ...(bestRound !== undefined && { bestRound }),
    ...(published && { published }),
    ...(clippingNorm !== undefined && { clippingNorm }),
    ...(sumLength !== undefined && { sumLength }),
    openedMs: nowMs,
    deadlineMs: nowMs + deadlineSeconds * 1000,
    base: requireField(parameters, 'basis.parameters'),
    deltas: toDeltas(deltas),
  }
}

/** Creates a placeholder attempt, so that the zone's pods can evaluate a round this controller did not run. */
export function createEvalOnlyAttempt(
  { round, parameters, rounds }: MergedRound,
  nowMs: number,
): AttemptRecord | undefined {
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
    ...(rounds !== undefined && { limits: { rounds, deadlineSeconds: 0 } }),
  }
}

export function toResultRecord(merged: MergedRound, mergedMs: number): ResultRecord | undefined {
  const { parameters, deltas, evaluationDeadlineUnixMs: evaluationDeadlineMs, evaluators } = merged
  if (!parameters) return undefined
  return {
    parameters,
    state: {},
    mergedMs,
    evaluationDeadlineMs,
    evaluators,
    deltas: toDeltas(deltas),
    ...(merged.ranges && { ranges: merged.ranges }),
    ...(merged.cutOff && { cutOff: merged.cutOff.nodes }),
  }
}

/** Deltas form a chain, so one missing blob invalidates all of them. */
function toDeltas(deltas: readonly ParameterDelta[]): Deltas {
  const complete = deltas.flatMap(({ baseDigest, blob }) => (blob ? [{ baseDigest, blob }] : []))
  return complete.length === deltas.length ? complete : []
}

/** Decides how to close a round after the hub moves on. Commits any updates, as the hub may still accept them. */
export function decideOvertakenEnd(
  round: Pick<Round, 'updates' | 'commit' | 'isCollecting'>,
): 'commit' | 'short' | undefined {
  if (round.commit) return undefined
  if (round.updates.size > 0) return 'commit'
  return round.isCollecting() ? 'short' : undefined
}
