// A twin is what the hub knows about one device of one data set on one node. All times are Unix milliseconds on the
// hub's clock, because a node's clock may be wrong.

export interface TwinKey {
  readonly namespace: string
  /** Name of the DeviceProfile. */
  readonly profile: string
  readonly dataset: string
  readonly device: string
  readonly node: string
}

/** A classifier has `class`, an autoencoder `class` and `score`, and any other model `values`. */
export interface TwinPrediction {
  readonly modelVersion: number
  /** When the newest row of the model's input was complete. The prediction's age counts from here. */
  readonly timeMs: number
  /** Of a forecast: the class of its first step. */
  readonly class?: string
  /** Only a forecast of several steps: the class of each step. */
  readonly classes?: readonly string[]
  /** By class name; only the most likely classes. Absent for a forecast of several steps. */
  readonly probabilities?: Readonly<Record<string, number>>
  readonly values?: readonly number[]
  readonly score?: number
}

export interface TwinActuator {
  readonly name: string
  /** The payload that the device should have. Absent until a prediction or the fail-safe has chosen one. */
  readonly desired?: string
  /** The payload that the broker or the PLC last acknowledged. */
  readonly delivered?: string
  readonly failSafe: boolean
}

/** Immutable: every change makes a new object. */
export interface Twin extends TwinKey {
  /** Name of the EdgeModel. */
  readonly model: string
  /** Absent until the device's first prediction. After a hub restart, also until its node has reconnected. */
  readonly prediction?: TwinPrediction
  readonly actuators: readonly TwinActuator[]
  /** Set while the node's collector is not connected, to the time at which the hub noticed. */
  readonly staleSinceMs?: number
}

export interface TwinScope {
  readonly namespace: string
  /** Absent: all profiles of the namespace. */
  readonly profile?: string | undefined
}

export type TwinChange =
  | { readonly revision: number; readonly twin: Twin }
  | { readonly revision: number; readonly removed: TwinKey }

export interface TwinChanges {
  /** In revision order, with only the newest change of each twin. */
  readonly changes: readonly TwinChange[]
  /** The namespace's newest revision. A reader that got fewer changes than its limit has caught up with it. */
  readonly revision: number
  /**
   * Removals up to this revision are forgotten. A reader must start over if both its position and the `revision` at
   * which it began to read from 0 are lower.
   */
  readonly forgottenRevision: number
}

/** A DeviceProfile that has a data set with `report`. */
export interface TwinProfile {
  readonly name: string
  /** Nodes that should report, but whose collector is not connected. Their twins are stale or missing. */
  readonly silentNodes: number
}

/** No method waits, and none keeps state for a reader, so a slow reader costs the store nothing. */
export interface TwinReader {
  listProfiles(scope: TwinScope): readonly TwinProfile[]
  /** In the order of `toTwinId`. `afterId` need not exist any more; the empty string starts at the beginning. */
  list(scope: TwinScope, afterId: string, limit: number): readonly Twin[]
  /** Revision 0 gives every twin. Revisions mean nothing to another hub process. */
  readChanges(scope: TwinScope, afterRevision: number, limit: number): TwinChanges
  /** The listener is called after changes of twins or profiles, at most once per namespace and turn of the event loop. */
  subscribe(listener: (namespace: string) => void): () => void
}

/** Unique within a namespace, because no part can contain a slash. */
export const toTwinId = ({ profile, dataset, device, node }: TwinKey): string =>
  [profile, dataset, device, node].join('/')
