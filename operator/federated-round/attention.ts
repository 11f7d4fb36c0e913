// Builds status.participants: the nodes that need attention, with one reason each. Node problems take precedence over
// failures that the training pod reported, and those over pod problems.
import type { FederatedRoundStatus } from '#crds/federated-round.ts'
import type { ParticipantState, RoundState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { truncate } from '#operator/conditions.ts'
import type { NodeView, PodView } from '#operator/objects.ts'
import type { Observation } from './decision.ts'
import { compareNames } from './participants.ts'
import { isBuffered } from './plan.ts'
import { hinderedOf, nodeNamed, poolByName } from './pool.ts'
import { obstaclesIn, whyPending } from './usable.ts'
import type { Cause } from './usable.ts'

type Attention = NonNullable<FederatedRoundStatus['participants']>[number]

/** Maximum number of entries in status.participants. */
const MAXIMUM = 50

export function attention(seen: Observation): Attention[] {
  const { current, participants = [] } = seen.hub.kind === 'known' ? seen.hub.state : {}
  const states = new Map(participants.map((state) => [state.node, state]))
  const pods = new Map(seen.pods.map((pod) => [pod.node, pod]))
  const asked = new Set(current?.participants)
  const obstacleTo = obstaclesIn(seen)
  const found: Attention[] = []
  for (const name of suspects(seen, participants, asked)) {
    const node = nodeOf(seen, name)
    const cause = causeOf({
      node,
      obstacle: node && obstacleTo(node),
      pod: pods.get(name),
      state: states.get(name),
      round: asked.has(name) ? current : undefined,
      buffered: isBuffered(seen.campaign.spec),
    })
    if (cause) found.push({ node: name, reason: cause.reason, message: truncate(cause.message, 512) })
    if (found.length === MAXIMUM) break
  }
  return found
}

/** Lists the nodes that might have an issue, sorted by name, to avoid checking all of a large fleet. */
function suspects(seen: Observation, states: ParticipantState[], asked: ReadonlySet<string>): string[] {
  const pool = poolByName(seen)
  const odd = states.filter(({ node, otherColumns }) => otherColumns && pool.has(node))
  const hindered = hinderedOf(seen).map(({ node }) => node.name)
  return [...new Set([...asked, ...hindered, ...odd.map(({ node }) => node)])].sort(compareNames)
}

/** Returns undefined if the node does not match. While a profile is missing, any existing node counts as matching. */
function nodeOf(seen: Observation, name: string): NodeView | undefined {
  return seen.missingProfiles.length > 0 ? nodeNamed(seen, name) : poolByName(seen).get(name)?.node
}

/** Reasons that the operator can detect without the hub. */
const SEEN_WITHOUT_HUB = ['NodeNotReady', 'NodeUnreachable', 'PodPending']

/** Adds the issues that the hub last reported, for use while it is unreachable. */
export function withTold(found: Attention[], told: Attention[]): Attention[] {
  const names = new Set(found.map(({ node }) => node))
  const lasting = told.filter(({ node, reason }) => !names.has(node) && !SEEN_WITHOUT_HUB.includes(reason))
  return [...found, ...lasting].sort((a, b) => compareNames(a.node, b.node)).slice(0, MAXIMUM)
}

interface Facts {
  node: NodeView | undefined
  /** Why the node cannot train, if there is a reason. */
  obstacle: Cause | undefined
  pod: PodView | undefined
  state: ParticipantState | undefined
  /** The current round; undefined if the node is not a participant. */
  round: RoundState | undefined
  /** With FedBuff no node is late: its update counts in a later round. */
  buffered: boolean
}

function causeOf(facts: Facts): Cause | undefined {
  if (facts.obstacle) return facts.obstacle
  const { round, state } = facts
  if (!round) return columnsCause(state)
  const here = state?.round === round.round ? state : undefined
  if (here?.updateAccepted) return columnsCause(state)
  if (!facts.node) return { reason: 'NodeGone', message: 'the node was deleted or no longer matches' }
  if (here && here.failureReason !== '') return { reason: here.failureReason, message: here.failureMessage }
  const ofPod = podCause(facts)
  if (ofPod) return ofPod
  if (isOpen(round) || facts.buffered) return undefined
  return { reason: 'Late', message: `sent no update before round ${round.round} closed` }
}

/** Whether the round is still open, so that no node is late yet. */
function isOpen({ phase }: RoundState): boolean {
  return phase === Phase.SURVEYING || phase === Phase.COLLECTING
}

/** Reports a node that trains on different columns than the others. */
function columnsCause(state: ParticipantState | undefined): Cause | undefined {
  if (!state?.otherColumns) return undefined
  const message =
    "its column names or order differ from those of most nodes: list the columns in the EdgeModel's spec.inputs, or " +
    'correct the data'
  return { reason: 'ColumnsDiffer', message }
}

function podCause({ pod, state }: Facts): Cause | undefined {
  if (!pod) return { reason: 'PodPending', message: 'the training pod has not been created yet' }
  if (pod.phase === 'Failed') return { reason: 'PodFailed', message: pod.message || pod.reason }
  if (pod.phase === 'Pending' || pod.reason !== '') {
    return { reason: 'PodPending', message: whyPending(pod) }
  }
  if (!state?.connected)
    return { reason: 'NotConnected', message: 'the training pod is running but is not connected to the hub' }
  return undefined
}
