// Learning curves.

export interface CurvePoint {
  round: number
  metrics: Record<string, number>
  trainingLoss?: number | undefined
  updates: number
  wanted: number
  samples: number
  /** RFC 3339. */
  completedAt: string
  /** Seconds from the campaign's start to the end of this round. */
  seconds: number
  /** Bytes of this round. Absent until the record has the round. */
  bytes?: number | undefined
  /** Bytes of all rounds up to this one, including those that were thinned out. */
  totalBytes?: number | undefined
}

export interface Curve {
  /** Ascending by round. */
  points: CurvePoint[]
  /** Number of finished rounds. */
  rounds: number
  /** Finished rounds without a point: the record is thinned, or there is no record. */
  omitted: number
  /** The metrics before round 1. */
  initial?: Record<string, number> | undefined
}
