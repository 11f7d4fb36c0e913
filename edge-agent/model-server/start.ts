// The server process. It has no hub connection and no hub token; the fetcher process supplies new versions.
import { once } from 'node:events'

import { startSyncServer } from './sync-server.ts'
import { type ServerOptions, withServer } from './lifecycle.ts'

/** Rejects when the signal aborts, or if the port or the state directory is unusable. */
export async function runServer(options: ServerOptions): Promise<never> {
  const { signal } = options
  return await withServer(options, async (context) => {
    const stop = await startSyncServer(context, options)
    try {
      if (!signal.aborted) await once(signal, 'abort')
      throw signal.reason
    } finally {
      stop()
    }
  })
}
