// Prints the version that each agent serves after a campaign, and its metrics on the test set.
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import { qualifiedName } from '#federation/model-name.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { isServedBy } from '#local/folder/nodes.ts'
import { formatClasses, formatMissedClasses } from '../output/classes.ts'
import { formatBaselineType } from '../output/results.ts'
import { formatScores } from '../output/scores.ts'
import { scoreAgent, type AgentTest } from './evaluation.ts'
import { fetchServedVersion } from './inference.ts'
import type { LocalCampaign } from './local-campaign.ts'

type Model = CampaignFolder['models'][number]

export interface AgentResultsOptions {
  readonly folder: CampaignFolder
  readonly model: Model
  /** The campaign that published the served version. Set only if the folder has several. */
  readonly publisher: string | undefined
  readonly test: AgentTest | undefined
  readonly print: (line: string) => void
}

/** Returns true if all agents serve the latest version. */
export async function printAgentResults(
  campaign: LocalCampaign,
  { folder, model, publisher, test, print }: AgentResultsOptions,
): Promise<boolean> {
  const agents = getServingAgents(campaign, folder, model)
  if (agents.length === 0) return true
  const latest = campaign.caches.models.get(model.metadata)?.status?.latestVersion
  const subject = test ? `on ${test.title} that no device trained on` : `for ${model.metadata.name}`
  print(`\nAgent results ${subject}${publisher === undefined ? '' : `, with the version from ${publisher}`}:`)
  let allServeLatest = true
  const evaluations = new Map<string, EvaluationStatus>()
  for (const [device, address] of agents) {
    const version = await fetchServedVersion(address, qualifiedName(model.metadata))
    const { text, evaluation } = test
      ? await scoreAgent(address, test)
      : { text: 'ready', evaluation: undefined }
    print(`  ${device}: version ${version}, ${text}`)
    if (evaluation) evaluations.set(device, evaluation)
    allServeLatest &&= `v${version}` === latest
  }
  for (const line of formatDetails(evaluations)) print(`  ${line}`)
  return allServeLatest
}

/** Details only the first agent. The others differ from it only if they serve personal models. */
function formatDetails(evaluations: ReadonlyMap<string, EvaluationStatus>): string[] {
  const [first] = evaluations
  if (!first) return []
  const [device, evaluation] = first
  const { baseline } = evaluation
  const isShared = new Set([...evaluations.values()].map(({ metrics }) => JSON.stringify(metrics))).size === 1
  return [
    ...(baseline ? [`${formatBaselineType(baseline.type)}: ${formatScores(baseline.metrics)}`] : []),
    ...formatClasses(evaluation, isShared ? 'class' : `class, on ${device}`),
    ...formatMissedClasses(evaluation, 'test').map(
      (line) => `warning: ${isShared ? '' : `${device}: `}${line}`,
    ),
  ]
}

/** Returns [device, agent URL] for each device that serves the model. */
export function getServingAgents(
  { agents }: LocalCampaign,
  { nodes }: CampaignFolder,
  model: Model,
): [string, string][] {
  const serving = new Set(
    nodes.filter((node) => isServedBy(model, node)).map(({ metadata }) => metadata.name),
  )
  return [...agents].filter(([device]) => serving.has(device))
}
