// The agent's fetching process: follows the hub with the pod's token, fetches what the serving process lacks, and reports
// what that one has loaded. It ends and starts again without those noticing who ask for predictions.
import type { Logger } from 'pino'

import type { HubEndpoint } from '#federation/wire/endpoint.ts'

import { blobSource } from './blob-source.ts'
import { Follower } from './follower.ts'
import { downloadFolderOf } from './messages.ts'
import { ServingLink } from './serving-link.ts'
import { VersionUploads } from './version-uploads.ts'

export interface FetchingOptions {
  readonly hub: HubEndpoint
  /** That of the serving process. */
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
    // Until then an agent of another release may serve here, and be the one that the hub hears.
    await node.ready(signal)
    return await new Follower({ ...options, node, uploads: new VersionUploads(options) }).run()
  } finally {
    source.destroy()
  }
}
