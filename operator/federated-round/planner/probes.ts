// Gives nodes that missed deadlines another try, beside a round's participants. Pure.
import { STRATEGIES } from '#federation/aggregation/configuration.ts'
import { MAX_PAIRWISE_UPDATES } from '#federation/aggregation/preconditions.ts'
import { NodeHistory, type RoundPlan } from '#federation/wire/generated/tributary.ts'
import { type Candidate, compareNames } from '../participants/participants.ts'
import { getPoolByName } from '../participants/pool.ts'
import type { Observation } from '../types.ts'
import { assessNodes } from './exclusions.ts'
import { findFacts } from './facts.ts'
import { getDeadlineSeconds, getExpectedSeconds, getReturnSeconds } from './node-time.ts'

/** Nodes that stay slow share every tenth round, so that the other rounds wait for none of them. */
const PROBE_ROUNDS = 10

interface Probe {
  candidate: Candidate
  history: NodeHistory
  /** One good time does not move the median of three, so the node is probed again immediately. */
  hasPassed: boolean
  /** It was slow only once, perhaps while it pulled the image, and its place is empty: it gets the whole deadline. */
  isSecondChance: boolean
}

/** Chooses those that have waited longest. Undefined if none is due. */
export function planProbes(
  observed: Observation,
  { round, attempt }: Pick<RoundPlan, 'round' | 'attempt'>,
  participants: readonly string[],
): RoundPlan['probing'] {
  const { participants: settings, completion } = observed.campaign.spec
  const selected = new Set(participants)
  const empty = (settings.perRound ?? Infinity) - participants.length
  const probes = assessNodes(observed)
    .slow.filter(({ node }) => !selected.has(node.name))
    .map((candidate) => toProbe(observed, candidate, empty > 0))
    // The other nodes have just missed the quorum, so a retry needs every chance.
    .filter((probe) => attempt > 1 || isDue(probe, round))
    .sort((a, b) => Number(b.hasPassed) - Number(a.hasPassed) || a.history.askedRound - b.history.askedRound)
    .slice(0, Math.min(Math.max(empty, participants.length), countMergeable(observed, participants.length)))
  if (probes.length === 0) return undefined
  const usual = getRoundSeconds(observed, participants)
  const longest = probes.reduce(
    (most, { candidate, isSecondChance }) =>
      Math.max(most, isSecondChance ? Infinity : getReturnSeconds(observed, candidate, usual)),
    0,
  )
  return {
    nodes: probes.map(({ candidate }) => candidate.node.name).sort(compareNames),
    waitSeconds: Math.min(completion.deadlineSeconds, Math.ceil(longest)),
  }
}

function toProbe(observed: Observation, candidate: Candidate, hasPlace: boolean): Probe {
  const history = findFacts(observed, candidate.node.name)?.history ?? NodeHistory.create()
  const { askedRound, updateRound, seconds, cutOffSeconds } = history
  const latest = seconds.at(-1) ?? Infinity
  return {
    candidate,
    history,
    hasPassed: updateRound === askedRound && latest < getDeadlineSeconds(observed, candidate),
    isSecondChance: hasPlace && seconds.length === 1 && cutOffSeconds === 0,
  }
}

/** A node waits as many rounds as it had gone without an update when it was last asked, so the waits double. */
function isDue({ history: { askedRound, updateRound }, isSecondChance }: Probe, round: number): boolean {
  const wait = askedRound - updateRound
  return isSecondChance || (wait < PROBE_ROUNDS ? round >= askedRound + wait : round % PROBE_ROUNDS === 0)
}

/** One update too many would fail a round of a strategy that compares them pairwise. */
function countMergeable({ campaign }: Observation, participants: number): number {
  const isLimited = 'comparesUpdates' in STRATEGIES[campaign.spec.aggregation.strategy.type]
  return isLimited ? Math.max(0, MAX_PAIRWISE_UPDATES - participants) : Infinity
}

/** How long the round is expected to take without probes. */
function getRoundSeconds(observed: Observation, participants: readonly string[]): number {
  const { perRound = Infinity } = observed.campaign.spec.participants
  const times = participants.map((name) => {
    const candidate = getPoolByName(observed).get(name)
    return (candidate && getExpectedSeconds(observed, candidate)) ?? 0
  })
  return Float64Array.from(times).sort()[Math.min(times.length, perRound) - 1] ?? 0
}
