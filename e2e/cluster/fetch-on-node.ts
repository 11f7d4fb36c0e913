// Sends an HTTP GET from a node. Works even if the host cannot reach the URL or the node is disconnected.
import type { Cluster } from './cluster.ts'

export interface NodeResponse {
  readonly status: number
  readonly body: string
}

/** Throws CommandError if the server does not respond. */
export async function fetchOnNode(
  cluster: Pick<Cluster, 'execOnNode'>,
  node: string,
  url: string,
): Promise<NodeResponse> {
  const flags = [
    '--silent',
    '--show-error',
    '--noproxy',
    '*',
    '--max-time',
    '20',
    '--write-out',
    '\n%{http_code}',
  ]
  const output = await cluster.execOnNode(node, ['curl', ...flags, url])
  const end = output.lastIndexOf('\n')
  return { status: Number(output.slice(end + 1)), body: output.slice(0, end) }
}
