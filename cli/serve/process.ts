// Connects `tributary serve` to the current process: signals, log and exit status.
import { destination, pino } from 'pino'
import { SettingsError } from '#edge-agent/settings-error.ts'
import { readSettings, type ServeFlags } from '#edge-agent/standalone/settings.ts'
import { DRAIN_MS, runStandalone } from '#edge-agent/standalone/start.ts'
import { getErrorMessage } from '#util/errors.ts'
import { LOG_FORMAT } from '#util/log.ts'
import packageDescription from '../../package.json' with { type: 'json' }
import type { Dependencies } from '../dependencies.ts'

const EXIT = { stopped: 0, failed: 1, invalidSettings: 2 }
/** Loading a model cannot be interrupted. The stored state is consistent at any moment, so it is safe not to wait. */
const STOP_MS = 2 * DRAIN_MS

export async function serveAndExit(
  source: string,
  flags: ServeFlags,
  { entry, environment, now, random }: Dependencies,
): Promise<never> {
  // A log on a full disk must not end the server, and its unwritten lines must not fill the memory.
  const output = destination({ sync: true, maxLength: 1024 * 1024 }).on('error', () => undefined)
  const log = pino({ ...LOG_FORMAT, name: 'tributary-serve' }, output)
  const stop = new AbortController()
  const { signal } = stop
  for (const name of ['SIGINT', 'SIGTERM'] as const) {
    process.once(name, () => {
      stop.abort(new Error(`received ${name}`))
      setTimeout(() => process.exit(EXIT.stopped), STOP_MS)
    })
  }
  try {
    const settings = await readSettings(source, flags, environment)
    const host = { threadEntry: entry, softwareVersion: packageDescription.version }
    return await runStandalone(settings, { ...host, environment, now, random, log, signal })
  } catch (error) {
    if (signal.aborted) {
      log.info({ reason: getErrorMessage(signal.reason) }, 'stopped')
      process.exit(EXIT.stopped)
    }
    process.stderr.write(`tributary: ${getErrorMessage(error)}\n`)
    process.exit(error instanceof SettingsError ? EXIT.invalidSettings : EXIT.failed)
  }
}
