// Answers whether federating helped in a completed campaign, for `run` and `simulate`.
import { getRowsSettings } from '#data-readers/row-protection.ts'
import { resolveGraphFiles } from '#edge-agent/trainer/participant/graph-files.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { getDataChecks } from '#federation/coordinator/campaign/training-settings.ts'
import { findFinishedRound, findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import { resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import { findMeasuredWeights } from '#hub/campaigns/results/publication.ts'
import { summarizeCampaign, summarizeContext } from '#insights/verdict/from-campaign.ts'
import {
  MAX_NODES_ALONE,
  type NodeScores,
  type NotCompared,
  type ShownVerdict,
} from '#insights/verdict/verdict.ts'
import { publishesModel, getCampaignType, isBuiltinSpec } from '#crds/federated-round/spec-access.ts'
import { formatBytes } from '#util/text/bytes.ts'
import { type LoggedCampaign, MAX_START_BYTES } from '#local/merge-log.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import type { TestSet } from '../test-set.ts'
import type { AloneSettings } from './alone-engine.ts'
import type { AloneJob, AloneResult } from './alone-trainer.ts'
import type { NodeData } from './scored-samples.ts'
import { chooseNodes } from './choose-nodes.ts'
import { explainModel } from './explain.ts'
import { compareScores, hasTooFewSamples } from './scores.ts'
import { startAloneThreads, type ThreadOptions } from './train-alone.ts'

export interface CompletedCampaign {
  readonly round: FederatedRoundResource
  /** Undefined if the campaign merged nothing. */
  readonly merges: LoggedCampaign | undefined
  readonly hubDir: string
  /** The nodes that the campaign could ask. */
  readonly nodes: readonly string[]
  readonly getData: (node: string) => NodeData
  readonly test: TestSet | undefined
  readonly isAutoencoder: boolean
  /** Whether collectors added samples while it ran. */
  readonly hasGrown?: boolean
}

export interface Judgment {
  /** Undefined for a Statistics task. */
  readonly verdict: ShownVerdict | undefined
  /** Each node that trained alone, with its result or why it failed. */
  readonly alone: ReadonlyMap<string, AloneResult | string>
  readonly warnings: readonly string[]
}

export interface JudgeOptions extends ThreadOptions {
  readonly skipAlone?: boolean | undefined
  /** Whether nodes train alone for their scores on the test set, even if those cannot be compared with the campaign's. */
  readonly wantsTestScores?: boolean
  readonly skipExplanation?: boolean
}

/** Rejects only if aborted: the campaign has completed, so a failure here is a warning. */
export async function judgeCampaign(completed: CompletedCampaign, options: JudgeOptions): Promise<Judgment> {
  const { round, merges } = completed
  const { spec } = round
  const { obstacle, why = [] } = options.skipAlone
    ? { obstacle: 'Skipped' as const }
    : findObstacle(completed)
  const work = planWork(completed, obstacle, options)
  const { notCompared } = getCampaignType(spec)
  if (!work || !merges || notCompared) {
    const verdict = withoutComparison(round, obstacle ?? notCompared ?? 'Failed')
    return { verdict, alone: new Map(), warnings: why }
  }
  const settings = getSettings(completed, merges, options.entry)
  const { names, worst } = chooseNodes(round, listFitting(round, merges))
  await using threads = await startAloneThreads(listJobs(names, completed, merges, work), settings, options)
  const alone = await threads.train()
  const verdict = obstacle
    ? withoutComparison(round, obstacle)
    : buildVerdict(completed, alone, { ...settings, worst })
  const results = [...alone].flatMap(([name, result]) =>
    name === worst || typeof result === 'string' ? [] : result,
  )
  const { explanation, warnings } = await explainModel(results, { spec, verdict }, threads)
  options.signal.throwIfAborted()
  return {
    verdict: verdict && { ...verdict, explanation },
    alone,
    warnings: [...why, ...listWarnings(alone), ...warnings],
  }
}

/** A node with other columns is merged once before it is left out. Its scores would mean nothing. */
function listFitting({ status }: CompletedCampaign['round'], { rounds }: LoggedCampaign): string[] {
  const unfit = status?.participants?.filter(({ reason }) => reason === 'DatasetMismatch') ?? []
  return [...rounds.keys()].filter((name) => !unfit.some(({ node }) => node === name))
}

interface Work extends Pick<AloneJob, 'explains'> {
  readonly trains: boolean
}

/** A single node has no comparison, but its model is explained, on the held-out samples of its result. */
function planWork(
  { round: { spec }, test }: CompletedCampaign,
  obstacle: NotCompared | undefined,
  { wantsTestScores, skipExplanation }: JudgeOptions,
): Work | undefined {
  if (obstacle === 'Skipped') return undefined
  const mayUse = {
    TestSet: !obstacle && !spec.personalization,
    HeldOut: !spec.privacy && !(obstacle && spec.personalization),
  }
  const explains = (['TestSet', 'HeldOut'] as const).filter((samples) => mayUse[samples] && !skipExplanation)
  const trains = !obstacle || Boolean(wantsTestScores && test?.table)
  return trains || explains.length > 0 ? { trains, explains } : undefined
}

function listWarnings(alone: Judgment['alone']): Set<string> {
  return new Set(
    [...alone].flatMap(([node, result]) =>
      typeof result === 'string' ? `${node} could not train alone: ${result}` : result.warnings,
    ),
  )
}

function findObstacle(completed: CompletedCampaign): { obstacle?: NotCompared; why?: string[] } {
  if (completed.merges?.rounds.size === 1) return { obstacle: 'OneNode' }
  const cause = completed.round.spec.personalization && findWhyNotRebuilt(completed)
  if (!cause) return {}
  return {
    obstacle: 'Personal',
    why: [`the personal models cannot be rebuilt for the verdict, because ${cause}`],
  }
}

function findWhyNotRebuilt({ round: { spec }, merges, hasGrown }: CompletedCampaign): string | undefined {
  if (spec.privacy?.guarantee?.type === 'Rows') return 'their training had secret noise'
  if (hasGrown) return 'the data grew during the campaign'
  if (merges?.starts) return undefined
  return `the global models of all rounds need more than ${formatBytes(MAX_START_BYTES)} of memory`
}

function withoutComparison(
  campaign: FederatedRoundResource,
  notCompared: NotCompared,
): ShownVerdict | undefined {
  const empty = { formatVersion: 1, isStorable: true, metric: '', scoredOn: 'HeldOut', overall: {} } as const
  const summary = summarizeCampaign({ campaign }, notCompared)
  return summary ?? (publishesModel(campaign.spec) ? { ...empty, nodes: [], notCompared } : undefined)
}

function getSettings(
  completed: CompletedCampaign,
  merges: LoggedCampaign,
  entry: URL,
): Omit<AloneSettings, 'caches'> {
  const {
    round: { spec, status },
    hubDir,
    test,
  } = completed
  const { campaign, learningRates, starts } = merges
  const { start, plan } = campaign
  const lastFinite = findNewestResults(campaign)?.divergence?.lastFinite?.round
  const lastRound = status?.publishedRound ?? lastFinite ?? learningRates.size
  const result = findFinishedRound(campaign, lastRound)
  const blobs = new BlobStore(hubDir)
  const { holdoutFraction: fraction, holdoutSplit: kind, seed, evaluation } = plan.training.local
  const settings = readEvaluationSettings(evaluation)
  const guarantee = resolveProtection(spec)?.guarantee
  return {
    spec,
    test,
    survey: plan.training.survey,
    measuredWeights: result && findMeasuredWeights(plan, result),
    personal:
      start && starts && !findWhyNotRebuilt(completed)
        ? {
            graphs: resolveGraphFiles(toCompiledGraphs(start.graphs), ({ digest }) => blobs.path(digest)),
            starts,
            lastRound,
            shardEntry: entry.href,
          }
        : undefined,
    files: {
      model: blobs.path(start?.model?.digest ?? start?.baseDigest ?? ''),
      manifest: blobs.path(start?.graphs.manifest.digest ?? ''),
      parameters: blobs.path(result?.parameters.digest ?? ''),
    },
    split: {
      fraction,
      kind,
      seed,
      limits: getDataChecks(campaign).checks?.limits,
      ...getRowsSettings(guarantee?.type === 'Rows' ? guarantee : undefined),
    },
    minimumSamples: settings?.minimumSamples ?? 0,
    // A block has fewer samples than the minimum, but only the scores of whole nodes are shown.
    evaluation: { ...settings, minimumSamples: 0, anomalyQuantile: undefined, storesClassWeights: false },
  }
}

function listJobs(
  names: readonly string[],
  { getData }: CompletedCampaign,
  { rounds, learningRates }: LoggedCampaign,
  { trains, explains }: Work,
): AloneJob[] {
  return names.map((node) => {
    const own = (rounds.get(node) ?? []).map((round) => ({
      round,
      learningRate: learningRates.get(round) ?? 0,
    }))
    return { kind: 'alone', node, data: getData(node), rounds: trains ? own : [], explains }
  })
}

function buildVerdict(
  { round, nodes: all, merges, hasGrown, isAutoencoder }: CompletedCampaign,
  alone: Judgment['alone'],
  { evaluation, worst }: Pick<AloneSettings, 'evaluation'> & { worst: string | undefined },
): ShownVerdict | undefined {
  const { spec } = round
  const comparison = compareScores(alone, spec, evaluation, worst)
  if (!comparison)
    return withoutComparison(round, [...alone.values()].every(hasTooFewSamples) ? 'NoSamples' : 'Failed')
  const nodes: NodeScores[] = [
    ...comparison.nodes,
    ...all
      .filter((name) => !merges?.rounds.has(name))
      .map((name) => ({ name, skipped: 'NeverTrained' as const })),
  ].slice(0, MAX_NODES_ALONE)
  return {
    formatVersion: 1,
    isStorable: !spec.privacy || (comparison.scoredOn === 'TestSet' && !nodes.some(({ own }) => own)),
    ...comparison,
    nodes,
    ...(spec.personalization && { isPersonal: true }),
    ...chooseRemedy(spec),
    ...summarizeContext({ campaign: round }),
    ...(all.length > nodes.length && { omittedNodes: all.length - nodes.length }),
    ...(isAutoencoder && comparison.metric !== 'auc' && { isReconstruction: true }),
    ...(hasGrown && { hasGrown }),
  }
}

/** Only a network can be personalized. */
function chooseRemedy(spec: FederatedRoundResource['spec']): Pick<ShownVerdict, 'remedy'> {
  if (!isBuiltinSpec(spec)) return {}
  const allowsDitto = spec.privacy?.guarantee?.type !== 'Rows' && !spec.training.adapters
  return { remedy: spec.personalization?.type ?? (allowsDitto ? 'Ditto' : 'LocalParameters') }
}
