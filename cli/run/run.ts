// `tributary run`: trains a campaign folder locally, then queries the agents that serve the merged model.
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Dashboard } from '#dashboard/server/http/server.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { withFileErrors } from '#lib/files/bounded.ts'
import { raceAbort } from '#lib/sleep.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { formatList } from '#lib/text/shorten.ts'
import { readCampaignFolder, type CampaignFolder } from '#local/folder/campaign-folder.ts'
import { downloadModels } from '#local/folder/download-models.ts'
import { validateNotSuspended } from '#local/folder/references.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { readPrograms, type Program } from '#local/folder/programs.ts'
import { events } from '#operator/kube/resources.ts'
import { validateCandidates } from '#simulation/candidates.ts'
import { keepOpen, openDashboard } from '../dashboard/open.ts'
import type { DashboardFlags } from '../dashboard/options.ts'
import { formatFailure } from '../output/failure.ts'
import { validateOutDir } from '../output/files.ts'
import { ProgressPrinter } from '../output/progress.ts'
import { formatTable } from '../output/table.ts'
import { getServingAgents } from './agent-results.ts'
import { formatClusterCommands, formatMemoryNote, formatMissingData, CLUSTER_DIFFERENCES } from './notes.ts'
import { readDataReports } from './data-reports.ts'
import { createRunKeeper, toNodePaths } from './ended-campaigns.ts'
import type { RunKeeper } from './keeper.ts'
import type { LiveFlags } from './live/options.ts'
import { describeConnections, planLive, validateLive } from './live/plan.ts'
import { startLocalCampaign, type LocalCampaign, type LocalRuntime } from './local-campaign.ts'
import { MetricHistory } from './metric-history.ts'
import { followNodeSwitches } from './node-switches.ts'
import { waitForOutcome, type Outcome } from './outcome.ts'
import { getLatestVersion, saveResults } from './results.ts'
import { printTestResults, readTestSets, type TestSets } from './test-results.ts'
import {
  cannotStart,
  createCrashLoopReporter,
  formatCannotStart,
  formatTrainerFailures,
  omitLogPointers,
} from './trainer-failures.ts'
import { TrainerIncidents } from './trainer-incidents.ts'
import { formatLocalResults } from './trainer-results.ts'
import { findMissingTrainers, prepareTrainers, validateTrainers } from './trainers.ts'
import { createWaitReporter } from './waits.ts'

export interface RunFlags extends DashboardFlags, LiveFlags {
  readonly out?: string | undefined
  /** Path of the SVG file to write. */
  readonly plot?: string | undefined
  /** Keep the agents serving until the signal aborts. */
  readonly serve?: boolean | undefined
  readonly allowTrainer?: boolean | undefined
}

export interface RunOptions extends RunFlags {
  readonly folder: string
  /** Empty directory for the campaign's state. */
  readonly root: string
  readonly runtime: LocalRuntime
  readonly signal: AbortSignal
  readonly print: (text: string) => void
}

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
  await validateRun(folder, programs, options)
  if (out !== undefined) await validateOutDir(out)
  const tests = await raceAbort(readTestSets(folder), options.signal)
  const plan = planLive(folder, programs, options)
  await using live = plan && (await (await import('./live/live.ts')).openLive(folder, plan, options))
  print([formatIntro(folder), ...describeConnections(folder, plan)].join('\n'))
  if (programs.length > 0 && !options.allowPrograms)
    print('note: the programs are skipped; --allow-programs runs them')
  for (const line of new Set([...tests.values()].flatMap(({ warnings }) => warnings)))
    print(`warning: ${line}`)
  await using dashboard = await openDashboard(options, print)
  const trainers = await prepareTrainers(folder, { out, print, environment: machine.userEnvironment })
  const campaign = await startLocalCampaign(folder, options.root, machine, { trainers, live: live?.setup })
  try {
    await using _switches = followNodeSwitches(campaign, folder, options)
    await using _attached = live?.attach(campaign)
    await using keeper = createRunKeeper(campaign, folder, options)
    await using _shown = dashboard && (await showRun(dashboard, campaign, keeper, options))
    const context = {
      ...options,
      folder,
      tests,
      keeper,
      incidents: new TrainerIncidents(),
      addresses: live?.addresses,
    }
    const isCompleted = await monitorCampaign(campaign, context)
    await keeper.keep()
    if (dashboard) await keepOpen(dashboard, options.signal, print)
    return isCompleted
  } finally {
    await campaign.stop()
  }
}

