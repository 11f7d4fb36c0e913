// The fetcher process: follows the hub using the pod's token, downloads the blobs that the server needs, and reports
// the server's loaded versions. Restarting it does not affect inference.
import type { HubEndpoint } from '#federation/wire/endpoint.ts'

import { createBlobSource } from './blob-source.ts'
import { HubFollower } from './hub-follower.ts'
import { PowerMonitor, type PowerOptions } from './power-monitor.ts'
import { getDownloadDir } from '../model-server/sync-protocol.ts'
import { ServerClient } from './server-client.ts'
import { VersionUploads } from './version-uploads.ts'

export interface FetcherOptions extends PowerOptions {
  readonly hub: HubEndpoint
  /** The server's state directory. */
  readonly stateFolder: string
  readonly softwareVersion: string
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
}

export async function runFetcher(options: FetcherOptions): Promise<never> {
  const { stateFolder, log, signal } = options
  const source = createBlobSource(options, getDownloadDir(stateFolder))
  const node = new ServerClient({
    stateFolder,
    download: async (...blob) => await source.fetch(...blob),
    log,
  })
  try {
    // Connect only once the server is ready. An agent of another release may still be reporting for this node.
    await node.ready(signal)
    const uploads = new VersionUploads(options)
    const power = new PowerMonitor(options)
    return await new HubFollower({ ...options, node, uploads, power }).run()
  } finally {
    source.destroy()
  }
}
