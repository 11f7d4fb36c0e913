// Derives every name and path of a netns cluster from the checkout path and cluster name. Cleanup can therefore find
// all resources without stored state, and names never collide between checkouts.
import path from 'node:path'
import { nodeAddress, podRange, type AddressBlock } from './addresses.ts'
import { checkoutDigest, clusterFolder } from '#build/common/paths.ts'
import type { NodeTopology } from '../topology.ts'

export interface NetnsLayout {
  readonly clusterName: string
  readonly folder: string
  readonly stateFile: string
  readonly recordsFolder: string
  readonly logsFolder: string
  readonly credentialsFolder: string
  readonly kubeconfig: string
  readonly auditLog: string
  readonly etcdFolder: string
  readonly nodesFolder: string
  readonly bridge: string
  /** Name prefix for the host side of each node's veth pair. */
  readonly vethPrefix: string
  readonly netnsPrefix: string
  /** Name of the cluster's cgroup, which contains the node cgroups. It is at the root of each hierarchy. */
  readonly cgroup: string
}

export interface NodeLayout {
  readonly node: NodeTopology
  readonly netns: string
  readonly netnsPath: string
  readonly veth: string
  /** Cgroup path in the kubelet's format, e.g. /tributary-0a1b2c3d/edge-a1. */
  readonly cgroup: string
  readonly folder: string
  /** Contains the directories that the node mounts over `nodeLocalFolders`. */
  readonly privateRoot: string
  readonly configFolder: string
  readonly address: string
  readonly podRange: string
}

/** Every node mounts private directories at these paths, so nodes do not share hostPath volumes. */
export const nodeLocalFolders = ['/var', '/srv', '/run', '/mnt'] as const

export function netnsLayout(clusterName: string): NetnsLayout {
  const folder = clusterFolder(clusterName)
  const digest = checkoutDigest(clusterName)
  return {
    clusterName,
    folder,
    stateFile: path.join(folder, 'state.json'),
    recordsFolder: path.join(folder, 'processes'),
    logsFolder: path.join(folder, 'logs'),
    credentialsFolder: path.join(folder, 'credentials'),
    kubeconfig: path.join(folder, 'kubeconfig'),
    auditLog: path.join(folder, 'logs', 'audit.log'),
    etcdFolder: path.join(folder, 'etcd'),
    nodesFolder: path.join(folder, 'nodes'),
    bridge: `tb${digest}`,
    vethPrefix: `tc${digest}-`,
    netnsPrefix: `tributary-${digest}-`,
    cgroup: `tributary-${digest}`,
  }
}

export function nodeLayouts(
  layout: NetnsLayout,
  nodes: readonly NodeTopology[],
  block: AddressBlock,
): readonly NodeLayout[] {
  return nodes.map((node, index) => {
    const folder = path.join(layout.nodesFolder, node.name)
    const netns = `${layout.netnsPrefix}${node.name}`
    return {
      node,
      netns,
      netnsPath: `/run/netns/${netns}`,
      veth: `${layout.vethPrefix}${String(index)}`,
      cgroup: `/${layout.cgroup}/${node.name}`,
      folder,
      privateRoot: path.join(folder, 'root'),
      configFolder: path.join(folder, 'config'),
      address: nodeAddress(block, index),
      podRange: podRange(block, index),
    }
  })
}

/** Maps a path on the node to the corresponding path on the host. */
export function nodeLocalPath(node: NodeLayout, folder: string): string {
  const normal = path.posix.normalize(folder)
  const local = nodeLocalFolders.some((root) => normal.startsWith(`${root}/`))
  if (!local) {
    throw new Error(
      `path "${folder}" is shared with the host; use a path under one of ${nodeLocalFolders.join(', ')}`,
    )
  }
  return path.join(node.privateRoot, normal)
}
