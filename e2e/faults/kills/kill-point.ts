export interface KillPoint {
  readonly round: number
  /** Describes when the kill happened: at which disk operation, or after what delay. */
  readonly where: string
  readonly phase: string
  /** Number of updates accepted before the kill. */
  readonly accepted: number
  /** Time from the restart until the round advanced. */
  readonly resumedMs: number
  /** Time from the restart until the round finished. */
  readonly endedMs: number
  readonly findings: readonly string[]
}
