// Sends an HTTP GET from a node. Works even if the host cannot reach the URL or the node is disconnected.
import type { Cluster } from './cluster.ts'

export interface NodeAnswer {
  readonly status: number
  readonly body: string
}

/** Throws CommandError if the server does not respond. */
export async function askOnNode(
  cluster: Pick<Cluster, 'execOnNode'>,
  node: string,
  url: string,
): Promise<NodeAnswer> {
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
  const said = await cluster.execOnNode(node, ['curl', ...flags, url])
  const end = said.lastIndexOf('\n')
  return { status: Number(said.slice(end + 1)), body: said.slice(0, end) }
}
