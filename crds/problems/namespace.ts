// The reason that campaigns and profiles share while their namespace is being deleted.
import { warning } from './advice.ts'

export const NAMESPACE_TERMINATING = {
  message: (namespace: string): string =>
    `namespace ${namespace} is being deleted; the operator creates no pods there, and force-deletes its pods on unreachable nodes`,
  advice: warning(
    "The namespace is being deleted. Tributary's pods on unreachable nodes are force-deleted. A kubelet stops these pods when it reconnects. On a KubeEdge node, you must remove them yourself.",
    'Wait. If the namespace does not disappear, its conditions say what is left in it. An EdgeModel can be deleted only while the hub is running.',
    'kubectl describe namespace {namespace}',
  ),
}
