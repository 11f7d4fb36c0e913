// Prints the version that each agent serves after a campaign, and its metrics on the test set.
import { formatBaselineType } from '#insights/verdict/describe-sentence.ts'
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import { qualifiedName } from '#federation/model-name.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { isServedBy } from '#local/folder/nodes.ts'
import { formatClasses, formatMissedClasses } from '../output/classes.ts'
import { formatScores } from '../output/scores.ts'
import { scoreAgent, type AgentScore, type AgentTest } from './evaluation.ts'
import { fetchServedVersion } from './inference.ts'
import type { LocalCampaign } from './local-campaign.ts'
import { printDetail, type RunOutput } from './screen.ts'

type Model = CampaignFolder['models'][number]

/** An agent receives one request at a time, so scoring it alone leaves the CPUs mostly idle. */
const CONCURRENT_AGENTS = 4

export interface AgentResultsOptions extends RunOutput {
  readonly folder: CampaignFolder
  readonly model: Model
  /** The campaign that published the served version. Set only if the folder has several. */
  readonly publisher: string | undefined
  readonly test: AgentTest | undefined
  readonly signal: AbortSignal
}

/** Returns true if all agents serve the latest version. */
export async function printAgentResults(
  campaign: LocalCampaign,
  { folder, model, publisher, test, signal, ...output }: AgentResultsOptions,
): Promise<boolean> {
  const agents = getServingAgents(campaign, folder, model)
  if (agents.length === 0) return true
  const latest = campaign.caches.models.get(model.metadata)?.status?.latestVersion
  const subject = test ? `on ${test.title} that no device trained on` : `for ${model.metadata.name}`
  printDetail(
    output,
    `\nAgent results ${subject}${publisher === undefined ? '' : `, with the version from ${publisher}`}:`,
  )
  let allServeLatest = true
  const evaluations = new Map<string, EvaluationStatus>()
  const devicesByResult = new Map<string, string[]>()
  for await (const { device, version, text, evaluation, problem } of queryAgents(agents, model, test)) {
    // Ctrl-C has also stopped the agents, which is no fault of theirs.
    signal.throwIfAborted()
    const isLatest = `v${version}` === latest
    const stale = `error: ${device} serves version ${version} of ${model.metadata.name}, not the latest`
    if (!isLatest) output.screen?.print(stale)
    if (problem !== undefined)
      output.screen?.warnings.add(`warning: an agent was not scored on the test set: ${problem}`)
    const result = `version ${version}, ${text}`
    devicesByResult.getOrInsert(result, []).push(device)
    if (evaluation) evaluations.set(device, evaluation)
    allServeLatest &&= isLatest
  }
  for (const [result, devices] of devicesByResult) printDetail(output, `  ${devices.join(', ')}: ${result}`)
  const { lines, warnings } = formatDetails(evaluations)
  for (const line of lines) printDetail(output, `  ${line}`)
  for (const warning of warnings) printDetail(output, `  ${warning}`, [warning])
  return allServeLatest
}

/** Yields the results in the order of `agents`. */
async function* queryAgents(agents: readonly [string, string][], model: Model, test: AgentTest | undefined) {
  const query = async ([device, address]: [string, string]) => ({
    device,
    version: await fetchServedVersion(address, qualifiedName(model.metadata)),
    ...(test ? await scoreAgent(address, test) : ({ text: 'ready' } as AgentScore)),
  })
  for (let first = 0; first < agents.length; first += CONCURRENT_AGENTS)
    yield* await Promise.all(agents.slice(first, first + CONCURRENT_AGENTS).map(query))
}

/** Details only the first agent. The others differ from it only if they serve personal models. */
function formatDetails(
  evaluations: ReadonlyMap<string, EvaluationStatus>,
): Record<'lines' | 'warnings', string[]> {
  const [first] = evaluations
  if (!first) return { lines: [], warnings: [] }
  const [device, evaluation] = first
  const { baseline } = evaluation
  const isShared = new Set([...evaluations.values()].map(({ metrics }) => JSON.stringify(metrics))).size === 1
  return {
    lines: [
      ...(baseline ? [`${formatBaselineType(baseline.type)}: ${formatScores(baseline.metrics)}`] : []),
      ...formatClasses(evaluation, isShared ? 'class' : `class, on ${device}`),
    ],
    warnings: formatMissedClasses(evaluation, 'test').map(
      (line) => `warning: ${isShared ? '' : `${device}: `}${line}`,
    ),
  }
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
