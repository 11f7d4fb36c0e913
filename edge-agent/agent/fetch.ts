// The fetcher process: follows the hub using the pod's token, downloads the blobs that the server needs, and reports
// the server's loaded versions. Restarting it does not affect inference.
import type { Logger } from 'pino'

import type { HubEndpoint } from '#federation/wire/endpoint.ts'

import { blobSource } from './blob-source.ts'
import { Follower } from './follower.ts'
import { downloadFolderOf } from './messages.ts'
import { ServingLink } from './serving-link.ts'
import { VersionUploads } from './version-uploads.ts'

export interface FetchingOptions {
  readonly hub: HubEndpoint
  /** The server's state directory. */
  readonly stateFolder: string
  readonly softwareVersion: string
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
}

/** Rejects with the signal's reason. */
export async function runFetching(options: FetchingOptions): Promise<never> {
  const { stateFolder, log, signal } = options
  const source = blobSource(options, downloadFolderOf(stateFolder))
  const node = new ServingLink({
    stateFolder,
    download: async (...blob) => await source.fetch(...blob),
    log,
  })
  try {
    // Connect only once the server is up: until then, an agent of another release may be reporting for this node.
    await node.ready(signal)
    return await new Follower({ ...options, node, uploads: new VersionUploads(options) }).run()
  } finally {
    source.destroy()
  }
}
