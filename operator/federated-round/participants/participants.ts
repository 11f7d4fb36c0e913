// Finds the candidate nodes and samples a round's participants. Pure: sampling depends only on the campaign's UID,
// seed, round and attempt, so a restarted operator selects the same nodes from the same fleet.
import { hash } from 'node:crypto'
import type { ParticipantState } from '#federation/wire/generated/tributary.ts'
import type { DataProfile, FederatedRound, NodeView } from '#operator/runtime/types.ts'
import { getRateLimits, type Link, type RateLimits } from '#crds/device-profile/link.ts'
import { getEvaluatorSpec, getSeed } from '#crds/federated-round/spec-access.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { selectsNode } from '#operator/runtime/nodes.ts'
import { getOperatorType } from '../campaign-types/index.ts'
import type { NodeDataset, ModelDataConfig } from '../training-pod/dataset-config.ts'

export interface Candidate extends RateLimits {
  node: NodeView
  dataset: NodeDataset
  /** The name of the data set that supplies the labels, if they are not in `dataset` itself. */
  labelLog?: string
  /** The same object for all nodes of a profile. */
  link?: Link
  /** Set if the node only evaluates. */
  isEvaluator?: true
}

/**
 * Lists the nodes that have the data set and may train, sorted by name. If several profiles match a node, the first wins.
 * @param profiles must include those of the evaluators, whose nodes are left out
 */
export function findCandidates(
  campaign: FederatedRound,
  profiles: readonly DataProfile[],
  nodes: readonly NodeView[],
  data: ModelDataConfig = {},
): Candidate[] {
  const { participants, evaluators, dataset } = campaign.spec
  const config = getCampaignDataConfig(campaign, data)
  const { offerData } = getOperatorType(campaign.spec)
  const offers = participants.profiles
    .flatMap((name) => profiles.filter((profile) => profile.name === name))
    .flatMap((profile) => {
      const declared = findDataset(profile.spec, dataset)
      if (!declared) return []
      const { isReadable, ...offered } = offerData(declared, config, profile.spec.datasets)
      const part = {
        ...offered,
        ...(offered.dataset.labelsFrom && config.later && { labelLog: config.later.dataset }),
        ...getRateLimits(profile.spec.link, campaign.spec.transfer.linkFraction),
        ...(profile.spec.link && { link: profile.spec.link }),
      }
      const isUsable = isReadable && !isLinkUnknown(campaign, profile)
      return [{ selection: profile.spec, part, isUsable }]
    })
  const ofEvaluators = profiles.filter(({ name }) => evaluators?.profiles.includes(name))
  const found: Candidate[] = []
  for (const node of nodes) {
    if (!matchesSelector(participants.nodeSelector, node.labels)) continue
    if (ofEvaluators.some(({ spec }) => selectsNode(spec, campaign.namespace, node))) continue
    const offer = offers.find(({ selection }) => selectsNode(selection, campaign.namespace, node))
    if (offer?.isUsable && mayHaveData(node, offer.part.dataset)) found.push({ node, ...offer.part })
  }
  return found.sort((a, b) => compareNames(a.node.name, b.node.name))
}

/** Rules out sites that cannot have the data: sensor readings need a collector, and sites have no cameras. */
function mayHaveData({ site }: NodeView, { collected, frames, labelsFrom }: NodeDataset): boolean {
  if (!site || !(collected ?? labelsFrom?.table?.collected)) return true
  return site.collector !== undefined && !frames
}

/** Like `findCandidates`, for the nodes that only evaluate. */
export function findEvaluators(
  campaign: FederatedRound,
  ...fleet: [profiles: readonly DataProfile[], nodes: readonly NodeView[], data?: ModelDataConfig]
): Candidate[] {
  const spec = getEvaluatorSpec(campaign.spec)
  const found = spec ? findCandidates({ ...campaign, spec }, ...fleet) : []
  return found.map((candidate) => ({ ...candidate, isEvaluator: true }))
}

export function getCampaignDataConfig({ spec }: FederatedRound, data: ModelDataConfig = {}): ModelDataConfig {
  return getOperatorType(spec).getDataConfig(data, spec)
}

/** Whether transfer.linkFraction is set although the profile declares no link bandwidth. */
export function isLinkUnknown({ spec }: FederatedRound, profile: DataProfile): boolean {
  const wanted =
    spec.transfer.linkFraction !== undefined && findDataset(profile.spec, spec.dataset) !== undefined
  return wanted && profile.spec.link === undefined
}

function findDataset({ datasets }: DataProfile['spec'], name: string) {
  return datasets.find((entry) => entry.name === name)
}

/** Fills up to `places` at random. Nodes in `keep` (still training, or update accepted) are always included. */
export function sampleParticipants(
  campaign: FederatedRound,
  usable: readonly Candidate[],
  attempt: { round: number; attempt: number; keep: string[]; places: number },
): string[] {
  const kept = new Set(attempt.keep)
  const others = usable.map(({ node }) => node).filter(({ name }) => !kept.has(name))
  const wanted = attempt.places - attempt.keep.length
  const sampled = others
    .map(({ name }) => ({ name, rank: rankNode(campaign, attempt, name) }))
    .sort((a, b) => compareNames(a.rank, b.rank))
    .slice(0, Math.max(0, wanted))
    .map((entry) => entry.name)
  return [...attempt.keep, ...sampled].sort(compareNames)
}

/** A node's place in a random order, as hex digits. */
export function rankNode(
  campaign: FederatedRound,
  { round, attempt }: { round: number; attempt: number },
  node: string,
): string {
  return hash('sha256', `${campaign.uid}/${getSeed(campaign.spec)}/${round}/${attempt}/${node}`)
}

/** Lists nodes still training for an earlier round. Skips disconnected pods, so that they do not occupy a slot. */
export function listTrainingNodes(usable: readonly Candidate[], states: ParticipantState[]): string[] {
  const trains = ({ connected, trainsFrom }: ParticipantState): boolean => connected && trainsFrom > 0
  const training = new Set(states.filter(trains).map(({ node }) => node))
  return usable.map(({ node }) => node.name).filter((name) => training.has(name))
}

/** The name is deterministic, so the API server rejects a second training pod for the same node. */
export function getPodName(campaign: { name: string; uid: string }, node: string): string {
  const digest = hash('sha256', `${campaign.uid}/${node}`).slice(0, 12)
  return `${campaign.name.slice(0, 50).replace(/[-.]+$/, '')}-${digest}`
}

/** Compares by code unit, independent of locale. */
export function compareNames(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
