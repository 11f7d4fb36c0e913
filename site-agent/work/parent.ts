// How a site's child processes reach their parent and each other.

/** Relative to the state directory, which may be too deep for the 107 bytes of a socket's path. */
export const AGENT_SOCKET = 'agent.sock'

/** The parent keeps the last message of each child. */
export function tellParent(message: string | object): void {
  if (process.connected) process.send?.(message)
}

export function tellParentEvery(intervalMs: number, getMessage: () => object): void {
  setInterval(() => tellParent(getMessage()), intervalMs).unref()
}