async function validateRun(
  folder: CampaignFolder,
  programs: readonly Program[],
  options: RunOptions,
): Promise<void> {
  const errors = [
    // It comes first because it causes the built-in engine's complaints about the data set.
    ...(await findMissingTrainers(folder)),
    ...folder.rounds.flatMap((round) => [
      ...validateNotSuspended(round),
      ...validateCandidates(folder, round),
    ]),
    ...validateTrainers(folder, options.allowTrainer ?? false),
    ...validateLive(folder, programs, options),
  ]
  if (errors.length > 0) throw new InvalidFolderError(errors)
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

interface RunContext extends Omit<RunOptions, 'folder'> {
  readonly folder: CampaignFolder
  readonly tests: TestSets
  readonly keeper: RunKeeper
  readonly incidents: TrainerIncidents
  /** What the folder's programs have said about their pages. */
  readonly addresses: ReadonlyMap<string, string> | undefined
}

async function monitorCampaign(campaign: LocalCampaign, options: RunContext): Promise<boolean> {
  const { folder, root, out, plot, print, runtime: machine, serve } = options
  for (const [device, paths] of campaign.missing) print(formatMissingData(folder.path, device, paths))
  const history = new MetricHistory()
  const outcome = await followCampaigns(campaign, history, options)
  const devices = join(root, 'devices')
  const printAsOnDevice = (lines: string): void => print(toNodePaths(lines, folder, root))
  for (const line of await readDataReports(devices, campaign.caches.campaigns.list())) print(line)
  for (const round of campaign.caches.campaigns.values())
    for (const line of formatLocalResults(round, campaign.listTrainers())) printAsOnDevice(line)
  if (out !== undefined)
    print((await saveResults(campaign, { root, out, isCompleted: outcome === 'completed' })).join('\n'))
  if (plot !== undefined) await withFileErrors(plot, 'write', () => writeFile(plot, history.renderPlot()))
  if (outcome !== 'completed') printAsOnDevice(await explainFailure(campaign, outcome, machine.clock.now()))
  printTrainerFailures(campaign, options)
  if (outcome !== 'completed') return false
  if (folder.models.length > 0) print(`\n${formatTable(campaign.caches.models.list(), machine.clock.now())}`)
  const allServeLatest = await printTestResults(campaign, { ...options, entry: machine.entry })
  await options.keeper.keep()
  print(`\n${CLUSTER_DIFFERENCES}\n${formatClusterCommands(folder)}`)
  if (serve) await serveUntilStopped(campaign, options)
  return allServeLatest
}

async function explainFailure(
  campaign: LocalCampaign,
  { failed }: Exclude<Outcome, 'completed'>,
  now: number,
): Promise<string> {
  const round = campaign.caches.campaigns.list().find(({ metadata }) => metadata.uid === failed.metadata.uid)
  const text =
    round && cannotStart(round, campaign.listTrainers())
      ? formatCannotStart(round)
      : formatFailure(failed, await campaign.client.listAll(events), now)
  return omitLogPointers(text, failed, campaign.listTrainers())
}

function printTrainerFailures(campaign: LocalCampaign, { incidents, print }: RunContext): void {
  const records = campaign.listTrainers()
  for (const round of campaign.caches.campaigns.values())
    for (const line of [...incidents.format(round, records), ...formatTrainerFailures(round, records)])
      print(line)
}

/** Prints the campaigns' progress until they end, and records their metrics in `history`. */
async function followCampaigns(
  campaign: LocalCampaign,
  history: MetricHistory,
  context: RunContext,
): Promise<Outcome> {
  const { folder, signal, print, runtime } = context
  const { caches } = campaign
  print('')
  const progress = new ProgressPrinter(
    print,
    folder.rounds.map(({ metadata }) => metadata.name),
  )
  const showCrashLoops = createCrashLoopReporter(print)
  const showWait = createWaitReporter(print)
  let lastOutageMs = -Infinity
  const unsubscribe = caches.campaigns.subscribe(({ object }) => {
    history.add(object)
    context.incidents.add(object)
  })
  try {
    return await waitForOutcome(caches, {
      signal,
      now: () => runtime.clock.now(),
      isDoomed: (round) => cannotStart(round, campaign.listTrainers()),
      getLastOutageMs: () => lastOutageMs,
      onPoll: () => {
        if (folder.nodes.some(({ metadata }) => campaign.power.isOff(metadata.name)))
          lastOutageMs = runtime.clock.now()
        // A campaign is suspended only while it waits for readings, which has its own message.
        for (const round of caches.campaigns.list(
          ({ spec, status }) => !spec.suspend && status?.phase !== 'Suspended',
        )) {
          progress.show(round)
          showWait(round)
          showCrashLoops(round, campaign.listTrainers())
        }
      },
    })
  } catch (error) {
    printTrainerFailures(campaign, context)
    print(await saveInterrupted(campaign, context))
    throw error
  } finally {
    unsubscribe()
  }
}

async function saveInterrupted(campaign: LocalCampaign, { root, out }: RunContext): Promise<string> {
  const hasVersion = campaign.caches.models
    .list()
    .some((model) => getLatestVersion(campaign.caches, model) > 1)
  if (out === undefined || !hasVersion)
    return '\nInterrupted. Nothing was saved; a local run always starts over.'
  // After a signal, nothing else would print the error.
  const lines = await saveResults(campaign, { root, out, isCompleted: false }).catch((error: unknown) => [
    getErrorMessage(error),
  ])
  return ['\nInterrupted; a local run always starts over.', ...lines].join('\n')
}

function formatIntro({ data, nodes, ignored, warnings }: CampaignFolder): string {
  const names = nodes.map(({ metadata }) => metadata.name)
  return [
    `${names.length} ${names.length === 1 ? 'device' : 'devices'} on this machine: ${formatList(names, 8, '…')}`,
    ...formatMemoryNote(names.length, data.size),
    ...(ignored.length > 0 ? [`ignored manifests: ${ignored.join(', ')}`] : []),
    ...warnings,
  ].join('\n')
}

async function serveUntilStopped(
  campaign: LocalCampaign,
  { folder, signal, print, addresses }: RunContext,
): Promise<void> {
  print('\nServing until Ctrl-C:')
  for (const model of folder.models) {
    for (const [device, address] of getServingAgents(campaign, folder, model))
      print(`  ${device}: ${address}/v2/models/${qualifiedName(model.metadata)}`)
  }
  for (const [program, line] of addresses ?? []) print(`  ${program}: ${line}`)
  if (!signal.aborted) await once(signal, 'abort')
}
