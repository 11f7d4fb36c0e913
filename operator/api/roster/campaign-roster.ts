// The roster of a campaign: every node that could train or evaluate, with the state of its training pod.
import { COMPONENTS, LABELS } from '#crds/common/names.ts'
import { DEFAULT_ZONE_LABEL, getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import { listProfileNames } from '#crds/federated-round/spec-access.ts'
import { classifyTrainer, classifyTrainingPod, KEYS_CHANGED } from '#crds/problems/nodes/classify.ts'
import { toApiCause } from '#crds/problems/nodes/describe.ts'
import type { NodeCause, NodeRoster } from '#federation/wire/node-roster.ts'
import { toSitePod } from '#operator/federated-round/participants/sites.ts'
import {
  type Candidate,
  findCandidates,
  findEvaluators,
} from '../../federated-round/participants/participants.ts'
import { getModelDataConfig } from '../../federated-round/training-pod/dataset-config.ts'
import { findObstacle } from '../../pods/taints.ts'
import type { Caches } from '../../runtime/caches.ts'
import type { FederatedRoundResource } from '../../runtime/custom-resources.ts'
import type { FederatedRound, NodeView, PodView } from '../../runtime/types.ts'
import { hasEnded, toDataProfile, toNodeViews, toTrainingPodView } from '../../runtime/views.ts'
import { readExclusions } from './exclusions.ts'
import { groupNodes } from './groups.ts'
import { resolveCampaign } from '../../federated-round/settings.ts'

type CampaignCaches = Pick<Caches, 'nodes' | 'pods' | 'profiles' | 'models'>

export function buildCampaignRoster(
  { caches, nowMs }: { caches: CampaignCaches; nowMs: number },
  resource: FederatedRoundResource,
): NodeRoster {
  const campaign = resolveCampaign(caches, resource)
  const { hierarchy, task } = campaign.spec
  const zoneLabel = getZoneSettings(hierarchy)?.nodeLabel ?? task?.statistics?.zoneLabel ?? DEFAULT_ZONE_LABEL
  const pods = indexTrainingPods(caches, campaign)
  const exclusions = readExclusions(campaign.status ?? {})
  const nodes = listCandidates(caches, campaign).map(({ node, isEvaluator }) => {
    const pod = pods.get(node.name) ?? toSitePod(campaign, node)
    const cause = pod ? diagnosePod(campaign, pod, nowMs) : explainAbsence(campaign, node)
    const exclusion = isEvaluator ? undefined : exclusions.find(node.name)
    return { node, cause, exclusion, startedMs: pod?.createdAt ?? 0 }
  })
  const { groups, notes } = groupNodes(nodes, zoneLabel, nowMs)
  return { groups, notes: [...notes, ...exclusions.notes], hasEnded: hasEnded(resource) }
}

function listCandidates({ profiles, models, nodes }: CampaignCaches, campaign: FederatedRound): Candidate[] {
  const { namespace, spec } = campaign
  const found = listProfileNames(spec).flatMap((name) => profiles.get({ namespace, name }) ?? [])
  const model = spec.modelRef && models.get({ namespace, name: spec.modelRef.name })
  const fleet = [
    found.map((profile) => toDataProfile(profile)),
    toNodeViews(nodes.list()),
    model && getModelDataConfig(model.spec),
  ] as const
  return [...findCandidates(campaign, ...fleet), ...findEvaluators(campaign, ...fleet)]
}

function indexTrainingPods(
  { pods }: CampaignCaches,
  { namespace, uid }: FederatedRound,
): Map<string, PodView> {
  const own = pods.list(
    ({ metadata }) =>
      metadata.labels?.[LABELS.federatedRound] === uid &&
      metadata.labels[LABELS.component] !== COMPONENTS.controller &&
      metadata.namespace === namespace &&
      metadata.deletionTimestamp === undefined,
  )
  return new Map(own.map(toTrainingPodView).map((pod) => [pod.node, pod]))
}

function diagnosePod({ namespace }: FederatedRound, pod: PodView, now: number): NodeCause | undefined {
  const trainer = pod.reason === KEYS_CHANGED ? undefined : classifyTrainer(namespace, pod, now)
  const problem = trainer ?? classifyTrainingPod(pod)
  if (!problem) return pod.phase === 'Succeeded' ? { state: 'Idle' } : undefined
  return toApiCause(problem.reason === 'PodPending' && pod.reason === '' ? 'Pending' : 'Failed', problem)
}

function explainAbsence({ spec }: FederatedRound, node: NodeView): NodeCause {
  if (spec.suspend) return toApiCause('Idle', { reason: 'Suspended' })
  const obstacle = findObstacle(node, spec.template.tolerations)
  return obstacle ? toApiCause('Idle', { reason: 'NodeNotReady', ...obstacle }) : { state: 'Idle' }
}
