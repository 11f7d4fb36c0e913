// Builds the roster of an object's nodes from the operator's caches. It reads only the object's own pods and profiles,
// and the agents' pods, whose messages it leaves out because agents serve all namespaces.
import { DEFAULT_ZONE_LABEL } from '#crds/federated-round/hierarchy.ts'
import type { NodeCause, NodeRoster } from '#federation/wire/node-roster.ts'
import type { Resource } from '#federation/wire/subresources.ts'
import { isCollectorOf, toleratesNode } from '../../device-profile/collector-pods.ts'
import { needsCollectors } from '../../device-profile/collector-config.ts'
import type { CollectorPodSettings } from '../../device-profile/daemon-set.ts'
import type { KubeObject } from '../../kube/types.ts'
import type { Caches } from '../../runtime/caches.ts'
import type {
  DeviceProfileResource,
  EdgeModelResource,
  FederatedRoundResource,
} from '../../runtime/custom-resources.ts'
import { selectNodes } from '../../runtime/nodes.ts'
import { KEYS_CHANGED } from '../../runtime/changed-keys.ts'
import { indexAgentPods } from '../../runtime/system-pods.ts'
import type { NodeView } from '../../runtime/types.ts'
import { toNodeViews, toObserved, toPodView } from '../../runtime/views.ts'
import { buildCampaignRoster } from './campaign-roster.ts'
import { getDaemonStart, groupNodes } from './groups.ts'

export interface RosterSources {
  readonly caches: Pick<Caches, 'nodes' | 'pods' | 'ownPods' | 'profiles' | 'models'>
  /** Absent if collectors are off, as in a local run. */
  readonly collector: CollectorPodSettings['collector'] | undefined
  readonly nowMs: number
}

export function buildRoster(sources: RosterSources, resource: Resource, object: KubeObject): NodeRoster {
  switch (resource) {
    case 'federatedrounds':
      return buildCampaignRoster(sources, object as FederatedRoundResource)
    case 'edgemodels':
      return buildModelRoster(sources, object as EdgeModelResource)
    case 'deviceprofiles':
      return buildProfileRoster(sources, object as DeviceProfileResource)
  }
}

function buildModelRoster({ caches, nowMs }: RosterSources, model: EdgeModelResource): NodeRoster {
  const { spec, createdAt } = toObserved(model)
  if (!spec.serving)
    return { groups: [], notes: ['no node serves the model, because it has no spec.serving'] }
  const { serving, fetching } = indexAgentPods(caches.ownPods)
  const diagnose = ({ name }: NodeView): NodeCause | undefined => {
    const pod = serving.get(name) ?? fetching.get(name)
    if (pod?.reason === KEYS_CHANGED) return { state: 'Failed', reason: pod.reason, message: pod.message }
    return (
      pod && { state: 'Failed', reason: pod.reason, message: `the agent's pod ${pod.name} is not running` }
    )
  }
  const nodes = selectNodes(spec.serving.nodeSelector, toNodeViews(caches.nodes.list())).map((node) => ({
    node,
    cause: diagnose(node),
    startedMs: getDaemonStart(createdAt, node),
  }))
  return groupNodes(nodes, DEFAULT_ZONE_LABEL, nowMs)
}

const NOT_TOLERATED: NodeCause = {
  state: 'Idle',
  reason: 'TaintNotTolerated',
  message: "the node has a taint that the chart's collector.tolerations does not tolerate",
}

function buildProfileRoster(
  { caches, collector, nowMs }: RosterSources,
  profile: DeviceProfileResource,
): NodeRoster {
  const { spec, createdAt, ...identity } = toObserved(profile)
  if (!needsCollectors(profile))
    return {
      groups: [],
      notes: ['the profile has no collectors, because it has no sensors or microcontrollers'],
    }
  if (!collector) return { groups: [], notes: ['a local run starts no collectors'] }
  const failing = caches.pods.list(isCollectorOf(identity)).map(toPodView)
  const pods = new Map(failing.filter(({ deleting }) => !deleting).map((pod) => [pod.node, pod]))
  const diagnose = (node: NodeView): NodeCause | undefined => {
    const pod = pods.get(node.name)
    if (pod) return { state: 'Failed', reason: pod.reason, message: pod.message }
    return toleratesNode(collector, node) ? undefined : NOT_TOLERATED
  }
  const nodes = selectNodes(spec.nodeSelector, toNodeViews(caches.nodes.list())).map((node) => ({
    node,
    cause: diagnose(node),
    startedMs: getDaemonStart(createdAt, node),
  }))
  return groupNodes(nodes, DEFAULT_ZONE_LABEL, nowMs)
}
