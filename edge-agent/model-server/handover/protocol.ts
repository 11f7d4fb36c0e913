// How a new agent replaces the running one with `agent.surge`. A change needs a new version in the socket's name.
//   new: connects         old: finishes its install, stops changing the state directory, and sends `paused`
//   new: loads the models, and sends its address
//                         old: sends `port`, with the listening socket if the address is its own
//   new: accepts connections, and sends `serving`
//                         old: drains. It exits when it is told to, or when the connection closes.
// If the connection closes earlier, the old agent resumes.
import { readlinkSync } from 'node:fs'
import { join } from 'node:path'

export const MESSAGES = { paused: 'paused', port: 'port', serving: 'serving' } as const

/** The longest wait for the other agent, which may be loading large models on a busy node. */
export const HANDOVER_TIMEOUT_MS = 600_000
/** How long requests and keep-alive connections may take to end. */
export const DRAIN_MS = 20_000
/** An agent with an address of its own accepts connections for this long after SIGTERM, until Services have dropped it. */
export const LINGER_MS = 5_000

export function getHandoverPath(stateFolder: string): string {
  return join(stateFolder, 'handover-v1.sock')
}

/** Without the host's network, each pod has a network namespace of its own. */
export function describeAddress({ host = '', port }: { host?: string | undefined; port: number }): string {
  return `${readlinkSync('/proc/self/ns/net')} ${host}:${port}`
}
