// `tributary run`: trains a campaign folder locally, then queries the agents that serve the merged model.
import { basename, join } from 'node:path'
import type { Table } from '#datasets/read.ts'
import { raceAbort } from '#lib/sleep.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { readCampaignFolder, type CampaignFolder } from '#local/folder/campaign-folder.ts'
import { validateNotSuspended } from '#local/folder/references.ts'
import { getCampaignModel } from '#local/folder/campaign-model.ts'
import { isServedBy } from '#local/folder/nodes.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { events } from '#operator/kube/resources.ts'
import { formatFailure } from '../output/failure.ts'
import { ProgressPrinter } from '../output/progress.ts'
import { formatTable } from '../output/table.ts'
import { printLocalBaselines } from './local-only-baselines.ts'
import { formatClusterCommands, formatMemoryNote, CLUSTER_DIFFERENCES } from './notes.ts'
import { readDataReports } from './data-reports.ts'
import { evaluateAgent, readTestSet } from './evaluation.ts'
import { startLocalCampaign, type LocalCampaign, type LocalRuntime } from './local-campaign.ts'
import { waitForOutcome } from './outcome.ts'
import { saveResults, validateOutDir } from './results.ts'

export interface RunOptions {
  readonly folder: string
  /** Empty directory for the campaign's state. */
  readonly root: string
  readonly out?: string | undefined
  /** Keep the agents serving until the signal aborts. */
  readonly serve?: boolean | undefined
  readonly runtime: LocalRuntime
  readonly signal: AbortSignal
  readonly print: (text: string) => void
}

/** Returns true if all campaigns complete and all agents respond. An invalid folder throws before anything starts. */
export async function runFolder(options: RunOptions): Promise<boolean> {
  const { folder: path, runtime: machine, print } = options
  const folder = await readCampaignFolder(path, { serve: options.serve })
  const suspended = folder.rounds.flatMap(validateNotSuspended)
  if (suspended.length > 0) throw new InvalidFolderError(suspended)
  if (options.out !== undefined) await validateOutDir(options.out)
  const tests = await raceAbort(
    Promise.all(folder.rounds.map((round) => readTestSet(path, folder, round))),
    options.signal,
  )
  print(formatIntro(folder))
  const testWarnings = tests.flatMap((test) =>
    test ? test.report.map((line) => `warning: ${basename(test.path)}: ${line}`) : [],
  )
  for (const line of new Set(testWarnings)) print(line)
  const campaign = await startLocalCampaign(folder, options.root, machine, (warning) => {
    print(`warning: ${warning}`)
  })
  try {
    return await monitorCampaign(campaign, { ...options, folder, tests })
  } finally {
    await campaign.stop()
  }
}

interface RunContext extends Omit<RunOptions, 'folder'> {
  readonly folder: CampaignFolder
  /** The test set of each campaign, in the order of `folder.rounds`. */
  readonly tests: readonly (Table | undefined)[]
}

async function monitorCampaign(campaign: LocalCampaign, options: RunContext): Promise<boolean> {
  const { folder, tests, root, out, signal, print, runtime: machine, serve } = options
  for (const [device, paths] of campaign.missing) {
    print(`${device} has no file for ${paths.join(', ')}`)
  }
  const { campaigns, models } = campaign.caches
  print('')
  const progress = new ProgressPrinter(
    print,
    folder.rounds.map(({ metadata }) => metadata.name),
  )
  const outcome = await waitForOutcome(campaign.caches, {
    signal,
    now: () => machine.clock.now(),
    onPoll: () => {
      for (const round of campaigns.values()) progress.show(round)
    },
  }).catch((error: unknown) => {
    print('\nInterrupted. Nothing was saved; a local run always starts over.')
    throw error
  })
  const devices = join(root, 'devices')
  for (const line of await readDataReports(devices)) print(line)
  if (out !== undefined) print(`\nSaved to ${out}: ${(await saveResults(campaign, root, out)).join(', ')}`)
  if (outcome !== 'completed') {
    const allEvents = await campaign.client.listAll(events)
    const lines = formatFailure(outcome.failed, allEvents, machine.clock.now())
    // Strip the local disk prefix, so that paths appear as they would on a device.
    print(
      folder.nodes.reduce(
        (text, { metadata }) => text.replaceAll(getDiskDir(devices, metadata.name), ''),
        lines,
      ),
    )
    return false
  }
  print(`\n${formatTable(models.list(), machine.clock.now())}`)
  const allServeLatest = await printAgentResults(campaign, options)
  for (const [index, round] of folder.rounds.entries()) {
    const test = tests[index]
    if (test) await printLocalBaselines(folder, round, { test, devices, entry: machine.entry, print, signal })
  }
  print(`\n${CLUSTER_DIFFERENCES}\n${formatClusterCommands(folder)}`)
  if (serve) await serveUntilStopped(campaign, options)
  return allServeLatest
}

function formatIntro({ data, nodes, ignored, warnings }: CampaignFolder): string {
  const names = nodes.map(({ metadata }) => metadata.name)
  return [
    `${names.length} ${names.length === 1 ? 'device' : 'devices'} on this machine: ${names.slice(0, 8).join(', ')}${names.length > 8 ? ', …' : ''}`,
    ...formatMemoryNote(names.length, data.size),
    ...(ignored.length > 0 ? [`ignored manifests: ${ignored.join(', ')}`] : []),
    ...warnings,
  ].join('\n')
}

/** Prints each agent's score. Returns true if all agents serve the latest version. */
async function printAgentResults(
  campaign: LocalCampaign,
  { folder, tests, print }: RunContext,
): Promise<boolean> {
  let allServeLatest = true
  for (const [index, round] of folder.rounds.entries()) {
    const test = tests[index]
    const agents = getServingAgents(campaign, folder, getCampaignModel(folder, round))
    const model = campaign.caches.models.get({ ...round.metadata, name: round.spec.modelRef.name })
    const subject = test
      ? `on ${test.rows} test rows that no device trained on`
      : `for ${round.spec.modelRef.name}`
    if (agents.length > 0) print(`\nAgent results ${subject}:`)
    for (const [device, address] of agents) {
      const { version, text } = await evaluateAgent(address, round, test)
      print(`  ${device}: version ${version}, ${text}`)
      allServeLatest &&= `v${version}` === model?.status?.latestVersion
    }
  }
  return allServeLatest
}

/** Returns [device, agent URL] for each device that serves the model. */
function getServingAgents(
  { agents }: LocalCampaign,
  { nodes }: CampaignFolder,
  model: CampaignFolder['models'][number],
): [string, string][] {
  const serving = new Set(
    nodes.filter((node) => isServedBy(model, node)).map(({ metadata }) => metadata.name),
  )
  return [...agents].filter(([device]) => serving.has(device))
}

async function serveUntilStopped(
  campaign: LocalCampaign,
  { folder, signal, print }: RunContext,
): Promise<void> {
  print('\nServing until Ctrl-C:')
  for (const model of folder.models) {
    for (const [device, address] of getServingAgents(campaign, folder, model))
      print(`  ${device}: ${address}/v2/models/${qualifiedName(model.metadata)}`)
  }
  await new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => {
      resolve()
    })
    if (signal.aborted) resolve()
  })
}
