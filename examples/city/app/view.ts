// What the application sends to its page.
import type { Alert } from './alerts.ts'
import type { Level } from './prediction.ts'
import type { Route } from './routes.ts'

export interface RoadView {
  readonly name: string
  /** `stale`: the forecast is no longer current. `missing`: there is none, or the model is untrained. */
  readonly state: Level | 'stale' | 'missing'
  /** Travel time divided by the free-flow time. Only with a level. */
  readonly slowdown?: number
  /** Of the signal at the road's end: the last plan that the broker acknowledged, and the one that is due. */
  readonly plan?: string | undefined
  readonly desiredPlan?: string | undefined
}

export interface DistrictView {
  readonly name: string
  /** Absent until the district has a twin. */
  readonly node: string | undefined
  /**
   * `waiting`: the node has no readings yet. `silent`: the node is connected, but has sent no recent prediction.
   * `unknown`: the twins API is unreachable.
   */
  readonly state: 'waiting' | 'training' | 'live' | 'silent' | 'unreachable' | 'unknown'
  /** Whether a trained detector has a current prediction. */
  readonly isWatched: boolean
  /** Model versions. */
  readonly forecastVersion: number | undefined
  readonly detectorVersion: number | undefined
}

/** Training progress, as the number of districts that have finished each step. Twins do not tell the current round. */
export interface TrainingView {
  readonly forecast: number
  readonly detector: number
}

export interface View {
  /** Why the twins API is unreachable. Absent while the application is connected. */
  readonly problem: string | undefined
  readonly roads: readonly RoadView[]
  readonly districts: readonly DistrictView[]
  /** Present while a connected node waits for a trained model. */
  readonly training: TrainingView | undefined
  readonly incidents: readonly (Alert & { readonly route: Route })[]
  readonly route: Route
  /** The route that free-flow times suggest, with the time that the forecasts give it. */
  readonly usualRoute: Route
}
