// Runs the server and the fetcher in one process: serves the installed models first, then follows the hub. Losing the
// hub connection does not affect inference.
import type { HubEndpoint } from '#federation/wire/endpoint.ts'

import { type BlobSource, blobSource } from './blob-source.ts'
import { installWhileFetching } from './fetching.ts'
import { Follower, type NodeModels } from './follower.ts'
import { passOver } from './hand-over.ts'
import type { InstallerContext } from './installation.ts'
import { type Wish, downloadFolderOf } from './messages.ts'
import { type ServingOptions, whileServing } from './serving.ts'
import { VersionUploads } from './version-uploads.ts'
import type { ServingContext } from './companions.ts'

export interface AgentOptions extends ServingOptions {
  readonly hub: HubEndpoint
  /** Uniform in [0, 1). */
  readonly random: () => number
}

/** Rejects with the signal's reason, or if the port or the state directory is unusable. */
export async function runAgent(options: AgentOptions): Promise<never> {
  const source = blobSource(options, downloadFolderOf(options.stateFolder))
  try {
    return await whileServing(options, async (loading) => {
      return await new Follower({
        ...options,
        node: ownModels(loading, source),
        uploads: new VersionUploads(options),
      }).run()
    })
  } finally {
    source.destroy()
  }
}

function ownModels(context: ServingContext, source: BlobSource): NodeModels {
  const download: InstallerContext['download'] = async (...blob) => await source.fetch(...blob)
  return {
    install: async (wanted, signal) => {
      const pass = async (failures: Wish['failures']) =>
        await passOver(context, { models: [...wanted()], failures }, signal)
      return await installWhileFetching(pass, download, signal)
    },
    report: async (heardSecondsAgo) => {
      if (heardSecondsAgo !== undefined) context.silence.heard(heardSecondsAgo)
      return await Promise.resolve(context.catalogue.report())
    },
  }
}
