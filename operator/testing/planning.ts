// Builders for tests and benchmarks of round planning.
import type { Link } from '#crds/device-profile/link.ts'
import {
  CampaignSizes,
  NodeFacts,
  type NodeHistory,
  RoundState_Phase as Phase,
} from '#federation/wire/generated/tributary.ts'
import type { Observation } from '../federated-round/types.ts'
import type { DataProfile } from '../runtime/types.ts'
import { aCampaign, aHubState, aNode, anObservation, aProfile, aRoundState } from './builders.ts'

/** 6.65 MB as float32. */
const PARAMETERS = 1_663_370
const BYTES = 4 * PARAMETERS

export interface FleetOptions {
  /** Default: a, b and c. */
  nodes?: string[]
  /** By node name. The other nodes declare no link. */
  links?: Record<string, Link>
  facts?: NodeFacts[]
  participants?: object
  spec?: object
  /** The last finished round. */
  done?: number
}

export function someFacts(
  node: string,
  history?: Partial<NodeHistory>,
  rest: Partial<NodeFacts> = {},
): NodeFacts {
  return NodeFacts.fromPartial({ node, ...(history && { history }), ...rest })
}

function aLinkProfile(node: string, link: Link): DataProfile {
  return aProfile({ name: node, spec: { ...aProfile().spec, nodeSelector: { matchLabels: { node } }, link } })
}

/** A campaign with a quorum of 2 and a deadline of 10 minutes, on a hub that supports planning. */
export function aFleet(options: FleetOptions = {}, changes: Partial<Observation> = {}): Observation {
  const { nodes = ['a', 'b', 'c'], links = {}, facts = [], participants, spec, done } = options
  const profiles = [...Object.entries(links).map(([node, link]) => aLinkProfile(node, link)), aProfile()]
  const current =
    done === undefined ? undefined : aRoundState({ round: done, phase: Phase.DONE, participants: [] })
  return anObservation({
    campaign: aCampaign({
      rounds: 1000,
      completion: { minUpdates: 2 },
      participants: { profiles: profiles.map(({ name }) => name), ...participants },
      ...spec,
    }),
    model: { uid: 'uid-model', admitted: 'Yes', message: '', agents: [], parameterCount: PARAMETERS },
    profiles,
    nodes: nodes.map((node) => aNode(node, { labels: { site: 'north', node } })),
    hub: aHubState({ known: current !== undefined, current }),
    planning: {
      nodes: facts,
      sizes: CampaignSizes.fromPartial({ parameterBytes: BYTES, trainableBytes: BYTES }),
    },
    ...changes,
  })
}

export const nameNodes = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => `n${String(index).padStart(5, '0')}`)
