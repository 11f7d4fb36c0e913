// The command of a fetcher.
import type { FetchFlags } from '../commands.ts'
import { FetchSettings, readSettings } from '../environment.ts'
import { runFetcher } from '../fetcher/start.ts'
import { type Context, softwareVersion } from './context.ts'
import { createHubEndpoint } from './hub-endpoint.ts'

export async function fetchModels(flags: FetchFlags, context: Context): Promise<never> {
  const settings = readSettings(FetchSettings, context.environment)
  const hub = await createHubEndpoint(settings, flags.tokenFile, context)
  const dirs = { stateFolder: flags.stateFolder, powerSupplyDir: settings.TRIBUTARY_POWER_SUPPLY_DIR }
  const { log, random, shutdown } = context
  return await runFetcher({ hub, ...dirs, softwareVersion, log, random, signal: shutdown.signal })
}
