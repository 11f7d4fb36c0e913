// Runs an agent and its fetcher in one process.
import { flushCompileCache } from 'node:module'

import type { FetchFlags, ServeFlags } from '../commands.ts'
import { AgentSettings, readSettings } from '../environment.ts'
import { runAgent } from '../fetcher/single-process.ts'
import type { Context } from './context.ts'
import { createHubEndpoint } from './hub-endpoint.ts'
import { readServerOptions } from './serve.ts'

export async function agent(flags: ServeFlags & FetchFlags, context: Context): Promise<never> {
  const settings = readSettings(AgentSettings, context.environment)
  const hub = await createHubEndpoint(settings, flags.tokenFile, context)
  // In a local run, the training pods start next and load much of the same code.
  flushCompileCache()
  const fetching = { hub, random: context.random, powerSupplyDir: settings.TRIBUTARY_POWER_SUPPLY_DIR }
  return await runAgent({ ...(await readServerOptions(flags, context)), ...fetching })
}
