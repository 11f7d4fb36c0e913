// A site's child process. It runs a collector, or the code of a training pod, an agent or a probe. All but the
// collector reach the hub through the site's endpoint.
import { type Context, type Dependencies, softwareVersion } from '#edge-agent/actions/context.ts'
import { returnUnusedMemory } from '#edge-agent/footprint.ts'
import type { VersionGuard } from '#edge-agent/model-server/install/version-guard.ts'
import { runAndExit } from '#edge-agent/shutdown.ts'
import { peekDocument } from '#federation/sites/documents.ts'
import { followFiles } from '#util/files/follow.ts'
import { parsePublicKeys } from '#util/pem.ts'
import { raiseOomScore } from '#util/process/oom-score.ts'
import type { AgentRules } from '../collection/rules.ts'
import { createSiteEndpoint } from '../link/endpoint.ts'
import { createSiteLog } from '../log.ts'
import type { SiteWork } from './jobs.ts'
import { AGENT_SOCKET, RulesInbox, tellParentEvery } from './parent.ts'

const VERSIONS_MS = 1_000

export async function runSiteWorker(dependencies: Dependencies): Promise<never> {
  // One listener receives both the job and later rules, so that no rules are lost while the job's code loads.
  const { promise, resolve } = Promise.withResolvers<SiteWork>()
  const inbox = new RulesInbox()
  process.on('message', (message: SiteWork | AgentRules) =>
    'job' in message ? resolve(message) : inbox.put(message),
  )
  const work = await promise
  const log = createSiteLog(getCampaign(work)?.name ?? work.job.kind)
  returnUnusedMemory()
  return await runAndExit((shutdown) => runJob(work, { ...dependencies, log, shutdown }, inbox), {
    log,
    terminationLog: work.exitFile,
  })
}

function getCampaign({ job }: SiteWork): { uid: string; name: string } | undefined {
  if (job.kind !== 'train') return undefined
  const { uid, namespace, name } = job.proposal.plan
  return { uid, name: `${namespace}/${name}` }
}

/** The parent has verified the file. */
function parseTrust(text: string) {
  const trust = peekDocument('trust', text)
  if (!trust) throw new Error("the file with the center's keys is damaged")
  return { ...trust, keys: parsePublicKeys(trust.signingKeys) }
}

async function startGuard(rules: AgentRules, inbox: RulesInbox): Promise<VersionGuard> {
  const guard = new (await import('./model-guard.ts')).ModelGuard(rules, AGENT_SOCKET)
  inbox.follow((next) => guard.setRules(next))
  tellParentEvery(VERSIONS_MS, () => guard.report())
  return guard
}

async function runJob(work: SiteWork, context: Context, inbox: RulesInbox): Promise<unknown> {
  const { job, paths, run: pod } = work
  const { log, entry, random, now } = context
  const { signal } = context.shutdown
  if (work.rules) process.chdir(paths.root)
  if (job.kind === 'collect')
    return await (await import('./collect.ts')).collectAtSite(job, work, context, inbox)
  const trust = await followFiles({
    what: "the center's keys",
    paths: [paths.trust],
    parse: parseTrust,
    log,
    signal,
  })
  const getAuthorities = (): string => trust.get().authorities
  const hub = createSiteEndpoint({
    ...work,
    ...context,
    getAuthorities,
    wording: job.wording,
    campaign: getCampaign(work),
  })
  const shared = { hub, pod, threadEntry: entry, softwareVersion, log, random, signal }
  if (job.kind === 'serve') {
    const { runAgent } = await import('#edge-agent/fetcher/single-process.ts')
    const guard = work.rules && (await startGuard(work.rules, inbox))
    return await runAgent({
      ...shared,
      ...job.flags,
      guard,
      stateFolder: paths.agent,
      keys: () => trust.get().keys,
    })
  }
  raiseOomScore()
  const { dir: dataFolder, configuration: dataset } = job.files
  if (job.kind === 'probe') {
    const { runProbe } = await import('#edge-agent/preflight/probe.ts')
    await runProbe(
      { dataFolder, workFolder: paths.root, terminationLog: work.exitFile },
      { hub, dataset, request: JSON.stringify(job.request), now },
    )
    return
  }
  const { trainAtSite } = await import('./train.ts')
  const { operatorKey } = trust.get()
  return await trainAtSite(job, paths, context, {
    ...shared,
    dataFolder,
    dataset,
    operatorKey,
    shardEntry: entry,
    node: work.identity.name,
  })
}
