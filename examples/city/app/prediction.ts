/* What routes and alerts use of a twin. */

export interface Prediction {
  /** The road segment. */
  readonly device: string
  /** Of `congestion`: the slowdown in ten minutes. Of `incidents`: 1 if the lane is blocked, otherwise 0. */
  readonly value: number
  /** Identifies the prediction: a later one has a later time. */
  readonly timeMs: number
  readonly modelVersion: number
  readonly isStale: boolean
}

export type Level = 'free' | 'slow' | 'jammed'

/** A slowdown is the travel time divided by the free-flow time. The limit is about walking pace. */
export const MAX_SLOWDOWN = 10
/** The levels of the traffic example: two thirds and two fifths of the speed limit. */
const LEVEL_FROM = { slow: 1.5, jammed: 2.5 }
/** Version 1 is the imported file, whose weights are random. */
const FIRST_TRAINED_VERSION = 2

export function isTrained(modelVersion = 0): boolean {
  return modelVersion >= FIRST_TRAINED_VERSION
}

export function isUsable({ value, modelVersion, isStale }: Prediction): boolean {
  return !isStale && isTrained(modelVersion) && Number.isFinite(value)
}

export function getLevel(slowdown: number): Level {
  if (slowdown >= LEVEL_FROM.jammed) return 'jammed'
  return slowdown >= LEVEL_FROM.slow ? 'slow' : 'free'
}
