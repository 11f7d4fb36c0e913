// Follows the campaigns of a run until they end.
import { getErrorMessage } from '#util/errors.ts'
import { ProgressPrinter } from '../output/progress.ts'
import { createScoreReporter } from './evaluators.ts'
import { type LocalCampaign } from './local-campaign.ts'
import { MetricHistory } from './metric-history.ts'
import { describeTimeouts, waitForOutcome, type Outcome } from './outcome.ts'
import { omitStartingPods, ProgressLine } from './progress-line.ts'
import { getLatestVersion, saveResults } from './results.ts'
import { printDetail } from './screen.ts'
import { cannotStart, createCrashLoopReporter, formatTrainerFailures } from './trainer-failures.ts'
import { createWaitReporter } from './waits.ts'
import type { RunContext } from './context.ts'

/** Prints the campaigns' progress until they end, and records their metrics in `history`. */
export async function followCampaigns(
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
  const showScores = createScoreReporter((line) => printDetail(context, line))
  let lastOutageMs = -Infinity
  const unsubscribe = caches.campaigns.subscribe(({ object }) => {
    history.add(object)
    showScores(object)
    context.incidents.add(object)
  })
  try {
    const outcome = await waitForOutcome(caches, {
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
          // Without a screen, the evaluators' scores have their own lines.
          const status = { ...omitStartingPods(round.status), evaluators: undefined }
          progress.show(screen ? round : { ...round, status })
          showWait(round)
          showCrashLoops(round, campaign.listTrainers())
        }
      },
    })
    for (const line of describeTimeouts(caches.campaigns.list(), runtime.clock.now())) print(line)
    return outcome
  } catch (error) {
    printTrainerFailures(campaign, context)
    print(await saveInterrupted(campaign, context))
    throw error
  } finally {
    screen?.showProgress('')
    unsubscribe()
  }
}

async function saveInterrupted(
  campaign: LocalCampaign,
  { root, out, keepReadings }: RunContext,
): Promise<string> {
  const hasVersion = campaign.caches.models
    .list()
    .some((model) => getLatestVersion(campaign.caches, model) > 1)
  if (out === undefined || !hasVersion)
    return `\nInterrupted. ${keepReadings ? 'No model' : 'Nothing'} was saved${hasVersion ? ' without --out' : ''}; a local run always starts over.`
  // After a signal, nothing else would print the error.
  const lines = await saveResults(campaign, { root, out, isCompleted: false }).catch((error: unknown) => [
    getErrorMessage(error),
  ])
  return ['\nInterrupted; a local run always starts over.', ...lines].join('\n')
}

export function printTrainerFailures(campaign: LocalCampaign, { incidents, print }: RunContext): void {
  const records = campaign.listTrainers()
  for (const round of campaign.caches.campaigns.values())
    for (const line of [...incidents.format(round, records), ...formatTrainerFailures(round, records)])
      print(line)
}
