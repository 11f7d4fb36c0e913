// Which version a node should have, and how it takes over from the one before.
import type { RolloutState, SwitchRules } from '#federation/wire/generated/tributary.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { SwitchTime } from './windows.ts'

export interface Wish {
  readonly version: VersionRecord
  readonly manifest: BlobReference
  /** Absent: it takes over at once, and nothing is counted. */
  readonly handling?: Handling | undefined
  /** The version that is on its way to other nodes. */
  readonly upcoming?: VersionRecord | undefined
}

export interface Handling {
  readonly slowerThanSeconds: number
  readonly comparedPercent: number
  readonly shadowPercent: number
  readonly switchTime: SwitchTime | undefined
  readonly confirm: boolean
  /** The version is on a step. */
  readonly candidate?: boolean
  /** Grows with each retry. */
  readonly attempt?: number | undefined
}

/** The decisions of a rollout that the EdgeModel's status records too. */
export interface RolloutOutcome {
  readonly stable: number
  readonly refused: readonly number[]
}

export interface RestoredOutcome extends RolloutOutcome {
  /** The stable version before this one, if the status names it. */
  readonly previous?: number | undefined
  /** spec.recovery.skipVersions. */
  readonly skipped?: readonly number[]
}

/** A model's versions in steps. */
export interface RolloutOfModel {
  /** The version that campaigns begin from. */
  readonly base: VersionRecord | undefined
  readonly state: RolloutState | undefined
  /** As persisted; undefined without a rollout. */
  readonly outcome: RolloutOutcome | undefined
  /** Replaces the persisted progress after the hub lost data. Newer versions pass the steps again. */
  restore(outcome: RestoredOutcome): Promise<void>
  /** Whether a pin or a rejection moves nodes off a version, even one that the hub has lost. */
  isPinnedOrRejected(version: number): boolean
  /** Undefined before the first version. */
  wishFor(node: string): Wish | undefined
  /** Something is new: the plan, a version, or what an agent says. */
  poke(): void
  stop(): Promise<void>
}

/** For the agent: its window counts from the arrival of the message. */
export function switchRules({ switchTime, ...rules }: Handling, nowMs: number): SwitchRules {
  const inSeconds = (timeMs: number): number => Math.max(0, Math.round((timeMs - nowMs) / 1000))
  const window = switchTime && {
    opensInSeconds: inSeconds(switchTime.opensMs),
    lastsSeconds: inSeconds(switchTime.closesMs) - inSeconds(switchTime.opensMs),
  }
  return { ...rules, ...(window && { window }) }
}
