// Provider-independent interface that e2e tests use to control a cluster. Node names come from the topology.
import type { Progress } from '#build/common/progress.ts'
import type { NodeTopology, Topology } from './topology.ts'

export type ProviderName = 'netns' | 'kind'

/** Host port of the agent on each node (the chart's default). */
export const AGENT_PORT = 8000

export interface Cluster {
  readonly name: string
  readonly provider: ProviderName
  /** Path of the administrator's kubeconfig. */
  readonly kubeconfig: string
  readonly nodes: readonly NodeTopology[]
  readonly provisionsVolumes: boolean

  /** Returns the API server's audit log: JSON lines, at level Metadata. */
  readAuditLog(): Promise<string>
  /** The node's internal IP, which serves its hostPorts. On a cloud node, this IP also serves NodePorts. */
  nodeAddress(node: string): string
  /** The address (host:port) at which tests can reach the node's agent. */
  agentAddress(node: string): Promise<string>
  /** Copies a file from the host to the node, creating parent directories. */
  copyToNode(node: string, file: string, target: string): Promise<void>
  /** Runs a command in the node's mount and network namespaces and returns its stdout. */
  execOnNode(node: string, command: readonly string[]): Promise<string>

  /** Disconnects the node from the network; its processes keep running. Idempotent. */
  disconnectNode(node: string): Promise<void>
  reconnectNode(node: string): Promise<void>
  stopKubelet(node: string): Promise<void>
  startKubelet(node: string): Promise<void>

  /** Imports an OCI archive on the given nodes (default: all), skipping nodes that already have the image. */
  loadImage(archive: string, nodes?: readonly string[]): Promise<void>
  kubectl(
    args: readonly string[],
    options?: { readonly input?: string; readonly timeoutMs?: number },
  ): Promise<string>
}

export interface ClusterSettings {
  readonly name: string
  readonly topology: Topology
  readonly progress: Progress
  /** Machine-wide cache directory for built tools. */
  readonly toolCacheFolder: string
}

export interface ClusterProvider {
  readonly name: ProviderName
  /** Returns the reason why the provider cannot run on this machine, or undefined if it can. */
  unavailable(): Promise<string | undefined>
  /** Idempotent: reuses a running cluster and starts any missing components. */
  up(settings: ClusterSettings): Promise<Cluster>
  /** Returns the cluster if it is already up. Starts nothing. */
  attach(name: string): Promise<Cluster | undefined>
  /** Removes all of the cluster's resources, even after a partially failed `up`. */
  down(settings: Omit<ClusterSettings, 'topology'>): Promise<void>
}
