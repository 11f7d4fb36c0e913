// Draws the participants of an attempt from the eligible nodes. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { rankNode, sampleParticipants } from '../participants/participants.ts'
import type { Observation } from '../types.ts'
import { assessNodes } from './exclusions.ts'
import { findFacts } from './facts.ts'
import { getExpectedSeconds } from './node-time.ts'
import { drawByUtility } from './utility.ts'

/** The leading hex digits of a rank that fit into a double. */
const RANK_DIGITS = 13

interface Attempt {
  round: number
  attempt: number
  /** Nodes that take part in any case, because they are still training or their update is accepted. */
  keep: string[]
}

/** Infinity if every node is asked. */
function countPlaces({ perRound = Infinity, overProvision = 1 }: FederatedRoundSpec['participants']): number {
  // 10 * 1.1 is slightly more than 11.
  return Math.ceil(perRound * overProvision - 1e-9)
}

export function selectParticipants(observed: Observation, attempt: Attempt): string[] {
  const { campaign } = observed
  const { eligible, recalled } = assessNodes(observed)
  const places = countPlaces(campaign.spec.participants)
  const keep =
    campaign.spec.participants.selection?.type === 'Utility'
      ? [...attempt.keep, ...selectByUtility(observed, attempt, places - attempt.keep.length)]
      : sampleParticipants(campaign, eligible, { ...attempt, places })
  return sampleParticipants(campaign, recalled, { ...attempt, keep, places })
}

function selectByUtility(observed: Observation, attempt: Attempt, places: number): string[] {
  const kept = new Set(attempt.keep)
  const others = assessNodes(observed).eligible.filter(({ node }) => !kept.has(node.name))
  if (places >= others.length) return others.map(({ node }) => node.name)
  const contenders = others.map((candidate) => {
    const { name } = candidate.node
    const rank = Number.parseInt(rankNode(observed.campaign, attempt, name).slice(0, RANK_DIGITS), 16)
    const random = (rank + 0.5) / 16 ** RANK_DIGITS
    const seconds = getExpectedSeconds(observed, candidate)
    return { name, random, seconds, history: findFacts(observed, name)?.history }
  })
  return drawByUtility(contenders, Math.max(0, places), attempt.round)
}
