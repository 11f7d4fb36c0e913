// The command of a collector.
import { mkdir } from 'node:fs/promises'

import { formatHubAddress } from '#federation/wire/endpoint.ts'

import { parseCollectorConfig } from '../collector/configuration.ts'
import { stopIfOrphaned, waitWhileOrphaned } from '../collector/orphaned.ts'
import { type ReportSource, runReporter } from '../collector/reporter.ts'
import { runCollector } from '../collector/start.ts'
import type { CollectFlags } from '../commands.ts'
import { CollectSettings, readSettings } from '../environment.ts'
import { withExclusiveDir } from '../state-dir/exclusive.ts'
import { type Context, softwareVersion } from './context.ts'
import { createHubEndpoint } from './hub-endpoint.ts'

export async function collect(flags: CollectFlags, context: Context): Promise<never> {
  const { entry, environment, log, random, now, shutdown } = context
  const settings = readSettings(CollectSettings, environment)
  const { readingsFolder, secretsFolder, certificatesFolder, tokenFile } = flags
  const { signal } = shutdown
  const onRejected = async (): Promise<void> => await stopIfOrphaned(options, shutdown)
  const options = {
    configuration: parseCollectorConfig(settings.TRIBUTARY_COLLECTION),
    learned: new Map(settings.TRIBUTARY_LEARNED),
    profile: settings.TRIBUTARY_PROFILE,
    node: settings.TRIBUTARY_NODE_NAME,
    hub: await createHubEndpoint(settings, tokenFile, context, onRejected),
    agent: `http://${formatHubAddress({ host: settings.TRIBUTARY_NODE_ADDRESS, port: settings.TRIBUTARY_AGENT_PORT })}`,
    readingsFolder,
    secretsFolder,
    certificatesFolder,
    threadEntry: entry,
    softwareVersion,
    log,
    now,
    random,
    signal,
  }
  await waitWhileOrphaned(options)
  await mkdir(readingsFolder, { recursive: true })
  // runReporter rejects only when the signal aborts, so its error can be ignored.
  const startReporting = (source: ReportSource): void =>
    void runReporter({ ...options, ...source }).catch(() => {})
  const run = async (): Promise<never> => await runCollector({ ...options, startReporting })
  return await withExclusiveDir(readingsFolder, { log, signal, now }, run)
}
