// Cluster implementation for kind, where each node is a container. Files are copied through Docker instead of shared
// directories, so no host file ends up owned by a container's root user.
import path from 'node:path'
import { readImageArchive } from '../image-archive.ts'
import { AGENT_PORT, type Cluster } from '../cluster.ts'
import { clusterFolder } from '#build/common/paths.ts'
import { run, tryRun } from '#build/common/run.ts'
import { toolPath } from '#build/tools/tools.ts'
import type { NodeTopology } from '../topology.ts'
import { auditLogInNode } from './config.ts'

interface KindNode {
  readonly node: NodeTopology
  readonly container: string
  readonly address: string
}

const disconnectRules = [
  ['INPUT', '--in-interface'],
  ['OUTPUT', '--out-interface'],
  ['FORWARD', '--in-interface'],
  ['FORWARD', '--out-interface'],
] as const

export class KindCluster implements Cluster {
  readonly provider = 'kind' as const
  readonly name: string
  readonly kubeconfig: string
  readonly provisionsVolumes = true
  readonly nodes: readonly NodeTopology[]
  readonly #kindName: string
  readonly #nodes: readonly KindNode[]

  private constructor(name: string, kindName: string, nodes: readonly KindNode[]) {
    this.name = name
    this.#kindName = kindName
    this.kubeconfig = path.join(clusterFolder(name), 'kubeconfig')
    this.nodes = nodes.map((node) => node.node)
    this.#nodes = nodes
  }

  static async connect(name: string, kindName: string, nodes: readonly NodeTopology[]): Promise<KindCluster> {
    const found = nodes.map(async (node, index) => {
      const container = containerName(kindName, index)
      const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}'
      const address = (await run('docker', ['inspect', '--format', format, container])).trim()
      return { node, container, address }
    })
    return new KindCluster(name, kindName, await Promise.all(found))
  }

  nodeAddress(node: string): string {
    return this.#node(node).address
  }

  async agentAddress(node: string): Promise<string> {
    const port = `${String(AGENT_PORT)}/tcp`
    const [address] = (await run('docker', ['port', this.#node(node).container, port])).trim().split('\n')
    if (!address) throw new Error(`node "${node}": Docker publishes no port for its agent`)
    return address
  }

  async readAuditLog(): Promise<string> {
    return this.execOnNode(this.#controlPlane.name, ['cat', auditLogInNode])
  }

  async copyToNode(node: string, file: string, target: string): Promise<void> {
    await this.execOnNode(node, ['mkdir', '-p', path.posix.dirname(target)])
    await run('docker', ['cp', path.resolve(file), `${this.#node(node).container}:${target}`])
  }

  async execOnNode(node: string, command: readonly string[]): Promise<string> {
    return run('docker', ['exec', this.#node(node).container, ...command])
  }

  /** Drops packets with iptables, because taking the link down would delete the container's routes. */
  async disconnectNode(node: string): Promise<void> {
    for (const [chain, direction] of disconnectRules) {
      const rule = [chain, direction, 'eth0', '--jump', 'DROP']
      if (!(await this.#hasRule(node, rule)))
        await this.execOnNode(node, ['iptables', '--wait', '--insert', ...rule])
    }
  }

  async reconnectNode(node: string): Promise<void> {
    for (const [chain, direction] of disconnectRules) {
      const rule = [chain, direction, 'eth0', '--jump', 'DROP']
      if (await this.#hasRule(node, rule))
        await this.execOnNode(node, ['iptables', '--wait', '--delete', ...rule])
    }
  }

  async stopKubelet(node: string): Promise<void> {
    await this.execOnNode(node, ['systemctl', 'stop', 'kubelet'])
  }

  async startKubelet(node: string): Promise<void> {
    await this.execOnNode(node, ['systemctl', 'start', 'kubelet'])
  }

  async loadImage(archive: string, nodes = this.nodes.map((node) => node.name)): Promise<void> {
    const { reference, digest } = await readImageArchive(archive)
    const list = ['ctr', '--namespace=k8s.io', 'images', 'list', `name==${reference}`]
    const missing: string[] = []
    for (const node of nodes) {
      if (!(await this.execOnNode(node, list)).includes(` ${digest} `))
        missing.push(this.#node(node).container)
    }
    if (missing.length === 0) return
    const flags = ['--name', this.#kindName, '--nodes', missing.join(',')]
    await run(toolPath('kind'), ['load', 'image-archive', path.resolve(archive), ...flags], {
      timeoutMs: 5 * 60_000,
    })
  }

  async kubectl(
    args: readonly string[],
    options: { readonly input?: string; readonly timeoutMs?: number } = {},
  ): Promise<string> {
    return run(toolPath('kubectl'), [`--kubeconfig=${this.kubeconfig}`, ...args], options)
  }

  get #controlPlane(): NodeTopology {
    const [first] = this.nodes
    if (first === undefined) throw new Error(`cluster "${this.name}" has no node`)
    return first
  }

  async #hasRule(node: string, rule: readonly string[]): Promise<boolean> {
    const check = ['exec', this.#node(node).container, 'iptables', '--wait', '--check', ...rule]
    return (await tryRun('docker', check)) !== undefined
  }

  #node(name: string): KindNode {
    const found = this.#nodes.find((node) => node.node.name === name)
    if (found !== undefined) return found
    const known = this.#nodes.map((node) => node.node.name).join(', ')
    throw new Error(`unknown node "${name}": cluster "${this.name}" has ${known}`)
  }
}

/** Follows kind's naming scheme, which uses each node's role and its position in the configuration. */
export function containerName(kindName: string, index: number): string {
  if (index === 0) return `${kindName}-control-plane`
  return index === 1 ? `${kindName}-worker` : `${kindName}-worker${String(index)}`
}
