// Merges a round's updates slice by slice and streams the new parameters and server state to sinks. The result is
// finite and independent of arrival order. Memory and open files are bounded for any number of updates, and the event
// loop runs between slices.
import { Combiner } from './combine.ts'
import { areFinite, type Kernels } from '#kernels/kernels.ts'
import { measureGeometry } from './measure.ts'
import { Sources, type OpenReader, type Source } from './reader.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import { RowReader } from './row-reader.ts'
import { combiningSlice, pairsBytes, iterateSlices, type Slice } from './slices.ts'
import { adjustAllForSums } from './sum-weights.ts'
import type {
  Combination,
  Combinations,
  RoundContext,
  StepContext,
  Strategy,
  UpdateDescription,
} from './strategy.ts'

/** The change in the parameters. Layout: trainable values, running state, then the strategy's extra sections. */
export interface AcceptedUpdate extends UpdateDescription {
  readonly open: OpenReader
  /** Marks a zone's partial sum: values are Σ samples · update, and `samples` is Σ samples. Needs `allowsTiers`. */
  readonly summed?: boolean
}

/** Receives float32 values, little-endian, in order. The buffer is reused after the promise is fulfilled. */
export type Sink = (bytes: Uint8Array) => Promise<void>

export interface MergeOptions {
  readonly strategy: Strategy
  readonly updates: readonly AcceptedUpdate[]
  /** The global parameters of the round: `parameterCount` values. */
  readonly base: OpenReader
  readonly parameterCount: number
  /** Number of leading parameters that are trainable. The rest are running state. */
  readonly trainableCount: number
  readonly context: RoundContext
  /** Server state from the previous merge, ordered like `strategy.serverState`. Absent for the first merge. */
  readonly state?: readonly OpenReader[]
  readonly write: Sink
  /** Sinks for the new server state, in the same order. Required for stateful strategies. */
  readonly writeState?: readonly Sink[]
  /** Changes a slice of the weighted sum of the trainable values in place, before the division and the server step. */
  readonly perturb?: (sums: Float64Array, start: number) => void
  readonly kernels?: Kernels
  readonly signal?: AbortSignal
  /** Memory budget. Pairwise strategies need at least 24 bytes per pair and 4 KiB per update. */
  readonly memoryBytes?: number
}

const DEFAULT_MEMORY_BYTES = 8 * 1024 * 1024

/** Rejects if the strategy's preconditions fail or a reader has the wrong length. */
export async function mergeUpdates(options: MergeOptions): Promise<void> {
  const updates = sortByParticipant(options.updates)
  assertMergeable(options, updates)
  const { strategy, kernels = referenceKernels, signal } = options
  const { parameterCount, trainableCount } = options
  signal?.throwIfAborted()
  const length = parameterCount + strategy.sections.length * trainableCount
  const sources = new Sources(
    updates.map(({ participant, open }) => ({ name: `update of ${participant}`, length, open })),
  )
  const baseAndState = new Sources([
    { name: 'base', length: parameterCount, open: options.base },
    ...(options.state ?? []).map((open, k) => stateSource(options, k, open)),
  ])
  try {
    const rows = new RowReader(sources, kernels, signal)
    const pairs = strategy.geometry === 'Pairs' ? pairsBytes(updates.length) : 0
    const memoryBytes = (options.memoryBytes ?? DEFAULT_MEMORY_BYTES) - pairs
    const shape = { updates: updates.length, parameterCount, trainableCount }
    const geometry = await measureGeometry(strategy.geometry, { rows, ...shape, kernels, memoryBytes })
    const combined = strategy.combine({ updates, context: options.context, geometry })
    const combinations = adjustAllForSums(combined, updates)
    const budget = { length: parameterCount, memoryBytes, taken: rows.bytes }
    const maxSlice = combiningSlice(combinations, strategy.serverState.length, budget)
    const combiner = new Combiner(rows, kernels)
    await new Merge(options, combinations, combiner, baseAndState).run(maxSlice)
  } finally {
    await Promise.all([sources.close(), baseAndState.close()])
  }
}

function stateSource({ strategy, trainableCount }: MergeOptions, index: number, open: OpenReader): Source {
  return { name: `server state ${strategy.serverState[index]}`, length: trainableCount, open }
}

/** Sorts updates into their deterministic summation order. Throws on a duplicate participant. */
export function sortByParticipant(updates: readonly AcceptedUpdate[]): AcceptedUpdate[] {
  const sorted = updates.toSorted((a, b) => (a.participant < b.participant ? -1 : 1))
  for (const [index, update] of sorted.entries()) {
    if (sorted[index + 1]?.participant === update.participant) {
      throw new Error(`participant ${update.participant} has two updates; each counts once`)
    }
  }
  return sorted
}

function assertMergeable(options: MergeOptions, updates: readonly AcceptedUpdate[]): void {
  const { strategy, trainableCount, parameterCount, state, writeState } = options
  const problem =
    strategy.precondition(updates.length) ??
    updates.map((update) => strategy.validateUpdate(update)).find((one) => one !== undefined)
  if (problem !== undefined) throw new Error(problem)
  const sum = updates.find(({ summed }) => summed)
  if (sum && !strategy.allowsTiers) {
    throw new Error(
      `the update of ${sum.participant} is a partial sum; ${strategy.type} requires individual updates`,
    )
  }
  if (trainableCount > parameterCount) {
    throw new RangeError(`trainableCount is ${trainableCount}; there are only ${parameterCount} parameters`)
  }
  const vectors = strategy.serverState.length
  if ((state ?? strategy.serverState).length !== vectors || (writeState ?? []).length !== vectors) {
    throw new Error(
      `${strategy.type} keeps ${vectors} server state vectors (${strategy.serverState.join(', ')}); there are ${state?.length ?? 'no'} readers and ${writeState?.length ?? 'no'} sinks`,
    )
  }
}

