// Decides when a round enters its next phase, as a pure function of the persisted records and the time.
//
//   Collecting ──(all updates in, or deadline with quorum,──▶ commit ─▶ Merging ─▶ Evaluating ─▶ Done
//       │  ▲      or enough updates, or the rest offline)                  (all evaluations in,
//       ▼  │ (new attempt)                                                  or evaluation deadline)
//      Short  (deadline below quorum, quorum unreachable, or the strategy cannot merge that many updates)
//
// The phase is always derived from the records, never stored, so a crash cannot leave the two inconsistent.

export interface RoundFacts {
  /** Nodes that may send an update in the current attempt. */
  readonly participants: readonly string[]
  readonly minimumUpdates: number
  /** The round closes early once it has this many updates. If unset, the round waits for all participants. */
  readonly bufferSize?: number | undefined
  /** Like `bufferSize`, but the participants that are still working are cut off. */
  readonly enoughUpdates?: number | undefined
  /** A round that could close without these participants waits for them only until `untilMs`. */
  readonly probes?: { readonly nodes: ReadonlySet<string>; readonly untilMs: number } | undefined
  /** Maps each disconnected participant to the time at which a round that has its quorum stops waiting for it. */
  readonly offlineMs?: ReadonlyMap<string, number>
  readonly deadlineMs: number
  /** The plan currently has no round. The deadline is suspended and accepted updates are kept. */
  readonly paused: boolean
  /** Participants that have an accepted update in this round's merge. Late updates are included. */
  readonly accepted: ReadonlySet<string>
  /** Participants that cannot train in this attempt. The participant or its edge controller reports this. */
  readonly failed: ReadonlySet<string>
  /** The strategy cannot merge this number of updates. */
  readonly unmergeable: boolean
  /** This attempt ended without a merge. */
  readonly short: boolean
  readonly committed: boolean
  readonly merged: boolean
  readonly closed: boolean
  readonly evaluation: EvaluationFacts
}

export interface EvaluationFacts {
  readonly deadlineMs: number
  /** How long to wait for each missing evaluation (Infinity while the participant is connected). */
  readonly awaitedUntilMs: readonly number[]
}

export type Phase = 'Collecting' | 'Short' | 'Merging' | 'Evaluating' | 'Done'

export type RoundDecision =
  | { readonly phase: Phase; readonly act: 'wait'; readonly wakeAtMs?: number }
  | { readonly phase: Phase; readonly act: 'commit' | 'merge' | 'close' }
  | { readonly phase: Phase; readonly act: 'endShort'; readonly reason: string }

export function getPhase(facts: RoundFacts): Phase {
  if (facts.closed) return 'Done'
  if (facts.merged) return 'Evaluating'
  if (facts.committed) return 'Merging'
  return facts.short ? 'Short' : 'Collecting'
}

export function decideRound(facts: RoundFacts, nowMs: number): RoundDecision {
  const phase = getPhase(facts)
  switch (phase) {
    case 'Collecting':
      return decideCollecting(facts, nowMs)
    case 'Merging':
      return { phase, act: 'merge' }
    case 'Evaluating':
      return decideEvaluating(facts.evaluation, nowMs)
    case 'Short':
    case 'Done':
      return { phase, act: 'wait' }
  }
}

function decideCollecting(facts: RoundFacts, nowMs: number): RoundDecision {
  const phase = 'Collecting'
  if (facts.paused) return { phase, act: 'wait' }
  const received = facts.accepted.size
  const pending = listPending(facts)
  const closesMs =
    received >= facts.minimumUpdates ? getClosingTime(facts, pending) : Number.POSITIVE_INFINITY
  if (nowMs >= closesMs) {
    return facts.unmergeable
      ? { phase, act: 'endShort', reason: 'UpdatesNotMergeable' }
      : { phase, act: 'commit' }
  }
  if (received + pending.length < facts.minimumUpdates) {
    return { phase, act: 'endShort', reason: 'QuorumOutOfReach' }
  }
  if (nowMs >= facts.deadlineMs) return { phase, act: 'endShort', reason: 'DeadlineExceeded' }
  // Also wake when the probes' time is up in a round that cannot close yet: the zones may hold what it lacks.
  const { untilMs = nowMs } = facts.probes ?? {}
  return {
    phase,
    act: 'wait',
    wakeAtMs: Math.min(untilMs > nowMs ? untilMs : Infinity, closesMs, facts.deadlineMs),
  }
}

export function listPending({ participants, accepted, failed }: RoundFacts): string[] {
  return participants.filter((name) => !accepted.has(name) && !failed.has(name))
}

/** When a round that has its quorum closes, unless more updates arrive. */
function getClosingTime(facts: RoundFacts, pending: readonly string[]): number {
  const { accepted, probes, deadlineMs, bufferSize = Infinity, enoughUpdates = Infinity } = facts
  if (accepted.size >= bufferSize) return Number.NEGATIVE_INFINITY
  const regularMs = accepted.size < enoughUpdates ? Infinity : -Infinity
  const awaitedUntilMs = pending.map((name) =>
    Math.min(probes?.nodes.has(name) ? probes.untilMs : regularMs, facts.offlineMs?.get(name) ?? Infinity),
  )
  return Math.min(
    deadlineMs,
    awaitedUntilMs.reduce((a, b) => Math.max(a, b), -Infinity),
  )
}

export function isOffline({ offlineMs }: RoundFacts, name: string, nowMs: number): boolean {
  return nowMs >= (offlineMs?.get(name) ?? Infinity)
}

/** Lists the nodes whose training is cancelled because the round closes early. Offline nodes count as late instead. */
export function listCutOff(facts: RoundFacts, nowMs: number): string[] {
  const { enoughUpdates, probes, bufferSize, deadlineMs } = facts
  const cutsOff = bufferSize === undefined && (enoughUpdates !== undefined || probes !== undefined)
  if (!cutsOff || nowMs >= deadlineMs) return []
  return listPending(facts).filter((name) => !isOffline(facts, name, nowMs))
}

function decideEvaluating(evaluation: EvaluationFacts, nowMs: number): RoundDecision {
  const phase = 'Evaluating'
  const awaited = evaluation.awaitedUntilMs.filter((untilMs) => untilMs > nowMs)
  if (awaited.length === 0 || nowMs >= evaluation.deadlineMs) return { phase, act: 'close' }
  return { phase, act: 'wait', wakeAtMs: Math.min(evaluation.deadlineMs, Math.max(...awaited)) }
}
