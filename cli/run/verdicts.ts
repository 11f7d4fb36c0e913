// Trains the nodes of each completed campaign alone, and returns the verdicts.
import { join } from 'node:path'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { isWithheld } from '#local/withheld.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { getCandidates } from '#simulation/candidates.ts'
import { toConfiguration } from '#simulation/fleet/tables.ts'
import { type CompletedCampaign, judgeCampaign } from '#simulation/verdict/judge.ts'
import { getOutputWidth } from '../output/findings.ts'
import { formatVerdictSection } from '../output/verdict.ts'
import { formatTestScores } from './alone-scores.ts'
import type { PodLog } from './data-reports.ts'
import { toNodePaths } from './ended-campaigns.ts'
import type { RunKeeper } from './keeper.ts'
import type { LocalCampaign } from './local-campaign.ts'
import { printDetail, printWarning } from './screen.ts'
import type { TestContext } from './test-results.ts'

type Round = CampaignFolder['rounds'][number]

export interface VerdictContext extends TestContext {
  readonly keeper: Pick<RunKeeper, 'setVerdict'>
  readonly readLogs: () => Promise<readonly PodLog[]>
  readonly skipAlone?: boolean | undefined
  /** Whether collectors are running. */
  readonly isLive: boolean
}

/** Rejects only if aborted. */
export async function judgeCampaigns(
  local: LocalCampaign,
  context: VerdictContext,
): Promise<Map<string, ShownVerdict>> {
  const { folder, root, screen, keeper } = context
  const verdicts = new Map<string, ShownVerdict>()
  for (const round of folder.rounds) {
    const { name } = round.metadata
    const completed = describeCampaign(local, round, context)
    if (!completed) continue
    const onProgress = (text: string) => screen?.showProgress(`${name}: ${text}`)
    const options = { ...context, onProgress, wantsTestScores: !screen }
    const judgment = await judgeCampaign(completed, options).finally(() => screen?.showProgress(''))
    const place = { folder, round, root, logs: await context.readLogs() }
    if (!screen)
      for (const line of await formatTestScores(completed, judgment, place))
        context.print(toNodePaths(line, folder, root))
    for (const warning of judgment.warnings) printWarning(context, toNodePaths(warning, folder, root))
    const { verdict } = judgment
    if (!verdict) continue
    verdicts.set(name, verdict)
    keeper.setVerdict(completed.round.metadata, verdict)
    printDetail(context, formatVerdictSection(verdict, name, getOutputWidth()))
  }
  return verdicts
}

function describeCampaign(
  { caches, merges }: LocalCampaign,
  round: Round,
  { folder, root, tests, isLive }: VerdictContext,
): CompletedCampaign | undefined {
  const resource = caches.campaigns.get(round.metadata)
  if (resource?.status?.phase !== 'Completed' || isWithheld(resource)) return undefined
  const nodes = getCandidates(folder, round)
  return {
    round: resource,
    merges: merges.get(resource.metadata.uid),
    hubDir: join(root, 'hub'),
    nodes: [...nodes.keys()],
    getData: (node) => {
      const { dataset = { hostPath: '', labelColumns: [] } } = nodes.get(node) ?? {}
      const disk = getDiskDir(join(root, 'devices'), node)
      return toConfiguration(join(disk, dataset.hostPath, dataset.files ?? ''), dataset)
    },
    test: tests.get(round),
    isAutoencoder: findCampaignModel(folder, round)?.spec.outputs?.[0]?.reconstruct ?? false,
    hasGrown: isLive && [...nodes.values()].some(({ dataset }) => dataset.reread === 'EachRound'),
  }
}
