// Tracks which nodes were asked and never counted. Each round's results carry the tally forward, so a round is added
// exactly once, also after a crash. Pure.
import type { TaskTraits } from '#federation/campaign-types.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import type { ParticipationRecord } from '#federation/coordinator/store/results.ts'

/** Any node can miss a round or two by chance. */
const MISSED_ROUNDS = 3
const MAX_NAMED_NODES = 20
/** Only a fleet whose nodes keep being replaced has more. Those that were asked longest ago are then forgotten. */
const MAX_NODES = 40_000
const HAS_COUNTED = 0

export interface RoundParticipation {
  readonly round: number
  readonly asked: readonly string[]
  readonly counted: readonly string[]
  /** An offline node counts as having missed the round even if it was not asked, so the status still names it. */
  readonly isOffline?: (node: string) => boolean
  /** Only with FedBuff. */
  readonly bufferSize?: number | undefined
}

export function readParticipation(round: Round, { hasUpdates }: TaskTraits): RoundParticipation {
  const { participants, askedBefore = [] } = round.attempt
  const merged = round.commit?.updates.map(({ participant }) => participant) ?? []
  const counted = hasUpdates ? merged : [...round.evaluations.keys()]
  return { round: round.number, asked: [...participants, ...askedBefore], counted }
}

/** The nodes that have counted in any round. */
export function listCounted(record: ParticipationRecord | undefined): ReadonlySet<string> {
  return new Set(record?.missedRounds.flatMap(([node, missed]) => (missed === HAS_COUNTED ? node : [])))
}

export function addParticipation(
  earlier: ParticipationRecord | undefined,
  { round, asked, counted, isOffline, bufferSize = Infinity }: RoundParticipation,
): ParticipationRecord {
  const tally = new Map(earlier?.missedRounds)
  const countedNow = new Set(counted)
  const absent = [...tally].flatMap(([node, missed]) =>
    missed !== HAS_COUNTED && isOffline?.(node) ? node : [],
  )
  for (const node of new Set([...absent, ...asked, ...counted])) {
    const before = tally.get(node)
    // The map stays in the order in which the nodes were last asked.
    tally.delete(node)
    tally.set(node, countedNow.has(node) || before === HAS_COUNTED ? HAS_COUNTED : (before ?? 0) + 1)
  }
  const sinceRound = earlier?.sinceRound ?? round
  const missedRounds = [...tally].slice(-MAX_NODES)
  // With FedBuff, even equally fast nodes need several rounds until each has had its turn.
  const needed = MISSED_ROUNDS * Math.max(1, Math.ceil(asked.length / bufferSize))
  const uncounted = findUncounted(missedRounds, Math.min(needed, round))
  return {
    sinceRound,
    missedRounds,
    ...(uncounted && { uncounted: { ...uncounted, sinceRound, isEarly: round < needed } }),
  }
}

function findUncounted(tally: ParticipationRecord['missedRounds'], rounds: number) {
  const uncounted = tally.filter(([, missed]) => missed !== HAS_COUNTED)
  const names = uncounted.flatMap(([node, missed]) => (missed >= rounds ? node : [])).sort()
  if (names.length === 0) return undefined
  const count = names.length
  return { nodes: names.slice(0, MAX_NAMED_NODES), count, rounds, others: uncounted.length - count }
}
