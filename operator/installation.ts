// The pods of this installation, as far as they explain trouble: where the hub runs, and agents that do not.
import { LABELS } from '#crds/names.ts'
import type { ReadonlyCache } from './kube/cache.ts'
import type { Node, Pod } from './kube/resources.ts'
import type { PodView } from './objects.ts'
import { nodeView, podView, smallPod } from './views.ts'

/** The chart's pods, and no others in its namespace. */
export const OWN_PODS = `app.kubernetes.io/name=tributary,${LABELS.component}`

const isOf =
  (component: string) =>
  (pod: Pod): boolean =>
    pod.metadata.labels?.[LABELS.component] === component

const isHub = isOf('hub')
const isServing = isOf('agent')
const isFetching = isOf('agent-fetcher')

/** Keeps the hub's pod and agents in trouble: a fleet's healthy agents would only take memory. A pod that is being replaced is no trouble. */
export function tellingPod(pod: Pod): Pod | undefined {
  if (isHub(pod)) return smallPod(pod)
  if (pod.metadata.deletionTimestamp !== undefined) return undefined
  return (isServing(pod) || isFetching(pod)) && podView(pod).reason !== '' ? smallPod(pod) : undefined
}

/** Pods of agents that do not run, by node: those that serve, and those that fetch models for them from the hub. */
export interface AgentPods {
  serving: ReadonlyMap<string, PodView>
  fetching: ReadonlyMap<string, PodView>
}

export function agentPodsOf(pods: ReadonlyCache<Pod>): AgentPods {
  const byNode = (matches: (pod: Pod) => boolean) =>
    new Map(pods.list(matches).map((pod) => [podView(pod).node, podView(pod)]))
  return { serving: byNode(isServing), fetching: byNode(isFetching) }
}

/** Why the hub may not answer, and what to do about it; undefined when its pod and node look well. */
export function whyHubIsAway(pods: ReadonlyCache<Pod>, nodes: ReadonlyCache<Node>): string | undefined {
  const pod = pods.list(isHub)[0]
  if (!pod) return undefined
  const { name, node: nodeName, reason } = podView(pod)
  const node = nodes.get({ name: nodeName })
  const { ready, readySince } = node ? nodeView(node) : { ready: 'True', readySince: '' }
  if (ready !== 'True')
    return `its pod ${name} is on node ${nodeName}, not Ready since ${readySince}. ${moving(nodeName)}`
  return reason === '' ? undefined : `its pod ${name} does not run: ${reason}`
}

/** Kubernetes never replaces a StatefulSet's pod by itself when its node is gone: it may still run, and write to its volume. */
function moving(node: string): string {
  return (
    'If that node is off and stays off, have the pod started elsewhere: ' +
    `kubectl taint node ${node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`
  )
}
