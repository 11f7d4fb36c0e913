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
import { InvalidFolderError } from '#local/folder/errors.ts'
import { readPrograms } from '#local/folder/programs.ts'
import { events } from '#operator/kube/resources.ts'
import { keepOpen, openDashboard } from '../dashboard/open.ts'
import type { DashboardFlags } from '../dashboard/options.ts'
import { formatFailure, summarizeFailure } from '../output/failure.ts'
import { validateOutDir } from '../output/files.ts'
import { ProgressPrinter } from '../output/progress.ts'
import { formatTable } from '../output/table.ts'
import { getServingAgents } from './agent-results.ts'
import { formatClusterCommands, formatMemoryNote, formatMissingData, CLUSTER_DIFFERENCES } from './notes.ts'
import { readDataReports } from './data-reports.ts'
import { listEndedCampaigns, toNodePaths } from './ended-campaigns.ts'
import { type Ending, formatEnding, formatNextStep } from './ending.ts'
import { endHopelessWaits } from './hopeless-waits.ts'
import { RunKeeper } from './keeper.ts'
import type { LiveFlags } from './live/options.ts'
import { describeConnections, planLive, validateLive } from './live/plan.ts'
import { startLocalCampaign, type LocalCampaign, type LocalRuntime } from './local-campaign.ts'
import { MetricHistory } from './metric-history.ts'
import { followNodeSwitches } from './node-switches.ts'
import { waitForOutcome, type Outcome } from './outcome.ts'
import { ProgressLine } from './progress-line.ts'
import { getLatestVersion, saveResults } from './results.ts'
import { printDetail, type RunOutput } from './screen.ts'
import { printTestResults, type TestSets } from './test-results.ts'
import {
  cannotStart,
  createCrashLoopReporter,
  formatCannotStart,
  formatTrainerFailures,
  omitLogPointers,
} from './trainer-failures.ts'
import { TrainerIncidents } from './trainer-incidents.ts'
import { formatLocalResults, listLocalWarnings } from './trainer-results.ts'
import { prepareTrainers } from './trainers.ts'
import { requireStart, validateCampaigns } from './validate.ts'
import { judgeCampaigns } from './verdicts.ts'
import { createWaitReporter } from './waits.ts'

export interface RunFlags extends DashboardFlags, LiveFlags {
  readonly out?: string | undefined
  /** Path of the SVG file to write. */
  readonly plot?: string | undefined
  /** Keep the agents serving until the signal aborts. */
  readonly serve?: boolean | undefined
  readonly allowTrainer?: boolean | undefined
  readonly skipAlone?: boolean | undefined
  readonly verbose?: boolean | undefined
}

