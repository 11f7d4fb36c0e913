// Describes a test cluster's cloud nodes, edge nodes and zones. As on real edge platforms, edge nodes have a role label
// and a taint. They have no kube-proxy or cluster DNS.

export interface NodeTopology {
  readonly name: string
  readonly role: 'cloud' | 'edge'
  /** Value of topology.kubernetes.io/zone. */
  readonly zone?: string
  /**
   * The kubelet sees this much memory, and limits all its pods together to `podsMiB`. It evicts no pod for lack of
   * memory. Only the netns provider has this.
   */
  readonly memory?: { readonly totalMiB: number; readonly podsMiB: number }
}

export interface Topology {
  readonly nodes: readonly NodeTopology[]
  /** How long an unresponsive node stays Ready (kube-controller-manager's node-monitor-grace-period). */
  readonly nodeMonitorGraceSeconds: number
  /** Limits the kubelets' backoff before they restart a container. Default: Kubernetes' five minutes. */
  readonly maxRestartSeconds?: number
}

export interface Taint {
  readonly key: string
  readonly value?: string
  readonly effect: 'NoSchedule'
}

const zoneLabel = 'topology.kubernetes.io/zone'
export const edgeRoleLabel = 'node-role.kubernetes.io/edge'
export const maxNodes = 28

export const defaultTopology: Topology = {
  nodes: [
    { name: 'cloud-1', role: 'cloud' },
    { name: 'edge-a1', role: 'edge', zone: 'zone-a' },
    { name: 'edge-a2', role: 'edge', zone: 'zone-a' },
    { name: 'edge-b1', role: 'edge', zone: 'zone-b' },
    { name: 'edge-b2', role: 'edge', zone: 'zone-b' },
  ],
  nodeMonitorGraceSeconds: 20,
}

export function nodeLabels(node: NodeTopology): Record<string, string> {
  return {
    'kubernetes.io/hostname': node.name,
    [node.role === 'edge' ? edgeRoleLabel : 'node-role.kubernetes.io/control-plane']: '',
    ...(node.zone === undefined ? {} : { [zoneLabel]: node.zone }),
  }
}

export function nodeTaints(node: NodeTopology): Taint[] {
  return node.role === 'edge' ? [{ key: edgeRoleLabel, effect: 'NoSchedule' }] : []
}

/** The fields of a KubeletConfiguration that the topology sets. */
export function kubeletSettings({ maxRestartSeconds }: Topology): object {
  if (maxRestartSeconds === undefined) return {}
  return {
    featureGates: { KubeletCrashLoopBackOffMax: true },
    crashLoopBackOff: { maxContainerRestartPeriod: `${String(maxRestartSeconds)}s` },
  }
}

/** Returns a message for the first validation error, or undefined if the topology is valid. */
export function validateTopology(topology: Topology): string | undefined {
  const names = topology.nodes.map((node) => node.name)
  const duplicate = names.find((name, index) => names.indexOf(name) !== index)
  const malformed = names.find((name) => !/^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/.test(name))
  if (duplicate !== undefined) return `nodes: duplicate name "${duplicate}"; node names must be unique`
  if (malformed !== undefined) {
    return `nodes: invalid name "${malformed}"; use 1 to 40 lower-case letters, digits and inner hyphens`
  }
  if (topology.nodes.length > maxNodes) {
    return `nodes: ${String(topology.nodes.length)} are too many; an address block holds at most ${String(maxNodes)}`
  }
  if (topology.nodes[0]?.role !== 'cloud')
    return 'nodes: the first node must be a cloud node, because the cloud-side pods run there'
  if (!Number.isInteger(topology.nodeMonitorGraceSeconds) || topology.nodeMonitorGraceSeconds < 10) {
    return `nodeMonitorGraceSeconds: must be an integer of at least 10, got ${String(topology.nodeMonitorGraceSeconds)}`
  }
  return undefined
}
