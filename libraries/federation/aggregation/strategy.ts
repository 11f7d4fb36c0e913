// The interface between a strategy and merge.ts. Strategies are pure. A strategy uses the updates' metadata, and
// optionally their inner products, to decide how to combine them. It then applies the server step slice by slice.

export interface UpdateDescription {
  readonly participant: string
  /** Number of training samples. */
  readonly samples: number
  /** Number of local optimizer steps. */
  readonly steps?: number
  /** Loss of the received global parameters on the participant's training samples. */
  readonly initialLoss?: number | undefined
  /** Number of merges since the update's starting parameters were current. Defaults to 0. */
  readonly staleness?: number
  /** Multiplier for the update's weight in a sample-weighted mean, from 0 to 1. Defaults to 1. */
  readonly discount?: number
}

export interface RoundContext {
  /** 1-based. */
  readonly round: number
  /** Number of participants in the campaign, including those absent from this round. */
  readonly participants: number
  /** Learning rate of this round's local training. */
  readonly learningRate: number
}

/** Extra data after an update's parameters. `control` is the control variate's change per trainable value. */
export type Section = 'control'

/** `Norms`: n squared norms of the trainable values. `Pairs`: the n × n Gram matrix over all parameters. */
export type Geometry = 'None' | 'Norms' | 'Pairs'

/** Specifies how to reduce the updates to one vector. Indices refer to the list of updates. */
export type Combination =
  /** Σ weights[k] · update[k] / divisor; an update of weight 0 is not read. */
  | { readonly how: 'WeightedSum'; readonly weights: Float64Array; readonly divisor: number }
  /** Per coordinate, the mean of the sorted values in the index range [lo, hi). */
  | {
      readonly how: 'SortedMean'
      readonly members: readonly number[]
      readonly lo: number
      readonly hi: number
    }
  /** Per coordinate, the mean of the `count` values closest to the median. */
  | { readonly how: 'MeanAroundMedian'; readonly members: readonly number[]; readonly count: number }

export interface Combinations {
  readonly trainable: Combination
  /** Running state, such as BatchNormalization statistics. It bypasses the server optimizer. */
  readonly running: Combination
  /** In the order of the strategy's `sections`. */
  readonly sections: readonly Combination[]
}

export interface CombineInput {
  /** Non-empty and sorted by participant. */
  readonly updates: readonly UpdateDescription[]
  readonly context: RoundContext
  /** The measurements requested by the rule's `geometry`; empty for `None`. */
  readonly geometry: Float64Array
}

/** One slice of the trainable values. All arrays cover the same index range. */
export interface ServerSlice {
  readonly base: Float32Array
  readonly aggregate: Float64Array
  /** Aggregates of the sections, in their order. */
  readonly sections: readonly Float64Array[]
  /** Server state, in the order of `serverState`. The server step updates this state in place. */
  readonly state: readonly Float32Array[]
  /** Receives the new parameters. */
  readonly out: Float32Array
}

export interface StepContext extends RoundContext {
  /** Number of updates in this merge. */
  readonly updates: number
}

/** The algorithm-specific part of a strategy. */
export interface MergingRule {
  readonly sections: readonly Section[]
  readonly needsInitialLoss: boolean
  readonly geometry: Geometry
  /** Names of the state vectors persisted between merges. Each has one float32 per trainable value, initially 0. */
  readonly serverState: readonly string[]
  /** Returns an error message if this update cannot be merged. */
  validateUpdate(update: UpdateDescription): string | undefined
  combine(input: CombineInput): Combinations
  /** Custom server step, required for sections or server state. The default is base + aggregate. */
  step?(slice: ServerSlice, context: StepContext): void
}

export interface Strategy extends MergingRule {
  /** The name in a FederatedRound's manifest. */
  readonly type: string
  /** True if an edge controller may replace its nodes' updates with Σ samples · update and Σ samples. */
  readonly allowsTiers: boolean
  /** Returns an error message if this number of updates cannot be merged. */
  precondition(updates: number): string | undefined
}