export interface RunOptions extends RunFlags, RunOutput {
  readonly folder: string
  /** Empty directory for the campaign's state. */
  readonly root: string
  readonly runtime: LocalRuntime
  readonly signal: AbortSignal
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
  const campaign = await startLocalCampaign(folder, options.root, machine, { trainers, live: live?.setup })
  try {
    await using _switches = followNodeSwitches(campaign, folder, options)
    using _hopeless = endHopelessWaits(campaign, folder, print)
    await using _attached = live?.attach(campaign)
    const listCampaigns = () => listEndedCampaigns(campaign, folder, options.root, machine.clock.now())
    await using keeper = new RunKeeper({ ...options, folder: folder.path, command: 'run', listCampaigns })
    await using _shown = dashboard && (await showRun(dashboard, campaign, keeper, options))
    const context = {
      ...options,
      folder,
      tests,
      keeper,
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

interface RunContext extends Omit<RunOptions, 'folder'> {
  readonly folder: CampaignFolder
  readonly tests: TestSets
  readonly keeper: RunKeeper
  readonly incidents: TrainerIncidents
  readonly isLive: boolean
  readonly hasDashboard: boolean
  /** What the folder's programs have said about their pages. */
  readonly addresses: ReadonlyMap<string, string> | undefined
}

async function monitorCampaign(campaign: LocalCampaign, context: RunContext): Promise<boolean> {
  const { folder, root, out, plot, print } = context
  for (const [device, paths] of campaign.missing) print(formatMissingData(folder.path, device, paths))
  const history = new MetricHistory()
  const outcome = await followCampaigns(campaign, history, context)
  const isCompleted = outcome === 'completed'
  await printResults(campaign, context)
  const saved = out === undefined ? undefined : await saveResults(campaign, { root, out, isCompleted })
  if (saved) printDetail(context, saved.join('\n'))
  if (plot !== undefined) await withFileErrors(plot, 'write', () => writeFile(plot, history.renderPlot()))
  if (isCompleted) return await endCompleted(campaign, context, saved ?? listUnsaved(campaign))
  const failure = toNodePaths(await explainFailure(campaign, outcome, context), folder, root)
  // A screen ends with the summary, and other output with the details.
  if (context.screen) printTrainerFailures(campaign, context)
  await printVerdicts(campaign, context, { failure: failure.trim().split('\n'), facts: saved ?? [] })
  printDetail(context, failure)
  if (!context.screen) printTrainerFailures(campaign, context)
  await context.keeper.keep()
  context.screen?.print(formatNextStep('Failed', folder.path))
  return false
}

/** Returns true if all agents serve the latest version. */
async function endCompleted(
  campaign: LocalCampaign,
  context: RunContext,
  saved: readonly string[],
): Promise<boolean> {
  const { folder, runtime, serve, signal } = context
  printTrainerFailures(campaign, context)
  if (folder.models.length > 0)
    printDetail(context, `\n${formatTable(campaign.caches.models.list(), runtime.clock.now())}`)
  const allServeLatest = await printTestResults(campaign, { ...context, entry: runtime.entry })
  const serving = serve ? listAddresses(campaign, context) : []
  await printVerdicts(campaign, context, { facts: [...serving, ...saved] })
  const isKept = await context.keeper.keep()
  // Otherwise the dashboard's address is the next step.
  if (serve || !context.hasDashboard)
    context.screen?.print(formatNextStep(serve ? 'Serving' : isKept ? 'Kept' : 'NotKept', folder.path))
  printDetail(context, [`\n${CLUSTER_DIFFERENCES}`, formatClusterCommands(folder), ...serving].join('\n'))
  if (serve && !signal.aborted) await once(signal, 'abort')
  return allServeLatest
}

/** A screen has omitted `others` and the warnings so far, and shows them with the verdicts. */
async function printVerdicts(
  campaign: LocalCampaign,
  context: RunContext,
  others: Pick<Ending, 'failure' | 'facts'>,
): Promise<void> {
  const { screen, runtime } = context
  const verdicts = await judgeCampaigns(campaign, { ...context, entry: runtime.entry })
  if (!screen) return
  for (const line of formatEnding({ ...others, verdicts, warnings: [...screen.warnings] }, screen.width))
    screen.print(line)
}

async function printResults(campaign: LocalCampaign, context: RunContext): Promise<void> {
  const { folder, root, print } = context
  const rounds = campaign.caches.campaigns.list()
  for (const line of await readDataReports(join(root, 'devices'), rounds)) printDetail(context, line, [line])
  for (const round of rounds) {
    const asOnNode = (text: string): string => toNodePaths(text, folder, root)
    const lines = formatLocalResults(round, campaign.listTrainers()).map(asOnNode)
    // Statistics have no verdict, so they are the result.
    if (round.status?.statistics) print(lines.join('\n'))
    else if (lines.length > 0)
      printDetail(context, lines.join('\n'), listLocalWarnings(round, campaign.listTrainers()).map(asOnNode))
  }
}

function listUnsaved({ caches }: LocalCampaign): string[] {
  const hasModel = caches.campaigns.list().some(({ status }) => status?.modelVersion !== undefined)
  return hasModel ? ['The model was not saved; to save it, run again with --out DIR.'] : []
}

async function explainFailure(
  campaign: LocalCampaign,
  { failed }: Exclude<Outcome, 'completed'>,
  { screen, runtime }: RunContext,
): Promise<string> {
  const round = campaign.caches.campaigns.list().find(({ metadata }) => metadata.uid === failed.metadata.uid)
  const text =
    round && cannotStart(round, campaign.listTrainers())
      ? formatCannotStart(round)
      : screen
        ? summarizeFailure(failed).join('\n')
        : formatFailure(failed, await campaign.client.listAll(events), runtime.clock.now())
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
  const { folder, signal, print, screen, runtime } = context
  const { caches } = campaign
  print('')
  const names = folder.rounds.map(({ metadata }) => metadata.name)
  const progress = screen ? new ProgressLine(screen) : new ProgressPrinter(print, names)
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
    screen?.showProgress('')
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

function listAddresses(campaign: LocalCampaign, { folder, addresses }: RunContext): string[] {
  const agents = folder.models.flatMap((model) =>
    getServingAgents(campaign, folder, model).map(
      ([device, address]) => `  ${device}: ${address}/v2/models/${qualifiedName(model.metadata)}`,
    ),
  )
  const programs = [...(addresses ?? [])].map(([program, line]) => `  ${program}: ${line}`)
  return ['\nServing until Ctrl-C:', ...agents, ...programs]
}
