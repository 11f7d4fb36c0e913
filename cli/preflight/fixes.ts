// Fills in the fix of a failed check, and its command. Pure.
import {
  PREFLIGHT_ADVICE,
  type PreflightFacts,
  type PreflightReason,
  type PreflightRow,
} from '#crds/problems/preflight.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { splitDatasetPath } from '#operator/federated-round/training-pod/profile-config.ts'
import { USER } from '#operator/pods/edge-pod.ts'
import { toNodeView } from '#operator/runtime/views.ts'
import type { Subject } from './types.ts'

export const isSite = ({ node }: Subject): boolean => toNodeView(node).site !== undefined

export function getFix(
  reason: PreflightReason,
  subject: Subject,
): { fix: string; command: string; onNode: boolean } {
  if (isSite(subject) && reason !== 'ColumnsMissing')
    return { fix: "Tell the site's owner.", command: 'tributary site status', onNode: true }
  const { next, command, onNode }: PreflightRow = PREFLIGHT_ADVICE[reason]
  return {
    fix: next,
    command: (onNode ?? command)?.(listFacts(subject)) ?? subject.edit.campaign,
    onNode: onNode !== undefined,
  }
}

function listFacts({ node, campaign, system, dataset, settings, edit }: Subject): PreflightFacts {
  const { architecture, kubeletVersion = '' } = node.status?.nodeInfo ?? {}
  const { proxy = '', hubAddress = 'hub', image = 'IMAGE' } = settings ?? {}
  const { hostname, port } = new URL(proxy.includes('://') ? proxy : `tcp://${proxy || hubAddress}`)
  return {
    node: node.metadata.name,
    namespace: campaign.namespace,
    system,
    hubAddress,
    iptables: hostname.startsWith('[') ? `ip6tables -d ${hostname.slice(1, -1)}` : `iptables -d ${hostname}`,
    port: port || '80',
    path: formatCommand([dataset.hostPath]),
    dir: formatCommand([splitDatasetPath(dataset).dir]),
    image: formatCommand([image]),
    architecture,
    isK3s: kubeletVersion.includes('k3s'),
    hasFiles: Boolean(dataset.files),
    user: USER,
    edit,
  }
}
