// A comparison of campaigns, as plain JSON. Lists named `values` are in the order of `campaigns`.
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import type { Curve } from '../curve.ts'
import type { FederationVerdict } from '../verdict/verdict.ts'

export const MAX_COMPARED = 10

export interface ComparedCampaign {
  /** Unique in the comparison: [NAMESPACE/]NAME[@UID], as short as possible, or NAME@RUN. `compare` accepts it. */
  label: string
  namespace: string
  name: string
  uid: string
  /** True if only the CampaignRecord remains. */
  deleted: boolean
  /** Set for a kept run. The times of a simulation are virtual. */
  command?: 'run' | 'simulate' | undefined
  task: string
  phase: string
  model?: string | undefined
  /** The version that it started from, or that it evaluated. */
  baseVersion?: number | undefined
  /** The version that it published, such as v4. */
  modelVersion?: string | undefined
  /** Set if a completed campaign has published another round than its last. */
  publishedRound?: number | undefined
  /** Set only for a campaign with evaluators: the round that it has ranked best so far, and by which data. */
  best?: { round?: number | undefined; chosenBy: 'Evaluators' | 'HeldOut' } | undefined
  /** True if evaluators.mustImprove has kept the result from being published. */
  withheld?: boolean | undefined
  /** RFC 3339. */
  startedAt?: string | undefined
  plannedRounds: number
  /** Totals up to the last finished round. */
  seconds?: number | undefined
  bytes?: number | undefined
  curve: Curve
  /** The metrics of a trivial predictor. */
  baseline?: { type: string; metrics: Record<string, number> } | undefined
  /** Absent until a round has been evaluated. */
  verdict?: FederationVerdict | undefined
  /** The confusion matrix that the nodes measured, and its round. */
  confusion?:
    | (Pick<EvaluationStatus, 'round' | 'coverage'> & { rows: NonNullable<EvaluationStatus['confusion']> })
    | undefined
}

export interface MetricSummary {
  /** The value in the last round that has the metric. */
  last: number
  /** That round, if later rounds lack the metric. `last` is then not the campaign's result. */
  lastRound?: number | undefined
  /** The value in the campaign's `publishedRound`, which is then its result. */
  published?: { round: number; value: number } | undefined
  /**
   * Among the curve's points. Absent if the metric's direction is unknown, or if the held-out samples changed. With
   * evaluators, it is the value in the campaign's own `best` round.
   */
  best?: { round: number; value: number } | undefined
}

export interface ComparedMetric {
  /** Those on the evaluators' data begin with `evaluators:`. */
  name: string
  better?: 'Higher' | 'Lower' | undefined
  /** Null for a campaign without this metric. */
  values: (MetricSummary | null)[]
}

export interface DifferingSetting {
  /** Below spec, such as training.optimizer.learningRate. */
  path: string
  /** Formatted for display; null where the field is unset. */
  values: (string | null)[]
}

export interface Comparison {
  formatVersion: 1
  campaigns: ComparedCampaign[]
  /** Every metric of any campaign. The first is the one to show by default. */
  metrics: ComparedMetric[]
  settings: DifferingSetting[]
  /** Sentences on what limits the comparison: different tasks or data sets, missing metrics, omitted rounds. */
  notes: string[]
}
