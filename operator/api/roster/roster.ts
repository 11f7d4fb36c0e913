// Builds the roster of an object's nodes from the operator's caches. It reads only the object's own pods and profiles,
// and the agents' pods, whose messages it leaves out because agents serve all namespaces.
import { DEFAULT_ZONE_LABEL } from '#crds/federated-round/hierarchy.ts'
import { KEYS_CHANGED } from '#crds/problems/nodes/classify.ts'
import { toApiCause } from '#crds/problems/nodes/describe.ts'
import type { NodeCause, NodeRoster } from '#federation/wire/node-roster.ts'
import type { Resource } from '#federation/wire/subresources.ts'
import type { NodeSelection } from '#operator/runtime/nodes.ts'
import { listServers } from '#operator/runtime/sites.ts'
import { isCollectorOf, toleratesNode } from '../../device-profile/collector-pods.ts'
import { needsCollectors } from '#collection/collector-config.ts'
import type { CollectorPodSettings } from '../../device-profile/daemon-set.ts'
import type { KubeObject } from '../../kube/types.ts'
import type { Caches } from '../../runtime/caches.ts'
import type {
  DeviceProfileResource,
  EdgeModelResource,
  FederatedRoundResource,
} from '../../runtime/custom-resources.ts'
import { selectNodes } from '../../runtime/nodes.ts'
import { indexAgentPods } from '../../runtime/system-pods.ts'
import type { NodeView } from '../../runtime/types.ts'
import { toNodeViews, toObserved, toPodView } from '../../runtime/views.ts'
import { buildCampaignRoster } from './campaign-roster.ts'
import { groupNodes } from './groups.ts'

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

function buildModelRoster(sources: RosterSources, model: EdgeModelResource): NodeRoster {
  const { spec, createdAt, namespace } = toObserved(model)
  if (!spec.serving)
    return { groups: [], notes: ['no node serves the model, because it has no spec.serving'] }
  const { serving, fetching } = indexAgentPods(sources.caches.ownPods)
  return buildDaemonRoster(sources, { ...spec.serving, namespace }, createdAt, ({ name }) => {
    const pod = serving.get(name) ?? fetching.get(name)
    return (
      pod && toApiCause('Failed', pod.reason === KEYS_CHANGED ? pod : { reason: pod.reason, agentPod: pod })
    )
  })
}

function buildProfileRoster(sources: RosterSources, profile: DeviceProfileResource): NodeRoster {
  const { caches, collector } = sources
  const { spec, createdAt, ...identity } = toObserved(profile)
  if (!needsCollectors(profile))
    return {
      groups: [],
      notes: ['the profile has no collectors, because it has no sensors or microcontrollers'],
    }
  if (!collector) return { groups: [], notes: ['a local run starts no collectors'] }
  const failing = caches.pods.list(isCollectorOf(identity)).map(toPodView)
  const pods = new Map(failing.filter(({ deleting }) => !deleting).map((pod) => [pod.node, pod]))
  return buildDaemonRoster(sources, { ...identity, nodeSelector: spec.nodeSelector }, createdAt, (node) => {
    const pod = pods.get(node.name)
    if (pod) return toApiCause('Failed', pod)
    return toleratesNode(collector, node) ? undefined : toApiCause('Idle', { reason: 'TaintNotTolerated' })
  })
}

function buildDaemonRoster(
  { caches, nowMs }: RosterSources,
  selection: NodeSelection & { namespace: string },
  createdMs: number,
  diagnose: (node: NodeView) => NodeCause | undefined,
): NodeRoster {
  const nodes = selectNodes(
    selection,
    selection.namespace,
    listServers(toNodeViews(caches.nodes.list())),
  ).map((node) => ({
    node,
    cause: diagnose(node),
    // A DaemonSet's pod starts when both its object and its node exist.
    startedMs: Math.max(createdMs, Date.parse(node.readySince) || 0),
  }))
  return groupNodes(nodes, DEFAULT_ZONE_LABEL, nowMs)
}
