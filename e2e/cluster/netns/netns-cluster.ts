// Cluster implementation for the netns provider.
import { copyFile, mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { readImageArchive, type ArchivedImage } from '../image-archive.ts'
import { AGENT_PORT, type Cluster } from '../cluster.ts'
import { runTool } from '#build/tools/tools.ts'
import type { NodeTopology } from '../topology.ts'
import { nodeLocalPath, type NetnsLayout, type NodeLayout } from './layout.ts'
import { setLinkDown, setLinkUp } from './network.ts'
import { containerdSocket } from './node-config.ts'
import { ensureKubelet, runInNode, stopKubelet } from './node-processes.ts'

export class NetnsCluster implements Cluster {
  readonly provider = 'netns' as const
  readonly name: string
  readonly kubeconfig: string
  readonly provisionsVolumes = false
  readonly nodes: readonly NodeTopology[]
  readonly #layout: NetnsLayout
  readonly #nodes: readonly NodeLayout[]

  constructor(layout: NetnsLayout, nodes: readonly NodeLayout[]) {
    this.#layout = layout
    this.#nodes = nodes
    this.name = layout.clusterName
    this.kubeconfig = layout.kubeconfig
    this.nodes = nodes.map((node) => node.node)
  }

  nodeAddress(node: string): string {
    return this.#node(node).address
  }

  async agentAddress(node: string): Promise<string> {
    return Promise.resolve(`${this.nodeAddress(node)}:${String(AGENT_PORT)}`)
  }

  async readAuditLog(): Promise<string> {
    return readFile(this.#layout.auditLog, 'utf8')
  }

  async copyToNode(node: string, file: string, target: string): Promise<void> {
    const local = nodeLocalPath(this.#node(node), target)
    await mkdir(path.dirname(local), { recursive: true })
    await copyFile(file, local)
  }

  async execOnNode(node: string, command: readonly string[]): Promise<string> {
    return runInNode(this.#layout, this.#node(node), command)
  }

  async disconnectNode(node: string): Promise<void> {
    await setLinkDown(this.#node(node))
  }

  async reconnectNode(node: string): Promise<void> {
    await setLinkUp(this.#node(node))
  }

  async stopKubelet(node: string): Promise<void> {
    await stopKubelet(this.#layout, this.#node(node))
  }

  async startKubelet(node: string): Promise<void> {
    await ensureKubelet(this.#layout, this.#node(node))
  }

  async loadImage(archive: string, nodes = this.nodes.map((node) => node.name)): Promise<void> {
    const image = await readImageArchive(archive)
    // Import sequentially, because unpacking is disk-bound and all nodes share one disk.
    for (const name of nodes) await importImage(this.#layout, this.#node(name), image)
  }

  async kubectl(
    args: readonly string[],
    options: { readonly input?: string; readonly timeoutMs?: number } = {},
  ): Promise<string> {
    return runTool('kubectl', [`--kubeconfig=${this.kubeconfig}`, ...args], options)
  }

  #node(name: string): NodeLayout {
    const found = this.#nodes.find((node) => node.node.name === name)
    if (found !== undefined) return found
    const known = this.#nodes.map((node) => node.node.name).join(', ')
    throw new Error(`unknown node "${name}": cluster "${this.name}" has ${known}`)
  }
}

/** Imports the archive without copying it, because the checkout's state directory is visible on every node. */
export async function importImage(
  layout: NetnsLayout,
  node: NodeLayout,
  image: ArchivedImage,
): Promise<void> {
  const images = ['ctr', '--address', containerdSocket, '--namespace', 'k8s.io', 'images']
  const present = await runInNode(layout, node, [...images, 'list', `name==${image.reference}`])
  if (present.includes(` ${image.digest} `)) return
  await runInNode(layout, node, [...images, 'import', image.archive], 5 * 60_000)
}
