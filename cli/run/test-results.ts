// After a completed run: scores the served models on the test sets.
import { join } from 'node:path'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readCampaignManifest } from '#local/campaign-start.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { findCampaignModel, getCampaignModel, getClassNames } from '#local/folder/campaign-model.ts'
import { resolveDataset } from '#local/folder/dataset.ts'
import { runsUserCode } from '#local/folder/trainers.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { findTestEvaluator } from '#simulation/candidates.ts'
import { openTestSamples, type TestSamples } from '#simulation/test-samples.ts'
import { describeUndecoded, readTestSet, type TestSet } from '#simulation/test-set.ts'
import { getServingAgents, printAgentResults } from './agent-results.ts'
import type { AgentTest } from './evaluation.ts'
import type { LocalCampaign } from './local-campaign.ts'
import { printDetail, printWarning, type RunOutput } from './screen.ts'

type Round = CampaignFolder['rounds'][number]
export type TestSets = ReadonlyMap<Round, TestSet>

export interface TestContext extends RunOutput {
  readonly folder: CampaignFolder
  readonly tests: TestSets
  readonly root: string
  readonly entry: URL
  readonly signal: AbortSignal
}

function hasTestSet({ spec }: Round): boolean {
  const { hasMetrics, usesReaders } = getCampaignType(spec)
  return hasMetrics && usesReaders
}

/** Throws InvalidFolderError. */
export async function readTestSets(folder: CampaignFolder): Promise<TestSets> {
  const tests = new Map<Round, TestSet>()
  for (const round of folder.rounds.filter(hasTestSet)) {
    const dataset = findTestEvaluator(folder, round) ?? resolveDataset(folder, round)
    tests.set(round, await readTestSet(folder.path, dataset, getCampaignModel(folder, round).spec))
  }
  return tests
}

/** Returns true if all agents serve the latest version. */
export async function printTestResults(campaign: LocalCampaign, context: TestContext): Promise<boolean> {
  const { folder, print, screen, signal } = context
  let allServeLatest = true
  for (const model of folder.models) {
    const round = chooseServedRound(campaign, folder, model)
    if (!round) continue
    const resource = getResource(campaign, round)
    const test = await prepareAgentTest(round, resource, context)
    const publisher =
      folder.rounds.length > 1 && resource?.status?.modelVersion ? round.metadata.name : undefined
    if (!(await printAgentResults(campaign, { folder, model, publisher, test, print, screen, signal })))
      allServeLatest = false
  }
  const trainers = folder.rounds.filter(runsUserCode)
  const unscored = trainers.some(({ spec }) => !spec.evaluators) ? 'no test set is scored and ' : ''
  if (trainers.length > 0)
    printDetail(
      context,
      `\nnote: with a container trainer, ${unscored}no device is trained alone for comparison`,
    )
  return allServeLatest
}

/** The campaigns whose models `printTestResults` scores on a test set. */
export function listTested(
  campaign: LocalCampaign,
  { folder, tests }: Pick<TestContext, 'folder' | 'tests'>,
): (FederatedRoundResource | undefined)[] {
  return folder.models.flatMap((model) => {
    const round = chooseServedRound(campaign, folder, model)
    const isTested = round && tests.get(round)?.table && getServingAgents(campaign, folder, model).length > 0
    return isTested ? [getResource(campaign, round)] : []
  })
}

function getResource({ caches }: LocalCampaign, { metadata }: Round): FederatedRoundResource | undefined {
  return caches.campaigns.get(metadata)
}

/** Of the model's campaigns, returns the one whose version the agents serve, or else the first. */
function chooseServedRound(
  campaign: LocalCampaign,
  folder: CampaignFolder,
  model: CampaignFolder['models'][number],
): Round | undefined {
  const latest = campaign.caches.models.get(model.metadata)?.status?.latestVersion
  const rounds = folder.rounds.filter((round) => findCampaignModel(folder, round) === model)
  return rounds.find((round) => getResource(campaign, round)?.status?.modelVersion === latest) ?? rounds[0]
}

async function prepareAgentTest(
  round: Round,
  resource: FederatedRoundResource | undefined,
  { folder, tests, root, ...output }: TestContext,
): Promise<AgentTest | undefined> {
  const { table, anomalies } = tests.get(round) ?? {}
  if (!table || !resource) return undefined
  const { metadata, spec } = getCampaignModel(folder, round)
  const manifest = await readCampaignManifest(join(root, 'hub'), resource.metadata.uid ?? '')
  const { modelVersion, evaluation } = resource.status ?? {}
  const samples = await openTestSamples(table, manifest, anomalies).then((all) => {
    for (const line of describeUndecoded(table, all.report)) printWarning(output, line)
    return all
  }, getErrorMessage)
  return {
    model: qualifiedName(metadata),
    spec: round.spec,
    manifest,
    samples,
    title: 'folders' in table ? describeFiles(samples) : `${table.rows} test rows`,
    // Only a published version has the threshold.
    anomalyThreshold: modelVersion === undefined ? undefined : evaluation?.anomalyThreshold,
    classNames: getClassNames(spec),
    holds: spec.outputs?.[0]?.holds,
  }
}

function describeFiles(samples: TestSamples | string): string {
  return typeof samples === 'string' ? 'test files' : `${samples.source.count} test files`
}
