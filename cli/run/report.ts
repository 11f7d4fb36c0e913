// Reports how the campaigns of a run ended, and saves their results.
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { withFileErrors } from '#util/files/bounded.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { summarizeCampaign } from '#insights/verdict/from-campaign.ts'
import type { EdgeModelResource } from '#operator/runtime/custom-resources.ts'
import { formatMetricValue } from '#crds/federated-round/privacy-status.ts'
import { events } from '#operator/kube/resources.ts'
import { formatFailure, summarizeFailure } from '../output/failure.ts'
import { formatTable } from '../output/table.ts'
import { getServingAgents } from './agent-results.ts'
import { formatClusterCommands, formatMissingData, CLUSTER_DIFFERENCES } from './notes.ts'
import { formatDataReports } from './data-reports.ts'
import { toNodePaths } from './ended-campaigns.ts'
import { type Ending, formatEnding, formatNextStep } from './ending.ts'
import { describeResult, describeWithheld } from './evaluators.ts'
import { type LocalCampaign } from './local-campaign.ts'
import { MetricHistory } from './metric-history.ts'
import { type Outcome } from './outcome.ts'
import { saveResults } from './results.ts'
import { showRetrainings } from './retrainings.ts'
import { printDetail } from './screen.ts'
import { listTested, printTestResults } from './test-results.ts'
import { cannotStart, formatCannotStart, omitLogPointers } from './trainer-failures.ts'
import { formatLocalResults, listLocalWarnings } from './trainer-results.ts'
import { judgeCampaigns } from './verdicts.ts'
import type { RunContext } from './context.ts'
import { followCampaigns, printTrainerFailures } from './follow.ts'

export async function monitorCampaign(campaign: LocalCampaign, context: RunContext): Promise<boolean> {
  const { folder, root, out, plot, print } = context
  for (const [device, paths] of campaign.missing) print(formatMissingData(folder.path, device, paths))
  const history = new MetricHistory()
  const outcome = await followCampaigns(campaign, history, context)
  const isCompleted = outcome === 'completed'
  await printResults(campaign, context, isCompleted)
  const saved = out === undefined ? undefined : await saveResults(campaign, { root, out, isCompleted })
  if (saved) printDetail(context, saved.join('\n'))
  if (plot !== undefined) await withFileErrors(plot, 'write', () => writeFile(plot, history.renderPlot()))
  if (isCompleted) return await endCompleted(campaign, context, saved ?? [])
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
    printDetail(context, `\n${formatTable(listModels(campaign), runtime.clock.now())}`)
  const allServeLatest = await printTestResults(campaign, { ...context, entry: runtime.entry })
  const serving = serve ? listAddresses(campaign, context) : []
  await printVerdicts(campaign, context, { facts: [...serving, ...saved] })
  const isKept = await context.keeper.keep()
  printDetail(context, [`\n${CLUSTER_DIFFERENCES}`, formatClusterCommands(folder), ...serving].join('\n'))
  // The dashboard's address is a next step too, and a pipe of a serving run ends with the agents' addresses.
  if (serve) context.screen?.print(formatNextStep('Serving', folder.path))
  else if (!context.hasDashboard) context.print(formatNextStep(isKept ? 'Kept' : 'NotKept', folder.path))
  using _retrainings = showRetrainings(campaign.caches, context.print)
  if (serve && !signal.aborted) await once(signal, 'abort')
  return allServeLatest
}

/** Lists the models with the verdict's metric instead of accuracy, which can be high even for a constant prediction. */
function listModels({ caches }: LocalCampaign): EdgeModelResource[] {
  return caches.models.list().map((model) => {
    const [campaign] = caches.campaigns.list(
      ({ spec, status }) =>
        spec.modelRef?.name === model.metadata.name && status?.modelVersion === model.status?.latestVersion,
    )
    const { metric: metricName, overall, scoredOn } = { ...(campaign && summarizeCampaign({ campaign })) }
    const isOther =
      scoredOn === 'HeldOut' && model.status?.metricName === 'accuracy' && metricName !== 'accuracy'
    if (!isOther || overall?.federated === undefined) return model
    return {
      ...model,
      status: { ...model.status, metricName, metric: formatMetricValue(overall.federated, undefined) },
    }
  })
}

/** A screen has omitted `others` and the warnings so far, and shows them with the verdicts. */
async function printVerdicts(
  campaign: LocalCampaign,
  context: RunContext,
  others: Pick<Ending, 'failure' | 'facts'>,
): Promise<void> {
  const { screen, runtime, out, print } = context
  const verdicts = await judgeCampaigns(campaign, { ...context, entry: runtime.entry })
  const rounds = campaign.caches.campaigns.list()
  const facts = [...rounds.flatMap(describeResult), ...others.facts]
  const ending =
    screen && formatEnding({ ...others, facts, verdicts, warnings: [...screen.warnings] }, screen.width)
  for (const line of ending ?? []) print(line)
  // These lines are not among the facts, which a full screen omits.
  for (const line of rounds.flatMap(describeWithheld)) print(line)
  if (out === undefined && rounds.some(({ status }) => status?.modelVersion))
    print('The model was not saved; to save it, run again with --out DIR.')
}

async function printResults(
  campaign: LocalCampaign,
  context: RunContext,
  isCompleted: boolean,
): Promise<void> {
  const { folder, root, print } = context
  const rounds = campaign.caches.campaigns.list()
  const tested = isCompleted ? listTested(campaign, context) : []
  for (const line of formatDataReports(await context.readLogs(), join(root, 'devices'), rounds))
    printDetail(context, line, [line])
  for (const round of rounds) {
    const asOnNode = (text: string): string => toNodePaths(text, folder, root)
    const lines = formatLocalResults(round, campaign.listTrainers(), tested.includes(round)).map(asOnNode)
    // Statistics have no verdict, so they are the result.
    if (round.status?.statistics) print(lines.join('\n'))
    else if (lines.length > 0)
      printDetail(context, lines.join('\n'), listLocalWarnings(round, campaign.listTrainers()).map(asOnNode))
  }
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

function listAddresses(campaign: LocalCampaign, { folder, addresses }: RunContext): string[] {
  const agents = folder.models.flatMap((model) =>
    getServingAgents(campaign, folder, model).map(
      ([device, address]) => `  ${device}: ${address}/v2/models/${qualifiedName(model.metadata)}`,
    ),
  )
  const programs = [...(addresses ?? [])].map(([program, line]) => `  ${program}: ${line}`)
  const notes = folder.models.some(({ spec }) => spec.retraining)
    ? ['note: later retrainings are served and printed, but their models are not saved']
    : []
  return [...notes, '\nServing until Ctrl-C:', ...agents, ...programs]
}
