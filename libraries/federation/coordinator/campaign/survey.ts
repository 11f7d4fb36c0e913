// Collects the nodes' data summaries before the first round. The summaries stay in memory, so a hub restart repeats an
// unfinished survey. The result is persisted in the campaign's start record.
import { type AbsurdColumn, SurveyAggregator, type Statistics } from '../../survey/aggregator.ts'
import type { DataSummary, SurveyPlan } from '../../wire/generated/tributary.ts'
import type { BlobReference } from '../store/blobs.ts'
import { DistantNodes } from '../summary/distant-nodes.ts'
import { DominantNodes } from '../summary/dominant-nodes.ts'
import type { Round } from './round.ts'

export class Survey {
  /** The model version whose input scales are computed from the survey. */
  readonly model: BlobReference
  readonly plan: SurveyPlan
  readonly dominant = new DominantNodes()
  /** By the index of the input column, or undefined for the label. */
  readonly distant = new DistantNodes<number | undefined>()
  readonly #total: SurveyAggregator
  readonly #responded = new Set<string>()

  constructor(plan: SurveyPlan, model: BlobReference) {
    this.plan = plan
    this.model = model
    this.#total = new SurveyAggregator(plan.columns, plan.classes, plan.labels)
  }

  get responseCount(): number {
    return this.#responded.size
  }

  has(node: string): boolean {
    return this.#responded.has(node)
  }

  /** Adds a summary, or returns an error message if it is invalid. Repeated summaries from a node are ignored. */
  add(node: string, summary: DataSummary): string | undefined {
    if (this.#responded.has(node)) return undefined
    const problem = this.#total.validate(summary)
    if (problem !== undefined) return problem
    this.#total.add(summary, node)
    this.dominant.add(node, summary)
    const labels = summary.labels?.columns.map((label) => [undefined, label] as const) ?? []
    // A coarse summary has only the order of magnitude of its deviation.
    for (const [place, column] of summary.samples > 0 ? [...summary.columns.entries(), ...labels] : [])
      if (!column.coarse) this.distant.add(node, place, column)
    this.#responded.add(node)
    return undefined
  }

  /** Whether training can begin: a quorum has responded, and every other node has failed or timed out. */
  isOver(round: Round, getUntilMs: (node: string) => number, nowMs: number): boolean {
    const { participants, minimumUpdates } = round.attempt
    if (participants.filter((node) => this.#responded.has(node)).length < minimumUpdates) return false
    const isPending = (node: string) => !this.#responded.has(node) && !round.getFailure(node)
    return participants.filter(isPending).every((node) => nowMs >= getUntilMs(node))
  }

  listAbsurd(): AbsurdColumn[] {
    return this.#total.listAbsurd()
  }

  statistics(): Statistics {
    return this.#total.statistics()
  }
}