/** The second pass: combines the updates, applies the server step and writes the result. */
class Merge {
  readonly #options: MergeOptions
  readonly #combinations: Combinations
  readonly #combiner: Combiner
  readonly #baseAndState: Sources
  readonly #context: StepContext

  constructor(options: MergeOptions, combinations: Combinations, combiner: Combiner, baseAndState: Sources) {
    this.#options = options
    this.#combinations = combinations
    this.#combiner = combiner
    this.#baseAndState = baseAndState
    this.#context = { ...options.context, updates: options.updates.length }
  }

  async run(maxSlice: number): Promise<void> {
    const { strategy, trainableCount, parameterCount, signal } = this.#options
    const buffers = new SliceBuffers(maxSlice, strategy)
    for (const slice of iterateSlices(0, trainableCount, maxSlice)) {
      signal?.throwIfAborted()
      await this.#mergeTrainable(slice, buffers)
    }
    for (const slice of iterateSlices(trainableCount, parameterCount, maxSlice)) {
      signal?.throwIfAborted()
      await this.#addMean(this.#combinations.running, slice, buffers)
    }
  }

  async #mergeTrainable(slice: Slice, buffers: SliceBuffers): Promise<void> {
    const { strategy, write, writeState = [] } = this.#options
    const { base, aggregate, sections, state, out } = buffers.view(slice.length)
    if (!strategy.step) {
      await this.#addMean(this.#combinations.trainable, slice, buffers)
      return
    }
    await this.#baseAndState.read(0, slice.start, base)
    for (const [k, values] of state.entries()) await this.#readState(k, slice.start, values)
    await this.#mean(this.#combinations.trainable, slice, aggregate)
    await this.#meanOfSections(slice, sections)
    strategy.step({ base, aggregate, sections, state, out }, this.#context)
    for (const [k, name] of strategy.serverState.entries()) {
      const sink = writeState[k] as Sink
      await this.#writeFinite(sink, state[k] as Float32Array, {
        start: slice.start,
        what: `server state ${name}`,
      })
    }
    await this.#writeFinite(write, out, { start: slice.start, what: 'the merged parameters' })
  }

  async #meanOfSections({ start, length }: Slice, sections: readonly Float64Array[]): Promise<void> {
    const { parameterCount, trainableCount } = this.#options
    for (const [k, combination] of this.#combinations.sections.entries()) {
      const first = parameterCount + k * trainableCount + start
      await this.#mean(combination, { start: first, length }, sections[k] as Float64Array)
    }
  }

  async #mean(combination: Combination, slice: Slice, into: Float64Array): Promise<void> {
    const divisor = await this.#sum(combination, slice, into)
    for (let i = 0; i < into.length; i++) into[i] = (into[i] as number) / divisor
  }

  /** @returns the divisor */
  async #sum(combination: Combination, slice: Slice, into: Float64Array): Promise<number> {
    const { perturb, trainableCount } = this.#options
    const divisor = await this.#combiner.combine(combination, slice, into)
    if (slice.start < trainableCount) perturb?.(into, slice.start)
    return divisor
  }

  /** Computes base + mean. Applies to running state, and to trainable values if the strategy has no server step. */
  async #addMean(combination: Combination, slice: Slice, buffers: SliceBuffers): Promise<void> {
    const { kernels = referenceKernels, write } = this.#options
    const { base, aggregate, out } = buffers.view(slice.length)
    await this.#baseAndState.read(0, slice.start, base)
    const divisor = await this.#sum(combination, slice, aggregate)
    kernels.addMean(out, base, { sums: aggregate, divisor })
    await this.#writeFinite(write, out, { start: slice.start, what: 'the merged parameters' })
  }

  async #readState(index: number, start: number, into: Float32Array): Promise<void> {
    if (this.#options.state) await this.#baseAndState.read(1 + index, start, into)
    else into.fill(0)
  }

  async #writeFinite(
    sink: Sink,
    values: Float32Array,
    { start, what }: { start: number; what: string },
  ): Promise<void> {
    const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
    const { kernels = referenceKernels } = this.#options
    if (!areFinite(kernels, bytes)) {
      const badIndex = values.findIndex((value) => !Number.isFinite(value))
      const found = `value ${start + badIndex} of ${what} became ${values[badIndex]}`
      throw new RangeError(`${found}; ${this.#options.strategy.type} diverged, or an update was too large`)
    }
    await sink(bytes)
  }
}

/** Per-slice buffers, allocated once. */
class SliceBuffers {
  readonly #base: Float32Array
  readonly #out: Float32Array
  readonly #aggregate: Float64Array
  readonly #sections: readonly Float64Array[]
  readonly #state: readonly Float32Array[]

  constructor(maxSlice: number, strategy: Strategy) {
    this.#base = new Float32Array(maxSlice)
    this.#out = new Float32Array(maxSlice)
    this.#aggregate = new Float64Array(maxSlice)
    this.#sections = strategy.sections.map(() => new Float64Array(maxSlice))
    this.#state = strategy.serverState.map(() => new Float32Array(maxSlice))
  }

  view(length: number): {
    base: Float32Array
    out: Float32Array
    aggregate: Float64Array
    sections: Float64Array[]
    state: Float32Array[]
  } {
    return {
      base: this.#base.subarray(0, length),
      out: this.#out.subarray(0, length),
      aggregate: this.#aggregate.subarray(0, length),
      sections: this.#sections.map((values) => values.subarray(0, length)),
      state: this.#state.map((values) => values.subarray(0, length)),
    }
  }
}
