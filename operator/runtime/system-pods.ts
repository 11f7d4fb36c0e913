// Tracks Tributary's own pods in order to explain failures: the hub's pod, and agent pods that are unhealthy or old.
import { LABELS, SURGE_LABEL } from '#crds/common/names.ts'
import type { Change, ReadonlyCache } from '../kube/cache.ts'
import type { Node, Pod } from '../kube/resources.ts'
import { findOldRelease } from './image-release.ts'
import type { PodView } from './types.ts'
import { toNodeView, toPodView, trimPod } from './views.ts'

/** Selects the chart's pods and no others in its namespace. */
export const SYSTEM_POD_SELECTOR = `app.kubernetes.io/name=tributary,${LABELS.component}`

const hasComponent =
  (component: string) =>
  (pod: Pod): boolean =>
    pod.metadata.labels?.[LABELS.component] === component

const isHub = hasComponent('hub')
const isServing = hasComponent('agent')
const isFetching = hasComponent('agent-fetcher')

/** The exit code of a pod that is being replaced is no problem. */
const isUnhealthy = ({ reason, deleting }: PodView): boolean => reason !== '' && !deleting

/** To save memory, caches only the hub's pod and those agent pods that are unhealthy or may be too old. */
export function trimSystemPod(pod: Pod, edgeImage: string): Pod | undefined {
  if (isHub(pod)) return trimPod(pod)
  if (!isServing(pod) && !isFetching(pod)) return undefined
  const view = toPodView(pod)
  if (isUnhealthy(view)) return trimPod(pod)
  return findOldRelease(view, [{ image: edgeImage }]) === undefined ? undefined : keepImage(pod, view)
}

/** With a custom tag, every agent pod of the fleet is cached, so it has to be small. */
function keepImage({ apiVersion, kind, metadata }: Pod, { node, image, imageId }: PodView): Pod {
  const { name, namespace, uid, resourceVersion, deletionTimestamp } = metadata
  const component = metadata.labels?.[LABELS.component] ?? ''
  const labels = { [LABELS.component]: component }
  return {
    apiVersion,
    kind,
    metadata: { name, namespace, uid, resourceVersion, deletionTimestamp, labels },
    spec: { nodeName: node, containers: [{ name: component, image: image ?? '' }] },
    status: { containerStatuses: [{ name: component, imageID: imageId }] },
  }
}

/** Whether a change of a cached pod matters to the models: its health or image has changed, or it is being deleted. */
export function affectsModels(change: Change<Pod>): boolean {
  if (change.type !== 'modified') return true
  const now = toPodView(change.object)
  const before = toPodView(change.previous)
  return (
    isUnhealthy(now) !== isUnhealthy(before) ||
    now.imageId !== before.imageId ||
    now.deleting !== before.deleting
  )
}

/** Unhealthy agent pods by node: model servers, and the fetchers that download their models. */
export interface AgentPods {
  serving: ReadonlyMap<string, PodView>
  fetching: ReadonlyMap<string, PodView>
  /** Those of `serving` beside which an older pod may still serve. */
  surging?: ReadonlyMap<string, PodView>
}

export function indexAgentPods(pods: ReadonlyCache<Pod>): AgentPods {
  const byNode = (matches: (pod: Pod) => boolean) =>
    new Map(
      pods
        .list(matches)
        .map(toPodView)
        .filter(isUnhealthy)
        .map((pod) => [pod.node, pod]),
    )
  const surging = byNode((pod) => pod.metadata.labels?.[SURGE_LABEL] === 'true')
  return { serving: byNode(isServing), fetching: byNode(isFetching), surging }
}

/** By node, the release of each agent that may be too old, whatever the fetcher beside it reports. */
export function findOldAgents(pods: ReadonlyCache<Pod>, edgeImage: string): ReadonlyMap<string, string> {
  // A fetcher that is being replaced vouches for nobody, because its successor may report before the next plan arrives.
  const fetchers = new Map(
    pods
      .list(isFetching)
      .map(toPodView)
      .filter(({ deleting }) => !deleting)
      .map((pod) => [pod.node, pod]),
  )
  const found = new Map<string, string>()
  for (const agent of pods.list(isServing).map(toPodView)) {
    const release = findOldRelease(agent, [{ image: edgeImage }, fetchers.get(agent.node)])
    if (release !== undefined) found.set(agent.node, release)
  }
  return found
}

/** Explains why the hub may be unreachable, with a remedy. Returns undefined if its pod and node look healthy. */
export function diagnoseHub(pods: ReadonlyCache<Pod>, nodes: ReadonlyCache<Node>): string | undefined {
  const pod = pods.list(isHub)[0]
  if (!pod) return undefined
  const { name, node: nodeName, reason } = toPodView(pod)
  const node = nodes.get({ name: nodeName })
  const { ready, readySince } = node ? toNodeView(node) : { ready: 'True', readySince: '' }
  if (ready !== 'True')
    return `its pod ${name} is on node ${nodeName}, not Ready since ${readySince}. ${rescheduleHint(nodeName)}`
  return reason === '' ? undefined : `its pod ${name} is not running: ${reason}`
}

/** Kubernetes never replaces a StatefulSet pod on a lost node, because the pod may still be writing to its volume. */
function rescheduleHint(node: string): string {
  return (
    `If that node is permanently down and the hub's volume is not on its disk, reschedule the pod with: kubectl taint node ${node} ` +
    'node.kubernetes.io/out-of-service=nodeshutdown:NoExecute'
  )
}
