// Runs the server and the fetcher in one process. Losing the hub connection does not affect inference.
import type { HubEndpoint } from '#federation/wire/endpoint.ts'

import { type BlobSource, createBlobSource } from './blob-source.ts'
import { installWhileFetching } from './download-loop.ts'
import { HubFollower, type ModelServer } from './hub-follower.ts'
import { PowerMonitor, type PowerOptions } from './power-monitor.ts'
import { syncOnce } from '../model-server/sync-server.ts'
import type { InstallerContext } from '../model-server/install/install-version.ts'
import { type DesiredState, getDownloadDir } from '../model-server/sync-protocol.ts'
import { type ServerOptions, withServer } from '../model-server/lifecycle.ts'
import { VersionUploads } from './version-uploads.ts'
import type { ServerContext } from '../model-server/install/shadow-models.ts'

export interface AgentOptions extends ServerOptions, Pick<PowerOptions, 'powerSupplyDir'> {
  readonly hub: HubEndpoint
  /** Uniform in [0, 1). */
  readonly random: () => number
}

/** Rejects when the signal aborts, or if the port or the state directory is unusable. */
export async function runAgent(options: AgentOptions): Promise<never> {
  const source = createBlobSource(options, getDownloadDir(options.stateFolder))
  try {
    return await withServer(options, async (loading) => {
      return await new HubFollower({
        ...options,
        node: createLocalServer(loading, source),
        uploads: new VersionUploads(options),
        power: new PowerMonitor(options),
      }).run()
    })
  } finally {
    source.destroy()
  }
}

function createLocalServer(context: ServerContext, source: BlobSource): ModelServer {
  const download: InstallerContext['download'] = async (...blob) => await source.fetch(...blob)
  return {
    install: async (getDesired, signal) => {
      const pass = async (failures: DesiredState['failures']) =>
        await syncOnce(context, { models: [...getDesired()], failures }, signal)
      return await installWhileFetching(pass, download, signal)
    },
    getKeys: () => context.catalog.reportKeys(),
    report: async (hubSeenSecondsAgo) => {
      if (hubSeenSecondsAgo !== undefined) context.silence.recordContact(hubSeenSecondsAgo)
      return await Promise.resolve(context.catalog.report())
    },
  }
}
