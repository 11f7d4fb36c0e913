// The fix of each failed check, and its command. Pure.
import { formatCommand } from '#local/folder/trainers.ts'
import { splitDatasetPath } from '#operator/federated-round/training-pod/profile-config.ts'
import { USER } from '#operator/pods/edge-pod.ts'
import { toNodeView } from '#operator/runtime/views.ts'
import type { Subject } from './types.ts'

const EXCLUDE = "exclude the node in the DeviceProfile's nodeSelector"

const FIXES = {
  NodeOffline: 'Check its power and network, and restart its kubelet.',
  NodeCordoned: 'Uncordon it.',
  NodeUnsuitable: `Add its taint to spec.template.tolerations if it has one, or ${EXCLUDE}.`,
  PodRejected: "Change the namespace's quota or policy, or spec.template.",
  PodFailed: "Read the pod's events. The edge image must be as new as this command.",
  PodSecurity: 'Allow privileged pods there.',
  ImageUnusable:
    "Copy the release's archive to the node and import it, or correct the chart's image.edgeAgent or spec.template.imagePullSecrets.",
  HubUnreachable:
    "Check the chart's hub.address and proxy.edge, and open the port in every firewall on the way. The command opens the node's own until it reboots.",
  HubUntrusted: 'Make the proxy or load balancer on the way pass TCP through. The command shows who answers.',
  TokenRejected: "Read the hub's log.",
  ClockWrong: "Synchronize it, and that of the hub's node.",
  MemoryLimitLow: 'Raise spec.template.resources.limits.memory.',
  NodeMemoryLow: `Stop other pods, lower the request (spec.template.resources) or the need (batchSize), or ${EXCLUDE}.`,
  DiskLow: "Free space, or change the chart's training.storePath. The command lists the largest directories.",
  DataMissing: "Copy the node's data there, or correct the DeviceProfile's hostPath.",
  DataDenied: 'Grant it access. With SELinux, also label the files.',
  ColumnsMissing: "Correct the file's header, or set the data set's rename or csv.header.",
  DataUnusable:
    'Correct the data or the data set. `tributary data inspect` on a copy shows the numbers that N hides.',
}
export type Reason = keyof typeof FIXES

export const isSite = ({ node }: Subject): boolean => toNodeView(node).site !== undefined

export const allowPrivileged = (namespace: string): string =>
  `kubectl label --overwrite namespace ${namespace} pod-security.kubernetes.io/enforce=privileged`

export function getFix(reason: Reason, subject: Subject): { fix: string; command: string; onNode: boolean } {
  const { node, campaign, system, edit } = subject
  if (isSite(subject) && reason !== 'ColumnsMissing')
    return { fix: "Tell the site's owner.", command: 'tributary site status', onNode: true }
  const onNode = listNodeCommands(subject)[reason]
  const others: Partial<Record<Reason, string>> = {
    NodeCordoned: `kubectl uncordon ${node.metadata.name}`,
    PodFailed: `kubectl get events -n ${campaign.namespace} --field-selector involvedObject.kind=Pod`,
    PodSecurity: allowPrivileged(campaign.namespace),
    TokenRejected: `kubectl logs -n ${system} statefulset/tributary-hub --tail=50`,
    ColumnsMissing: edit.profile,
    DataUnusable: edit.data,
  }
  return {
    fix: FIXES[reason],
    command: onNode ?? others[reason] ?? edit.campaign,
    onNode: onNode !== undefined,
  }
}

function listNodeCommands({ node, dataset, settings }: Subject): Partial<Record<Reason, string>> {
  const { architecture, kubeletVersion = '' } = node.status?.nodeInfo ?? {}
  const isK3s = kubeletVersion.includes('k3s')
  const path = formatCommand([dataset.hostPath])
  const dir = formatCommand([splitDatasetPath(dataset).dir])
  const { proxy = '', hubAddress = 'hub' } = settings ?? {}
  const { hostname, port } = new URL(proxy.includes('://') ? proxy : `tcp://${proxy || hubAddress}`)
  const iptables = hostname.startsWith('[')
    ? `ip6tables -d ${hostname.slice(1, -1)}`
    : `iptables -d ${hostname}`
  return {
    NodeOffline: `sudo systemctl restart ${isK3s ? 'k3s-agent' : 'kubelet'}`,
    // K3s protects only the images in its own directory from garbage collection.
    ImageUnusable: isK3s
      ? `sudo tar -xC /var/lib/rancher/k3s -f k3s-edge-*-${architecture}.tar`
      : `sudo ctr --namespace k8s.io images import edge-agent-*-${architecture}.tar`,
    HubUnreachable: `sudo ${iptables} -p tcp --dport ${port || 80} -I FORWARD -j ACCEPT`,
    HubUntrusted: `openssl s_client -connect ${hubAddress} </dev/null | openssl x509 -noout -issuer`,
    ClockWrong: 'sudo timedatectl set-ntp true',
    // Pruning images would delete those that a node without a registry cannot get again.
    DiskLow: 'sudo du -xhd2 /var | sort -h | tail',
    DataMissing: `sudo ${dataset.files ? 'cp -rT DIRECTORY' : `install -D -m 640 -g ${USER} FILE`} ${path}`,
    DataDenied: dataset.files
      ? `sudo setfacl -R -m u:${USER}:rX ${dir}`
      : `sudo chgrp ${USER} ${path} && sudo chmod g+r ${path} && sudo chmod o+x ${dir}`,
  }
}
