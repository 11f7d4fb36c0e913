/* Runs the merging engine on in-memory updates, for benchmarks that simulate many rounds in one process. */
import type { StrategyConfigurationInput } from '#federation/aggregation/configuration.ts'
import { readStrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { mergeUpdates } from '#federation/aggregation/merge.ts'
import type { OpenReader } from '#federation/aggregation/reader.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'

export interface LocalUpdate {
  readonly participant: string
  readonly samples: number
  /** Trained parameters minus the parameters at the start of training. */
  readonly difference: Float32Array
  /** Number of merges since this client started training. */
  readonly staleness?: number
}

/** Returns the new global parameters. Supports only strategies without server state. */
export async function mergeInMemory(
  strategy: StrategyConfigurationInput,
  base: Float32Array,
  updates: readonly LocalUpdate[],
): Promise<Float32Array> {
  const result = new Uint8Array(base.byteLength)
  let written = 0
  await mergeUpdates({
    strategy: createStrategy(readStrategyConfiguration(strategy)),
    updates: updates.map(({ difference, ...update }) => ({ ...update, open: inMemory(difference) })),
    base: inMemory(base),
    parameterCount: base.length,
    trainableCount: base.length,
    context: { round: 1, participants: updates.length, learningRate: 1 },
    write: (bytes) => {
      result.set(bytes, written)
      written += bytes.byteLength
      return Promise.resolve()
    },
  })
  return new Float32Array(result.buffer)
}

export function subtract(trained: Float32Array, base: Float32Array): Float32Array {
  return trained.map((value, index) => value - (base[index] ?? 0))
}

function inMemory(values: Float32Array): OpenReader {
  return () =>
    Promise.resolve({
      length: values.length,
      read: (start, into) => {
        into.set(values.subarray(start, start + into.length))
        return Promise.resolve()
      },
      close: () => Promise.resolve(),
    })
}
