// Pools the participants' evaluations of a round's model and of the base version, and likewise of the published round.
// A node counts for both models or for neither, and only if it evaluated both on the same samples.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { getGuarantee, isPrivate } from '#federation/coordinator/plan/protection.ts'
import { getTrainer } from '#federation/coordinator/planned-trainer.ts'
import type { EvaluationRecord } from '#federation/coordinator/store/results.ts'
import type { NodeStatistics } from '#federation/coordinator/store/statistics-files.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import { EvaluationAggregator } from '#federation/metrics/summarize.ts'
import { beatsBaseline, COMPARED_METRICS, type LeftOutReason } from '#federation/metrics/worsening.ts'
import type { ClassMetrics, Comparison, InitialEvaluation } from '#federation/wire/generated/tributary.ts'
import { sumBy } from '#util/sum.ts'
import { forEachStored, listEvaluations } from './summarize-round.ts'
import { listExtremeNodes, type NodeLosses } from './extreme-losses.ts'

interface Pair {
  readonly result: InitialEvaluation
  readonly base: InitialEvaluation
}

/** What a round's model is compared with. */
type Other = 'base' | 'published'

/** The caller must hold the campaign's lock. */
export async function compareWithBase(campaign: Campaign, round: Round): Promise<Comparison | undefined> {
  const { plan } = campaign
  if (!getPlanType(plan).publishes || getGuarantee(plan)) return undefined
  const comparison = await compare(campaign, round, 'base')
  return round.attempt.published
    ? { ...comparison, published: await compare(campaign, round, 'published') }
    : comparison
}

async function compare(campaign: Campaign, round: Round, against: Other): Promise<Comparison> {
  const { comparison: whole, losses } = await poolPairs(campaign, round, against, [])
  const ofBase = listExtremeNodes(losses, 'base')
  const ofResult = listExtremeNodes(losses, 'result').filter((node) => !ofBase.includes(node))
  const without = async (nodes: string[]): Promise<Comparison> =>
    nodes.length === 0 ? whole : (await poolPairs(campaign, round, against, nodes)).comparison
  const trimmed = await without([...ofBase, ...ofResult])
  // An untrained base version hardly reacts to an error code. If a trained one copes with a node, so must the result.
  return ofResult.length > 0 && beatsBaseline(trimmed.base, trimmed.baseline)
    ? await without(ofBase)
    : trimmed
}

async function poolPairs(campaign: Campaign, round: Round, against: Other, extreme: readonly string[]) {
  const { plan } = campaign
  const isExtreme = new Set(extreme)
  const losses: NodeLosses[] = []
  const fair = new PairPool(plan, false)
  const flattering = new PairPool(plan, true)
  const leftOut: Partial<Record<LeftOutReason, number>> = {}
  await forEachStored(listEvaluations(round), async (record, stored) => {
    const pair = isExtreme.has(record.participant)
      ? 'ExtremeLoss'
      : await findPair(campaign, record, stored, against)
    if (typeof pair === 'string') leftOut[pair] = (leftOut[pair] ?? 0) + 1
    else {
      losses.push({
        node: record.participant,
        base: pair.base.metrics['loss'],
        result: pair.result.metrics['loss'],
      })
      const pool = pair.base.wasTrainedOn ? flattering : fair
      pool.add(record.participant, pair)
    }
  })
  // A few fair samples show less than many that the base version knows.
  const isFairEnough = fair.samples >= Math.min(flattering.samples, fair.minimumSamples)
  const [used, other] = isFairEnough ? [fair, flattering] : [flattering, fair]
  if (other.nodes > 0) leftOut[isFairEnough ? 'TrainedOn' : 'TooFewSamples'] = other.nodes
  const comparison: Comparison = { ...used.summarize(), samples: isPrivate(plan) ? 0 : used.samples, leftOut }
  return { comparison, losses }
}

async function findPair(
  campaign: Campaign,
  record: EvaluationRecord,
  stored: NodeStatistics,
  against: Other,
): Promise<Pair | LeftOutReason> {
  const { samples, metrics, heldOutChanged } = record
  const { comparison, statistics } = stored
  const result = comparison?.result ?? { samples, metrics, statistics }
  // The published round descends from the base version, so it may know the same samples by heart.
  const base =
    against === 'published'
      ? comparison?.published && { ...comparison.published, wasTrainedOn: comparison.base?.wasTrainedOn }
      : (comparison?.base ?? (await recallInitial(campaign, record, stored)))
  if (samples === 0) return 'NoSamples'
  if (!base?.samples) return 'NoBaseScore'
  return base.samples !== result.samples || (heldOutChanged && !comparison) ? 'DataChanged' : { result, base }
}

/** Sites, container trainers and older pods evaluate the base version once. That must outlast the round's files. */
async function recallInitial(
  { plan, baseScores }: Campaign,
  { participant }: EvaluationRecord,
  { initial }: NodeStatistics,
): Promise<InitialEvaluation | undefined> {
  if (getPlanType(plan).replacesModel) return undefined
  if (initial) {
    const { samples, metrics, wasTrainedOn } = initial
    await baseScores.add({ participant, samples, metrics, wasTrainedOn }, initial)
    return initial
  }
  const record = baseScores.records.get(participant)
  return record && { ...record, statistics: (await baseScores.statistics.read(participant)).statistics }
}

class PairPool {
  nodes = 0
  samples = 0
  readonly minimumSamples: number
  readonly #wasTrainedOn: boolean
  readonly #result: EvaluationAggregator
  readonly #base: EvaluationAggregator

  constructor(plan: Campaign['plan'], wasTrainedOn: boolean) {
    const { minimumSamples = 0 } = readEvaluationSettings(plan.training.local.evaluation) ?? {}
    const settings = { metrics: [...COMPARED_METRICS], minimumSamples }
    this.minimumSamples = isPrivate(plan) ? 1 : minimumSamples
    this.#wasTrainedOn = wasTrainedOn
    this.#result = new EvaluationAggregator(settings, getTrainer(plan)?.metrics)
    this.#base = new EvaluationAggregator(settings, getTrainer(plan)?.metrics)
  }

  /** A mean that one of the two evaluations lacks would cover other nodes than its counterpart. */
  add(participant: string, { result, base }: Pair): void {
    const share = (own: InitialEvaluation, other: InitialEvaluation) => ({
      ...own,
      participant,
      metrics: Object.fromEntries(
        Object.entries(own.metrics).filter(([name]) => Object.hasOwn(other.metrics, name)),
      ),
    })
    this.nodes += 1
    this.samples += result.samples
    this.#result.add(share(result, base))
    this.#base.add(share(base, result))
  }

  summarize(): Omit<Comparison, 'samples' | 'leftOut'> {
    const result = this.#result.summarize()
    const base = this.#base.summarize()
    const names = COMPARED_METRICS.filter((name) => name in result.metrics && name in base.metrics)
    const pick = (metrics: Record<string, number> = {}) =>
      Object.fromEntries(Object.entries(metrics).filter(([name]) => names.some((each) => each === name)))
    return {
      nodes: this.nodes,
      metrics: pick(result.metrics),
      base: pick(base.metrics),
      baseline: pick(base.details.baseline?.metrics),
      wasTrainedOn: this.#wasTrainedOn,
      balancedSamples: countBalancedSamples(base.details.classes),
    }
  }
}

function countBalancedSamples(classes: readonly ClassMetrics[]): number {
  const labeled = classes.filter(({ support }) => support > 0)
  return labeled.length === 0 ? 0 : labeled.length ** 2 / sumBy(labeled, ({ support }) => 1 / support)
}
