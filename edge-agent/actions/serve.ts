// The command of an agent.
import { followFiles } from '#util/files/follow.ts'
import { parsePublicKeys } from '#util/pem.ts'

import type { ServeFlags } from '../commands.ts'
import { readPublicKeys, readSettings, ServingSettings } from '../environment.ts'
import type { ServerOptions } from '../model-server/lifecycle.ts'
import { runServer } from '../model-server/start.ts'
import { type Context, softwareVersion } from './context.ts'
import { readHost, readNumber } from './flags.ts'

export async function serve(flags: ServeFlags, context: Context): Promise<never> {
  const options = await readServerOptions(flags, context)
  const surge = readSettings(ServingSettings, context.environment).TRIBUTARY_SURGE === 'true'
  return await runServer({ ...options, surge })
}

export async function readServerOptions(
  flags: ServeFlags,
  { entry, environment, log, shutdown }: Context,
): Promise<ServerOptions> {
  const settings = readSettings(ServingSettings, environment)
  const keys = await followFiles({
    what: 'the list of signing keys',
    paths: [settings.TRIBUTARY_SIGNING_PUBLIC_KEY_FILE ?? []].flat(),
    parse: parsePublicKeys,
    fallback: readPublicKeys(settings.TRIBUTARY_SIGNING_PUBLIC_KEY),
    log,
    signal: shutdown.signal,
  })
  return {
    keys: keys.get,
    pod: settings.TRIBUTARY_POD_UID,
    gpu: settings.TRIBUTARY_GPU === 'true',
    tfliteDownloads: settings.TRIBUTARY_TFLITE_DOWNLOADS?.split(','),
    stateFolder: flags.stateFolder,
    host: readHost(flags.host),
    port: readNumber('--port', flags.port, 65_535),
    tlsFolder: flags.tlsFolder,
    tokensFolder: flags.tokensFolder,
    threadEntry: entry,
    softwareVersion,
    log,
    signal: shutdown.signal,
  }
}
