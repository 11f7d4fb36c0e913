// `tributary run`: trains a campaign folder locally, then queries the agents that serve the merged model.
import { join } from 'node:path'
import type { Dashboard } from '#dashboard/server/http/server.ts'
import { markScratch } from '#util/files/scratch.ts'
import { raceAbort } from '#util/sleep.ts'
import { formatList } from '#util/text/shorten.ts'
import { readCampaignFolder, type CampaignFolder } from '#local/folder/campaign-folder.ts'
import { downloadModels } from '#local/folder/download-models.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { readPrograms } from '#local/folder/programs.ts'
import { isTestDevice } from '#local/folder/test-set.ts'
import { keepOpen, openDashboard } from '../dashboard/open.ts'
import { validateOutDir } from '../output/files.ts'
import { formatMemoryNote } from './notes.ts'
import { type PodLog, readPodLogs } from './data-reports.ts'
import { listEndedCampaigns } from './ended-campaigns.ts'
import { endHopelessWaits } from './hopeless-waits.ts'
import { RunKeeper } from './keeper.ts'
import { describeConnections, planLive, validateLive } from './live/plan.ts'
import { startLocalCampaign, type LocalCampaign } from './local-campaign.ts'
import { followNodeSwitches } from './node-switches.ts'
import { TrainerIncidents } from './trainer-incidents.ts'
import { prepareTrainers } from './trainers.ts'
import type { RunOptions } from './context.ts'
import { monitorCampaign } from './report.ts'
import { requireStart, validateCampaigns } from './validate.ts'

/** Returns true if all campaigns complete and all agents respond. An invalid folder throws before anything starts. */
export async function runFolder(options: RunOptions): Promise<boolean> {
  const { folder: path, runtime: machine, out, print } = options
  const programs = await readPrograms(path)
  // With programs, the missing consent is the error to show.
  const serve = options.serve ?? (programs.length > 0 && !options.collect)
  const folder = await downloadModels(await readCampaignFolder(path, { serve }), {
    dir: options.root,
    signal: options.signal,
    print,
    fetch: machine.fetch,
    environment: machine.userEnvironment,
    now: () => machine.clock.now(),
  })
  const errors = [
    ...(await validateCampaigns(folder, options.allowTrainer ?? false)),
    ...validateLive(folder, programs, options),
  ]
  if (errors.length > 0) throw new InvalidFolderError(errors)
  if (out !== undefined) await validateOutDir(out)
  const plan = planLive(folder, programs, options)
  const { tests, failures } = await raceAbort(
    requireStart(folder, machine.clock.now(), plan !== undefined),
    options.signal,
  )
  await using live = plan && (await (await import('./live/live.ts')).openLive(folder, plan, options))
  print([formatIntro(folder), ...describeConnections(folder, plan)].join('\n'))
  if (programs.length > 0 && !options.allowPrograms)
    print('note: the programs are skipped; --allow-programs runs them')
  for (const line of new Set([...tests.values()].flatMap(({ warnings }) => warnings)))
    print(`warning: ${line}`)
  for (const line of failures) print(line)
  await using dashboard = await openDashboard(options, print)
  const trainers = await prepareTrainers(folder, { out, print, environment: machine.userEnvironment })
  // The state is removed on exit, so the hub need not make it survive a crash.
  using _scratch = markScratch(join(options.root, 'hub'))
  const campaign = await startLocalCampaign(folder, options.root, machine, {
    trainers,
    live: live?.setup,
    // The dashboard would show the agents as missing.
    defersAgents: !dashboard,
  })
  try {
    await using _switches = followNodeSwitches(campaign, folder, options)
    using _hopeless = endHopelessWaits(campaign, folder, print)
    await using _attached = live?.attach(campaign)
    let logs: Promise<PodLog[]> | undefined
    const readLogs = () => (logs ??= readPodLogs(join(options.root, 'devices')))
    const listCampaigns = async () =>
      listEndedCampaigns(
        campaign,
        folder,
        { root: options.root, logs: await readLogs() },
        machine.clock.now(),
      )
    await using keeper = new RunKeeper({ ...options, folder: folder.path, command: 'run', listCampaigns })
    await using _shown = dashboard && (await showRun(dashboard, campaign, keeper, options))
    const context = {
      ...options,
      folder,
      tests,
      keeper,
      readLogs,
      incidents: new TrainerIncidents(),
      addresses: live?.addresses,
      isLive: plan !== undefined,
      hasDashboard: dashboard !== undefined,
    }
    const isCompleted = await monitorCampaign(campaign, context)
    await keeper.keep()
    if (dashboard) await keepOpen(dashboard, options.signal, print)
    return isCompleted
  } finally {
    await campaign.stop()
  }
}

async function showRun(
  dashboard: Dashboard,
  { client, details }: LocalCampaign,
  { findVerdict }: RunKeeper,
  { folder: title, runtime: { clock, random } }: RunOptions,
): Promise<AsyncDisposable> {
  const { startLocalSource } = await import('#dashboard/server/sources/local.ts')
  const source = startLocalSource({ title, client, details, clock, random, findVerdict })
  dashboard.show(source)
  return source
}

function formatIntro({ data, nodes, ignored, warnings }: CampaignFolder): string {
  const names = nodes.map(
    ({ metadata }) => metadata.name + (isTestDevice(metadata) ? ' (only evaluates)' : ''),
  )
  return [
    `${names.length} ${names.length === 1 ? 'device' : 'devices'} on this machine: ${formatList(names, 8, '…')}`,
    ...formatMemoryNote(names.length, data.size),
    ...(ignored.length > 0 ? [`ignored manifests: ${ignored.join(', ')}`] : []),
    ...warnings,
  ].join('\n')
}
