// A node's newest update, evaluation and data report in a campaign. The rules of the status apply: no loss or metric of
// a node with few samples, and nothing about a single node of a Statistics task.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { getPlannedMasking, isPrivate } from '#federation/coordinator/plan/protection.ts'
import { isMeasuredLoss } from '#federation/coordinator/plan/measured-loss.ts'
import type { EvaluationRecord } from '#federation/coordinator/store/results.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import type { CampaignNode } from '#federation/wire/node-pages.ts'

/** The default of survey.minSamples, for plans of releases that did not send it. */
const DEFAULT_MINIMUM_SAMPLES = 20
/** With exact values, subtracting all other nodes from the pooled metric would reveal a withheld one. */
const DIGITS = 3

const round = (value: number): number => Number(value.toPrecision(DIGITS))

/** A participant's evaluation, or an evaluator's score. */
function getEvaluation({ evaluations, scores }: Round, node: string): EvaluationRecord | undefined {
  const score = scores.records.get(node)
  return score && !score.failure ? score : evaluations.get(node)
}

export class NodeResults {
  readonly isSuppressed: boolean
  /** Newest first. */
  readonly rounds: readonly Round[]
  readonly #campaign: Campaign
  readonly #minimumSamples: number

  constructor(campaign: Campaign) {
    const { plan, rounds } = campaign
    this.isSuppressed = !getPlanType(plan).hasMetrics
    this.rounds = [...rounds.values()].sort((one, other) => other.number - one.number)
    this.#campaign = campaign
    this.#minimumSamples =
      readEvaluationSettings(plan.training.local.evaluation)?.minimumSamples ?? DEFAULT_MINIMUM_SAMPLES
  }

  describe(node: string): Pick<CampaignNode, 'update' | 'evaluation' | 'data'> {
    // With these settings, the hub's own records of a node are either placeholders or without noise.
    if (this.isSuppressed || isPrivate(this.#campaign.plan)) return {}
    return {
      update: this.#findUpdate(node),
      evaluation: this.#findEvaluation(node),
      data: this.findData(node),
    }
  }

  findData(node: string): CampaignNode['data'] {
    if (this.isSuppressed) return undefined
    return this.rounds.map((each) => getEvaluation(each, node)?.data).find((data) => data !== undefined)
  }

  #findUpdate(node: string): CampaignNode['update'] {
    const found = this.rounds.find(({ updates }) => updates.has(node))
    const update = found?.updates.get(node)
    // Under masks, only the total of a group's samples is known.
    if (!found || !update || getPlannedMasking(this.#campaign.plan)) return undefined
    const { samples, loss } = update
    const isShown = samples >= this.#minimumSamples && isMeasuredLoss(this.#campaign.plan, loss)
    return { round: found.number, samples, ...(isShown && { loss: round(loss) }) }
  }

  #findEvaluation(node: string): CampaignNode['evaluation'] {
    const found = this.rounds.find((each) => getEvaluation(each, node))
    const evaluation = found && getEvaluation(found, node)
    if (!found || !evaluation) return undefined
    const { samples } = evaluation
    if (samples < this.#minimumSamples || evaluation.isBelowFloor)
      return { round: found.number, samples, metrics: {}, withheld: 'TooFewSamples' }
    const metrics = Object.entries(evaluation.metrics).map(([name, value]) => [name, round(value)] as const)
    return { round: found.number, samples, metrics: Object.fromEntries(metrics) }
  }
}
