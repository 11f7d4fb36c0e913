// The reasons of `tributary preflight`. No condition has them, so a row holds only the next step and its command.
import { type Advice, fillText } from './advice.ts'
import { HUB_LOG } from './commands.ts'

type Text = 'node' | 'namespace' | 'system' | 'hubAddress' | 'iptables' | 'port' | 'path' | 'dir' | 'image'

/** `path`, `dir` and `image` are quoted for a shell. */
export interface PreflightFacts extends Readonly<Record<Text, string>> {
  readonly architecture: string | undefined
  readonly isK3s: boolean
  /** Whether the data set is a directory of files. */
  readonly hasFiles: boolean
  readonly user: number
  readonly edit: { readonly profile: string; readonly data: string }
}

export interface PreflightRow extends Pick<Advice, 'next'> {
  /** Default: the command that edits the campaign. */
  readonly command?: (facts: PreflightFacts) => string
  /** Replaces `command` with one that the user runs on the node. */
  readonly onNode?: (facts: PreflightFacts) => string
}

const EXCLUDE = "exclude the node in the DeviceProfile's nodeSelector"

export const allowPrivileged = (namespace: string): string =>
  `kubectl label --overwrite namespace ${namespace} pod-security.kubernetes.io/enforce=privileged`

export const PREFLIGHT_ADVICE = {
  NodeOffline: {
    next: 'Check its power and network, and restart its kubelet.',
    onNode: ({ isK3s }) => `sudo systemctl restart ${isK3s ? 'k3s-agent' : 'kubelet'}`,
  },
  NodeCordoned: { next: 'Uncordon it.', command: ({ node }) => `kubectl uncordon ${node}` },
  NodeUnsuitable: { next: `Add its taint to spec.template.tolerations if it has one, or ${EXCLUDE}.` },
  PodRejected: { next: "Change the namespace's quota or policy, or spec.template." },
  PodFailed: {
    next: "Read the pod's events. The edge image must be as new as this command.",
    command: ({ namespace }) => `kubectl get events -n ${namespace} --field-selector involvedObject.kind=Pod`,
  },
  PodSecurity: {
    next: 'Allow privileged pods there.',
    command: ({ namespace }) => allowPrivileged(namespace),
  },
  ImageUnusable: {
    next: "Copy the release's archive to the node and import it, or correct the chart's image.edgeAgent or spec.template.imagePullSecrets.",
    // The kubelet deletes unused images unless they are pinned. K3s pins the images that it imports from its directory.
    onNode: ({ isK3s, architecture, image }) =>
      isK3s
        ? `sudo tar -xmC /var/lib/rancher/k3s -f k3s-edge-*-${architecture}.tar`
        : `sudo ctr --namespace k8s.io images import edge-agent-*-${architecture}.tar && sudo ctr --namespace k8s.io images label ${image} io.cri-containerd.pinned=pinned`,
  },
  HubUnreachable: {
    next: "Check the chart's hub.address and proxy.edge, and open the port in every firewall on the way. The command opens the node's own until it reboots.",
    onNode: ({ iptables, port }) => `sudo ${iptables} -p tcp --dport ${port} -I FORWARD -j ACCEPT`,
  },
  HubUntrusted: {
    next: 'Make the proxy or load balancer on the way pass TCP through. The command shows who answers.',
    onNode: ({ hubAddress }) =>
      `openssl s_client -connect ${hubAddress} </dev/null | openssl x509 -noout -issuer`,
  },
  TokenRejected: { next: "Read the hub's log.", command: ({ system }) => fillText(HUB_LOG, { system }) },
  ClockWrong: {
    next: "Synchronize it, and that of the hub's node.",
    onNode: () => 'sudo timedatectl set-ntp true',
  },
  MemoryLimitLow: { next: 'Raise spec.template.resources.limits.memory.' },
  NodeMemoryLow: {
    next: `Stop other pods, lower the request (spec.template.resources) or the need (batchSize), or ${EXCLUDE}.`,
  },
  DiskLow: {
    next: "Free space, or change the chart's training.storePath. The command lists the largest directories.",
    // Pruning images would delete those that a node without a registry cannot get again.
    onNode: () => 'sudo du -xhd2 /var | sort -h | tail',
  },
  DataMissing: {
    next: "Copy the node's data there, or correct the DeviceProfile's hostPath.",
    onNode: ({ hasFiles, user, path }) =>
      `sudo ${hasFiles ? 'cp -rT DIRECTORY' : `install -D -m 640 -g ${user} FILE`} ${path}`,
  },
  DataDenied: {
    next: 'Grant it access. With SELinux, also label the files.',
    onNode: ({ hasFiles, user, path, dir }) =>
      hasFiles
        ? `sudo setfacl -R -m u:${user}:rX ${dir}`
        : `sudo chgrp ${user} ${path} && sudo chmod g+r ${path} && sudo chmod o+x ${dir}`,
  },
  ColumnsMissing: {
    next: "Correct the file's header, or set the data set's rename or csv.header.",
    command: ({ edit }) => edit.profile,
  },
  DataUnusable: {
    next: 'Correct the data or the data set. `tributary data inspect` on a copy shows the numbers that N hides.',
    command: ({ edit }) => edit.data,
  },
} satisfies Record<string, PreflightRow>
export type PreflightReason = keyof typeof PREFLIGHT_ADVICE
