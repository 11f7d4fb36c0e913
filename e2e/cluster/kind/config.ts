// Renders a kind configuration with the same nodes, labels and taints as a netns cluster.
import { stringify } from 'yaml'
import { AGENT_PORT } from '../cluster.ts'
import { kubeletSettings, nodeLabels, nodeTaints, type NodeTopology, type Topology } from '../topology.ts'

/** The node image of the pinned kind release. Its Kubernetes minor version matches that of netns clusters. */
const nodeImage =
  'kindest/node:v1.34.11@sha256:44e222ee2132dab25ff87301682f89eb82c7880ea3a1bf543bfe9708fd08d67d'

export interface KindSettings {
  readonly topology: Topology
  /** Path on the host. */
  readonly auditPolicy: string
}

const policyInNode = '/etc/kubernetes/tributary/audit-policy.yaml'
const logsInNode = '/var/log/tributary'
export const auditLogInNode = `${logsInNode}/audit.log`

export function kindConfig({ topology, auditPolicy }: KindSettings): string {
  return stringify({
    kind: 'Cluster',
    apiVersion: 'kind.x-k8s.io/v1alpha4',
    ...(topology.maxRestartSeconds !== undefined && {
      kubeadmConfigPatches: [stringify({ kind: 'KubeletConfiguration', ...kubeletSettings(topology) })],
    }),
    nodes: topology.nodes.map((node, index) =>
      index === 0 ? controlPlane(node, topology, auditPolicy) : worker(node),
    ),
  })
}

function controlPlane(node: NodeTopology, topology: Topology, auditPolicy: string): object {
  return {
    role: 'control-plane',
    image: nodeImage,
    extraMounts: [{ hostPath: auditPolicy, containerPath: policyInNode, readOnly: true }],
    kubeadmConfigPatches: [clusterPatch(topology), registrationPatch(node, 'InitConfiguration')],
  }
}

/** Publishes the agent's port on the host, because container IPs are unreachable under Docker Desktop. */
function worker(node: NodeTopology): object {
  return {
    role: 'worker',
    image: nodeImage,
    extraPortMappings: [{ containerPort: AGENT_PORT, listenAddress: '127.0.0.1' }],
    kubeadmConfigPatches: [registrationPatch(node, 'JoinConfiguration')],
  }
}

/** Omits the kubeadm apiVersion, so that kind adapts `extraArgs` to the node's Kubernetes version. */
function clusterPatch(topology: Topology): string {
  return stringify({
    kind: 'ClusterConfiguration',
    apiServer: {
      extraArgs: {
        'audit-policy-file': policyInNode,
        'audit-log-path': auditLogInNode,
        'kubelet-preferred-address-types': 'InternalIP',
      },
      extraVolumes: [
        {
          name: 'audit-policy',
          hostPath: policyInNode,
          mountPath: policyInNode,
          readOnly: true,
          pathType: 'File',
        },
        { name: 'audit-log', hostPath: logsInNode, mountPath: logsInNode, pathType: 'DirectoryOrCreate' },
      ],
    },
    controllerManager: {
      extraArgs: { 'node-monitor-grace-period': `${String(topology.nodeMonitorGraceSeconds)}s` },
    },
  })
}

/** Sets the node's name and taints. Without an explicit list, kubeadm would taint the control plane. */
function registrationPatch(node: NodeTopology, kind: 'InitConfiguration' | 'JoinConfiguration'): string {
  return stringify({ kind, nodeRegistration: { name: node.name, taints: nodeTaints(node) } })
}

/** Arguments for `kubectl label`. Labels are set after registration, because a kubelet may not set its own role. */
export function labelArguments(node: NodeTopology): string[] {
  return Object.entries(nodeLabels(node)).map(([key, value]) => `${key}=${value}`)
}

/** Keeps kube-proxy off the edge nodes. */
export const cloudOnlyPatch = JSON.stringify({
  spec: {
    template: {
      spec: {
        affinity: {
          nodeAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: {
              nodeSelectorTerms: [
                { matchExpressions: [{ key: 'node-role.kubernetes.io/edge', operator: 'DoesNotExist' }] },
              ],
            },
          },
        },
      },
    },
  },
})
