// The reason that campaigns and profiles share while their namespace is being deleted.
import { warning } from './advice.ts'

export const NAMESPACE_TERMINATING = {
  message: (namespace: string): string =>
    `namespace ${namespace} is being deleted; the operator creates no pods there, and force-deletes its pods on unreachable nodes`,
  advice: warning(
    "The namespace is being deleted. Tributary's pods on unreachable nodes are force-deleted. A kubelet stops them when it reconnects, but KubeEdge keeps them until you remove them from the node.",
    "Wait. If the namespace stays, its conditions say what is left. An EdgeModel's deletion needs the hub.",
    'kubectl describe namespace {namespace}',
  ),
}
