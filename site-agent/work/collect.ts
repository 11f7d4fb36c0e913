// Runs the collector as a site's child process. It reports only to the parent process, and never connects to the hub.
import { mkdir } from 'node:fs/promises'
import { type Context, softwareVersion } from '#edge-agent/actions/context.ts'
import { parseCollectorConfig } from '#edge-agent/collector/configuration.ts'
import { runCollector } from '#edge-agent/collector/start.ts'
import { withExclusiveDir } from '#edge-agent/state-dir/exclusive.ts'
import { getPublicKey } from '#federation/privacy/masking/keys.ts'
import type { CollectingJob, SiteWork } from './jobs.ts'
import { AGENT_SOCKET, type RulesInbox, tellParentEvery } from './parent.ts'

const REPORT_MS = 5_000

export async function collectAtSite(
  { plan, secretsFolder = '' }: CollectingJob,
  { identity, paths, rules }: SiteWork,
  { entry, log, now, random, shutdown: { signal } }: Context,
  inbox: RulesInbox,
): Promise<never> {
  let current = rules
  inbox.follow((next) => (current = next))
  await mkdir(paths.readings, { recursive: true })
  return await withExclusiveDir(paths.readings, { log, signal, now }, () =>
    runCollector({
      configuration: parseCollectorConfig(plan.configuration),
      isStopped: (model) => current?.stopped?.includes(model) === true,
      learned: new Map(plan.learned),
      // MQTT client IDs derive from `profile`. Use the site's key, so that broker sessions survive profile edits.
      profile: getPublicKey('Ed25519', identity.secret),
      node: identity.name,
      agent: `unix:${AGENT_SOCKET}`,
      readingsFolder: paths.readings,
      certificatesFolder: paths.certificates,
      secretsFolder,
      startReporting: ({ report }) => tellParentEvery(REPORT_MS, report),
      threadEntry: entry,
      softwareVersion,
      log,
      now,
      random,
      signal,
    }),
  )
}
