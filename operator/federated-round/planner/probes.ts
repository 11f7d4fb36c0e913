// Gives slow nodes another try now and then, beside a round's participants. Pure.
import { STRATEGIES } from '#federation/aggregation/configuration.ts'
import { MAX_PAIRWISE_UPDATES } from '#federation/aggregation/preconditions.ts'
import type { RoundPlan } from '#federation/wire/generated/tributary.ts'
import { type Candidate, compareNames } from '../participants/participants.ts'
import { getPoolByName } from '../participants/pool.ts'
import type { Observation } from '../types.ts'
import { assessNodes } from './exclusions.ts'
import { findFacts } from './facts.ts'
import { getDeadlineSeconds, getExpectedSeconds } from './node-time.ts'

/** A slow node is probed after this many rounds without it. */
const PROBE_ROUNDS = 10
const PARTICIPANTS_PER_PROBE = 10

/** Chooses those that have waited longest. Undefined if none is due. */
export function planProbes(
  observed: Observation,
  round: number,
  participants: readonly string[],
): RoundPlan['probing'] {
  const selected = new Set(participants)
  const nodes = assessNodes(observed)
    .slow.filter(({ node }) => !selected.has(node.name))
    .map((candidate) => ({ name: candidate.node.name, due: getProbeRound(observed, candidate) }))
    .filter(({ due }) => due <= round)
    .sort((a, b) => a.due - b.due || compareNames(a.name, b.name))
    .slice(0, countPlaces(observed, participants.length))
    .map(({ name }) => name)
    .sort(compareNames)
  return nodes.length > 0 ? { nodes, waitSeconds: getRoundSeconds(observed, participants) } : undefined
}

/** One update too many would fail a round of a strategy that compares them pairwise. */
function countPlaces({ campaign }: Observation, participants: number): number {
  const isLimited = 'comparesUpdates' in STRATEGIES[campaign.spec.aggregation.strategy.type]
  const free = isLimited ? Math.max(0, MAX_PAIRWISE_UPDATES - participants) : Infinity
  return Math.min(free, Math.ceil(participants / PARTICIPANTS_PER_PROBE))
}

/** One good time does not move the median of three, so a node that passed its probe is tried again at once. */
function getProbeRound(observed: Observation, candidate: Candidate): number {
  const {
    askedRound = 0,
    updateRound,
    seconds = [],
  } = findFacts(observed, candidate.node.name)?.history ?? {}
  const latest = seconds.at(-1) ?? Infinity
  const hasPassed = updateRound === askedRound && latest < getDeadlineSeconds(observed, candidate)
  return hasPassed ? 0 : askedRound + PROBE_ROUNDS + 1
}

/** How long the round is expected to take without probes. They get that long, even if the others are early. */
function getRoundSeconds(observed: Observation, participants: readonly string[]): number {
  const { participants: settings, completion } = observed.campaign.spec
  const times = participants.map((name) => {
    const candidate = getPoolByName(observed).get(name)
    return (candidate && getExpectedSeconds(observed, candidate)) ?? 0
  })
  const last = Float64Array.from(times).sort()[Math.min(times.length, settings.perRound ?? Infinity) - 1]
  return Math.min(completion.deadlineSeconds, Math.ceil(last ?? 0))
}
