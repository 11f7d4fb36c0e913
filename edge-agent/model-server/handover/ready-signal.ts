// Tells the pod's startup probe that this agent is ready. An HTTP probe cannot, because the old agent answers on the
// same port. The signal is an abstract Unix socket, which ends with the process and needs no writable disk.
import { once } from 'node:events'
import { createServer } from 'node:net'

import { sleep } from '#util/sleep.ts'

import { isListening } from '../unix-socket.ts'

const POLL_MS = 200
/** Shorter than the probe's timeout, so that the pod's event has a message. */
const WAIT_MS = 50_000

const getSignalPath = (pod = ''): string => `\0tributary-ready-${pod}`

/** Returns a function that turns the signal on. It may be called repeatedly. */
export function createReadySignal(pod: string | undefined): () => Promise<void> {
  const server = createServer((socket) => socket.destroy()).unref()
  let listening: Promise<unknown> | undefined
  return async () => {
    await (listening ??= once(server.listen(getSignalPath(pod)), 'listening'))
  }
}

/** Waits in one process, because starting a process every second would slow down a busy node. */
export async function awaitReadySignal(pod: string | undefined): Promise<boolean> {
  const { signal } = new AbortController()
  for (let waitedMs = 0; waitedMs < WAIT_MS; waitedMs += POLL_MS) {
    if (await isListening(getSignalPath(pod))) return true
    await sleep(POLL_MS, signal)
  }
  return false
}
