// Sends inference requests from each node to its own agent, so that they continue while the node is cut off.
import { setTimeout as sleep } from 'node:timers/promises'
import { AGENT_PORT, type Cluster } from '#e2e/cluster/cluster.ts'
import { fetchOnNode } from '#e2e/cluster/fetch-on-node.ts'
import type { Ref } from '#e2e/product/campaign-status.ts'
import { qualifiedName } from '#federation/model-name.ts'

const PAUSE_MS = 200
const PIXELS = 784

export async function startRequests(
  cluster: Cluster,
  nodes: readonly string[],
  ref: Ref,
): Promise<{ stop: () => Promise<{ sent: number; failures: string[] }> }> {
  const url = `http://127.0.0.1:${AGENT_PORT}/v2/models/${qualifiedName(ref)}`
  const metadata = await fetchOnNode(cluster, nodes[0] ?? '', url)
  const [input] = (JSON.parse(metadata.body) as { inputs: { shape: number[] }[] }).inputs
  const tensor = { ...input, shape: input?.shape.with(0, 1), data: Array.from({ length: PIXELS }, () => 0) }
  const flags = ['--silent', '--show-error', '--fail', '--noproxy', '*', '--max-time', '20']
  const command = ['curl', ...flags, '--json', JSON.stringify({ inputs: [tensor] }), `${url}/infer`]
  const result = { sent: 0, failures: [] as string[] }
  const done = new AbortController()
  const clients = nodes.map(async (node) => {
    while (!done.signal.aborted) {
      result.sent++
      await cluster
        .execOnNode(node, command)
        .catch((error: unknown) => result.failures.push(`${node}: ${String(error).slice(-200)}`))
      await sleep(PAUSE_MS, undefined, { ref: false })
    }
  })
  return {
    stop: async () => {
      done.abort()
      await Promise.all([...clients, sleep(2 * PAUSE_MS)])
      return result
    },
  }
}
