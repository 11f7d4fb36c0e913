// What a row says about a reason of a node, and the commands that its advice offers. {node} is the first such node.
import { type Advice, warning } from '../advice.ts'

export type Trait =
  | 'Offline' // Kubernetes has marked the node, so its pods' statuses may be stale.
  | 'Unreachable' // The model's metrics count the agent as unreachable, not as failing.
  | 'Behind' // The model's metrics count the agent as behind, not as failing.
  | 'Benign' // It resolves by itself, so the model emits no event and does not count it as a failure.
  | 'Quiet' // It is normal while a pod starts, or concerns all nodes alike, so the campaign emits no event.
  | 'Weak' // Healthy nodes have it too, so it explains a problem only if no other reason does.
  | 'WithoutHub' // The operator detects it without the hub.
  | 'Unselected' // The status lists the node whether or not it takes part in the round.
  | 'Excluded' // The campaign does not ask the node, on purpose.
  | 'Lasting' // The node's data or disk causes it, so it is expected to recur in the next round.
  | 'Logged' // A container trainer's log explains it.

export interface NodeAdvice extends Advice {
  readonly traits?: readonly Trait[] | undefined
  /** Replaces `next` once the campaign has ended and its pods are gone. */
  readonly nextWithoutPod?: string
}

export const ON_NODE = '--field-selector spec.nodeName={node}'
const POD = `-n {namespace} -l tributary.dev/federated-round={uid},app.kubernetes.io/component=training ${ON_NODE}`
export const DESCRIBE_POD = `kubectl describe $(kubectl get pods ${POD} -o name) -n {namespace}`
export const POD_LOG = `kubectl logs -n {namespace} $(kubectl get pods ${POD} -o name) --all-containers --tail=50`
export const DELETE_POD = `kubectl delete pods ${POD}`
/** Includes the edge controllers. */
export const DELETE_CAMPAIGN_PODS =
  'kubectl delete pods -n {namespace} -l tributary.dev/federated-round={uid}'
/** The newest, because a node has two while one replaces the other. */
const systemPod = (component: string): string =>
  `$(kubectl get pods -n {system} -l app.kubernetes.io/component=${component} ${ON_NODE} --sort-by=.metadata.creationTimestamp -o name | tail -n 1)`
export const DESCRIBE_AGENT = `kubectl describe -n {system} ${systemPod('agent')}`
export const AGENT_LOG = `kubectl logs -n {system} ${systemPod('agent')} --tail=50`
export const FETCHER_LOG = `kubectl logs -n {system} ${systemPod('agent-fetcher')} --tail=50`

/** A warning whose next step is possible only while the pod exists. */
export const needsPod = (cause: string, next = "Read the pod's log.", command = POD_LOG): NodeAdvice => ({
  ...warning(cause, next, command),
  nextWithoutPod: "Correct what the node's message says.",
})
