// Finds running edge pods that cannot reload the hub's CAs and lack the current one. They cannot connect, so they cannot
// report this themselves, and would look like nodes with a network problem.
import { LABELS } from '#crds/common/names.ts'
import { KEYS_CHANGED } from '#crds/problems/nodes/classify.ts'
import type { Pod } from '../kube/resources.ts'

export interface HubCertificate {
  /** PEM of its certificate authority. */
  authority: string
  createdAt: number
}

/** Covers the rounding of timestamps, and the time that a kubelet takes to see a new pod. */
const MARGIN_MS = 10_000

/** Gives such a pod the reason `KeysChanged`, which its view then shows like any other problem. */
export function markChangedKeys(pod: Pod, certificate: HubCertificate | undefined): Pod {
  if (!certificate || pod.status?.phase !== 'Running' || !trustsAnother(pod, certificate)) return pod
  const message = `pod ${pod.metadata.name} trusts an earlier certificate of the hub: delete the pod, or restore the Secret tributary-hub-tls`
  return { ...pod, status: { ...pod.status, reason: KEYS_CHANGED, message } }
}

/** Whether the pod gets the keys as files that the kubelet updates. An older image ignores them. */
export function followsTrust({ spec }: Pod): boolean {
  const sources =
    spec?.volumes?.find(({ name }) => name === 'token' || name === 'trust')?.projected?.sources ?? []
  return sources.some((source) => source.downwardAPI ?? source.configMap)
}

function trustsAnother(pod: Pod, { authority, createdAt }: HubCertificate): boolean {
  if (followsTrust(pod)) return false
  // A fetcher gets the CA from a ConfigMap when its container starts. Other pods have it in their spec.
  if (pod.metadata.labels?.[LABELS.component] === 'agent-fetcher')
    return getContainerStart(pod) + MARGIN_MS < createdAt
  const variables = pod.spec?.containers.flatMap(({ env = [] }) => env) ?? []
  const lacks = (pem: string): boolean => !pem.replaceAll(/\s/g, '').includes(authority.replaceAll(/\s/g, ''))
  return variables.some(({ name, value = authority }) => name === 'TRIBUTARY_HUB_CA' && lacks(value))
}

/** Corrects for a node whose clock is behind, which accepts a pod before its creation. NaN if nothing runs. */
function getContainerStart({ metadata, status = {} }: Pod): number {
  const behindMs = Date.parse(metadata.creationTimestamp ?? '') - Date.parse(status.startTime ?? '')
  return Date.parse(status.containerStatuses?.[0]?.state?.running?.startedAt ?? '') + Math.max(behindMs, 0)
}
