// Answers whether federating helped in a completed campaign, for `run` and `simulate`.
import { getRowsOptions } from '#datasets/row-protection.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { findFinishedRound, findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import { resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import { summarizeCampaign } from '#insights/verdict/from-campaign.ts'
import {
  MAX_NODES_ALONE,
  type NodeScores,
  type NotCompared,
  type ShownVerdict,
} from '#insights/verdict/verdict.ts'
import { isBuiltinSpec, isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import type { LoggedCampaign } from '#local/merge-log.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { spreadIndices } from '../fleet/listed-files.ts'
import type { TestSet } from '../test-set.ts'
import type { AloneJob, AloneResult, AloneSettings } from './alone-trainer.ts'
import type { NodeData } from './scored-samples.ts'
import { compareScores, hasTooFewSamples } from './scores.ts'
import { type ThreadOptions, trainAlone } from './train-alone.ts'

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
}

/** Rejects only if aborted: the campaign has completed, so a failure here is a warning. */
export async function judgeCampaign(completed: CompletedCampaign, options: JudgeOptions): Promise<Judgment> {
  const { round, merges, test } = completed
  const { spec } = round
  const obstacle = options.skipAlone ? 'Skipped' : findObstacle(completed)
  const isWanted = !obstacle || (!options.skipAlone && options.wantsTestScores && test?.table)
  if (!isWanted || !merges || !isTrainingSpec(spec) || !isBuiltinSpec(spec))
    return { verdict: withoutComparison(round, obstacle ?? 'Failed'), alone: new Map(), warnings: [] }
  const settings = getSettings(completed, merges)
  const alone = await trainAlone(listJobs(completed, merges), settings, options)
  const warnings = [...alone].flatMap(([node, result]) =>
    typeof result === 'string' ? `${node} could not train alone: ${result}` : result.warnings,
  )
  const isTooSmall = [...alone.values()].every(hasTooFewSamples)
  const verdict = obstacle ? undefined : buildVerdict(completed, alone, settings)
  return {
    verdict: verdict ?? withoutComparison(round, obstacle ?? (isTooSmall ? 'NoSamples' : 'Failed')),
    alone,
    warnings: [...new Set(warnings)],
  }
}

function findObstacle({ round: { spec }, merges }: CompletedCampaign): NotCompared | undefined {
  if (merges?.rounds.size === 1) return 'OneNode'
  // A pod deletes its personal parameters when the campaign ends, and the shared ones are not what the node serves.
  return spec.personalization && 'Personal'
}

function withoutComparison(
  campaign: FederatedRoundResource,
  notCompared: NotCompared,
): ShownVerdict | undefined {
  const empty = { formatVersion: 1, isStorable: true, metric: '', scoredOn: 'HeldOut', overall: {} } as const
  const summary = summarizeCampaign({ campaign }, notCompared)
  return summary ?? (isTrainingSpec(campaign.spec) ? { ...empty, nodes: [], notCompared } : undefined)
}

function getSettings(
  { round: { spec, status }, hubDir, test }: CompletedCampaign,
  { campaign, learningRates }: LoggedCampaign,
): Omit<AloneSettings, 'caches'> {
  const { start, plan } = campaign
  const lastFinite = findNewestResults(campaign)?.divergence?.lastFinite?.round
  const result = findFinishedRound(campaign, status?.publishedRound ?? lastFinite ?? learningRates.size)
  const blobs = new BlobStore(hubDir)
  const { holdoutFraction: fraction, holdoutSplit: kind, seed, evaluation } = plan.training.local
  const settings = readEvaluationSettings(evaluation)
  const guarantee = resolveProtection(spec)?.guarantee
  return {
    spec,
    test,
    files: {
      model: blobs.path(start?.model?.digest ?? start?.baseDigest ?? ''),
      manifest: blobs.path(start?.graphs.manifest.digest ?? ''),
      parameters: blobs.path(result?.parameters.digest ?? ''),
    },
    split: { fraction, kind, seed, ...getRowsOptions(guarantee?.type === 'Rows' ? guarantee : undefined) },
    minimumSamples: settings?.minimumSamples ?? 0,
    // A block has fewer samples than the minimum, but only the scores of whole nodes are shown.
    evaluation: { ...settings, minimumSamples: 0, anomalyQuantile: undefined },
  }
}

/** Of many nodes, takes some at even intervals by name, so that neither results nor the first group decide. */
function listJobs({ getData }: CompletedCampaign, { rounds, learningRates }: LoggedCampaign): AloneJob[] {
  const trained = [...rounds.keys()].sort()
  return Array.from(spreadIndices(trained.length, MAX_NODES_ALONE), (index) => {
    const node = trained[index] ?? ''
    const own = (rounds.get(node) ?? []).map((round) => ({
      round,
      learningRate: learningRates.get(round) ?? 0,
    }))
    return { kind: 'alone', node, data: getData(node), rounds: own }
  })
}

function buildVerdict(
  { round: { spec }, nodes: all, merges, hasGrown, isAutoencoder }: CompletedCampaign,
  alone: Judgment['alone'],
  { evaluation }: Pick<AloneSettings, 'evaluation'>,
): ShownVerdict | undefined {
  const comparison = compareScores(alone, spec, evaluation)
  if (!comparison) return undefined
  const nodes: NodeScores[] = [
    ...comparison.nodes,
    ...all
      .filter((name) => !merges?.rounds.has(name))
      .map((name) => ({ name, skipped: 'NeverTrained' as const })),
  ].slice(0, MAX_NODES_ALONE)
  return {
    formatVersion: 1,
    isStorable: !spec.privacy || comparison.scoredOn === 'TestSet',
    ...comparison,
    nodes,
    ...(all.length > nodes.length && { omittedNodes: all.length - nodes.length }),
    ...(isAutoencoder && comparison.metric !== 'auc' && { isReconstruction: true }),
    ...(hasGrown && { hasGrown }),
  }
}
