// Settings of a kill test.
import type { BackoffOptions } from '#util/backoff.ts'
import type { VictimName } from './victim.ts'

export interface KillSettings {
  readonly seed: string
  readonly participants: number
  /** Number of edge controllers. With 0, all participants connect directly to the hub. */
  readonly controllers: number
  /** The process to kill. `controller` always means the first zone's edge controller. */
  readonly victim: VictimName
  /** Number of kills, one per round. */
  readonly points: number
  /** Kill the victim as soon as it accepts an update, instead of at a random point. */
  readonly onceAccepted?: boolean
  readonly backoff: BackoffOptions
  readonly preloads?: readonly URL[]
}
