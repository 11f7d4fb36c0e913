// The rollout's interface to the rest of the hub: each node's target version and the rules for switching to it.
import type { RolloutState, SwitchRules } from '#federation/wire/generated/tributary.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { TimeWindow } from '#util/cron/windows.ts'

export interface NodeTarget {
  readonly version: VersionRecord
  readonly manifest: BlobReference
  /** If absent, the agent switches immediately and reports no counts. */
  readonly handling?: SwitchPolicy | undefined
  /** The candidate that is being rolled out to other nodes. */
  readonly upcoming?: VersionRecord | undefined
}

export interface SwitchPolicy {
  readonly slowerThanSeconds: number
  readonly comparedPercent: number
  readonly shadowPercent: number
  readonly switchTime: TimeWindow | undefined
  readonly confirm: boolean
  readonly candidate?: boolean
  /** Increases with each retry. */
  readonly attempt?: number | undefined
}

/** The rollout results that are also recorded in the EdgeModel's status. */
export interface RolloutOutcome {
  readonly stable: number
  readonly refused: readonly number[]
}

export interface RestoredOutcome extends RolloutOutcome {
  /** The previous stable version, if the status has one. */
  readonly previous?: number | undefined
  /** spec.recovery.skipVersions. */
  readonly skipped?: readonly number[]
}

export interface ModelRollout {
  /** The version that campaigns start from. */
  readonly base: VersionRecord | undefined
  readonly state: RolloutState | undefined
  /** The persisted outcome; undefined without a rollout. */
  readonly outcome: RolloutOutcome | undefined
  /** The versions that the rollout serves, may roll out next, or would roll back to. */
  readonly neededVersions: readonly number[]
  /** Replaces the persisted progress after the hub lost data. Newer versions are rolled out again. */
  restore(outcome: RestoredOutcome): Promise<void>
  /** Whether a pin or a rejection moves nodes off this version. Also works for versions that the hub has lost. */
  isPinnedOrRejected(version: number): boolean
  /** Returns undefined until the first version is published. */
  getTarget(node: string): NodeTarget | undefined
  /** Call when the plan, the versions or an agent's report have changed. */
  queueReconcile(): void
  stop(): Promise<void>
}

/** Converts a policy to its wire format. Window times are relative to when the agent receives the message. */
export function toSwitchRules({ switchTime, ...rules }: SwitchPolicy, nowMs: number): SwitchRules {
  const inSeconds = (timeMs: number): number => Math.max(0, Math.round((timeMs - nowMs) / 1000))
  const window = switchTime && {
    opensInSeconds: inSeconds(switchTime.opensMs),
    lastsSeconds: inSeconds(switchTime.closesMs) - inSeconds(switchTime.opensMs),
  }
  return { ...rules, ...(window && { window }) }
}
