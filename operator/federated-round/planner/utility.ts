// Draws nodes after Oort (Lai et al., OSDI 2021, algorithm 1). Pure, and without state of its own: the result depends
// only on the hub's history of each node and on the hashes that a random draw uses too.
// Unlike the paper, it uses the mean loss that updates already carry, not the root mean square, and the preferred
// time is the fleet's median, without a pacer.
import type { NodeHistory } from '#federation/wire/generated/tributary.ts'

export interface Contender {
  name: string
  /** Uniform in (0, 1). */
  random: number
  /** Expected time of a round; undefined if unknown. */
  seconds: number | undefined
  history: NodeHistory | undefined
}

interface Weighted {
  node: Contender
  weight: number
}

const EXPLORATION = { first: 0.9, decay: 0.98, least: 0.2 }
const SLOWNESS_EXPONENT = 2
/** Exploring in the order of speed puts slow nodes into the same few rounds, where they do not cut each other off. */
const EXPLORATION_EXPONENT = 3
/** Nodes slower than this share of the fleet get one place for exploration. More would fill whole rounds with them. */
const RETRY_QUANTILE = 0.8
const CLIP_QUANTILE = 0.95
/** Nodes compete for a place if they have this share of the last winner's score, or are among the best few. */
const CUT_OFF = 0.95
const CONTENDERS_PER_PLACE = 10
const MAX_LOSS = 1e80
const MIN_WEIGHT = 1e-30

export function drawByUtility(nodes: readonly Contender[], count: number, round: number): string[] {
  const times = nodes.flatMap(({ seconds }) => seconds ?? [])
  const preferred = getQuantile(times, 0.5)
  const retryLimit = getQuantile(times, RETRY_QUANTILE)
  const isUnexplored = ({ history, seconds = 0 }: Contender): boolean =>
    !history || (hadNoChance(history) && seconds <= retryLimit)
  const getSpeed = ({ seconds = 0 }: Contender): number =>
    preferred > 0 && seconds > preferred ? (preferred / seconds) ** SLOWNESS_EXPONENT : 1
  const unexplored = nodes
    .filter(isUnexplored)
    .map((node) => ({ node, weight: getSpeed(node) ** EXPLORATION_EXPONENT }))
  const explored = score(
    nodes.filter((node) => !isUnexplored(node)),
    round,
  ).map(({ node, weight }) => ({
    node,
    weight: weight * getSpeed(node),
  }))
  const share = Math.max(EXPLORATION.least, EXPLORATION.first * EXPLORATION.decay ** (round - 1))
  // Rounded at random, so that a round of one node neither always nor never explores.
  const wanted = Math.floor(count * share + (nodes[0]?.random ?? 0))
  const explorers = draw(unexplored, Math.max(wanted, count - explored.length))
  const places = count - explorers.length
  return [...explorers, ...draw(keepBest(explored, places), places)]
}

/** A node that was cut off has had no chance yet. One that failed has, or it would be explored for ever. */
function hadNoChance(history: NodeHistory | undefined): boolean {
  return history?.samples === 0 && history.cutOffSeconds > 0
}

/** The statistical utility, from 0 to 1, plus a bonus for nodes that were last asked long ago. */
function score(nodes: readonly Contender[], round: number): Weighted[] {
  const typicalLoss =
    getQuantile(
      nodes.flatMap(({ history }) => history?.loss ?? []),
      0.5,
    ) || 1
  const typicalSamples = getQuantile(nodes.map(({ history }) => history?.samples ?? 0).filter(Boolean), 0.5)
  const utilities = nodes.map(({ history }) => {
    const samples = hadNoChance(history) ? typicalSamples : (history?.samples ?? 0)
    return samples * clamp(history?.loss ?? typicalLoss)
  })
  const least = getQuantile(utilities, 0)
  // Limits what a node gains from an extreme loss, true or not.
  const most = getQuantile(utilities, CLIP_QUANTILE)
  return nodes.map((node, index) => {
    const utility = Math.min(utilities[index] ?? least, most)
    const bonus = Math.sqrt((0.1 * Math.log(round)) / Math.max(1, node.history?.askedRound ?? 0))
    return { node, weight: (most > least ? (utility - least) / (most - least) : 1) + bonus }
  })
}

/** A container trainer may report any number. */
const clamp = (loss: number): number => Math.min(MAX_LOSS, Math.max(-MAX_LOSS, loss))

function keepBest(nodes: Weighted[], places: number): Weighted[] {
  const sorted = nodes.sort((a, b) => b.weight - a.weight)
  const threshold = CUT_OFF * (sorted[places - 1]?.weight ?? 0)
  return sorted.filter(({ weight }, index) => weight >= threshold || index < CONTENDERS_PER_PLACE * places)
}

/** Weighted sampling without replacement (Efraimidis and Spirakis 2006): the largest random^(1/weight) win. */
function draw(nodes: readonly Weighted[], count: number): string[] {
  return nodes
    .map(({ node, weight }) => ({ node, key: Math.log(node.random) / Math.max(MIN_WEIGHT, weight) }))
    .sort((a, b) => b.key - a.key)
    .slice(0, count)
    .map(({ node }) => node.name)
}

/** 0 without values. */
function getQuantile(values: readonly number[], share: number): number {
  return Float64Array.from(values).sort()[Math.floor(share * (values.length - 1))] ?? 0
}
