// Contract tests of a strategy in the merging engine: slice lengths, the memory budget and aborts.
import { expect, it } from 'vitest'
import type { Kernels } from '#kernels/kernels.ts'
import { mergeUpdates } from './merge.ts'
import { inMemory, type OpenReader } from './reader.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import type { Strategy } from './strategy.ts'
import { mergeInMemory } from './testing/merging.ts'
import { expectSame, variedUpdates } from './testing/updates.ts'

/** Records every buffer that the engine uses, per pass. */
class BufferCount {
  readonly passes = { measuring: new Set<ArrayBufferLike>(), combining: new Set<ArrayBufferLike>() }
  pass: 'measuring' | 'combining' = 'measuring'

  record(...views: readonly ArrayBufferView[]): void {
    for (const view of views) this.passes[this.pass].add(view.buffer)
  }

  source(values: Float32Array, startsCombining: boolean): OpenReader {
    return async () => {
      const reader = await inMemory(values)()
      const read = async (start: number, into: Float32Array): Promise<void> => {
        if (startsCombining) this.pass = 'combining'
        this.record(into)
        await reader.read(start, into)
      }
      return { length: reader.length, read, close: async () => reader.close() }
    }
  }

  readonly kernels: Kernels = {
    ...referenceKernels,
    accumulate: (sums, updates, weights) => {
      this.record(sums, ...updates)
      referenceKernels.accumulate(sums, updates, weights)
    },
    addGram: (gram, updates) => {
      this.record(...updates)
      referenceKernels.addGram(gram, updates)
    },
    sortedMean: (out, updates, range) => {
      this.record(out, ...updates)
      referenceKernels.sortedMean(out, updates, range)
    },
    meanAroundMedian: (out, updates, count) => {
      this.record(out, ...updates)
      referenceKernels.meanAroundMedian(out, updates, count)
    },
  }

  get peakBytes(): number {
    const bytes = Object.values(this.passes).map((pass) =>
      [...pass].reduce((sum, one) => sum + one.byteLength, 0),
    )
    return Math.max(...bytes)
  }
}

export function testEngine(strategy: Strategy, minUpdates: number): void {
  it('gives bit-identical results for any slice length', async () => {
    const length = 2500
    const base = Float32Array.from({ length }, (_, i) => Math.cos(i))
    const shape = {
      strategy,
      base,
      trainableCount: length,
      updates: variedUpdates(strategy, minUpdates + 3, length),
    }
    const whole = await mergeInMemory(shape)
    expectSame(await mergeInMemory({ ...shape, memoryBytes: 1 }), whole)
    expectSame(await mergeInMemory({ ...shape, memoryBytes: 40_000 }), whole)
  })

  it.each([minUpdates, minUpdates + 20])('stays within its memory budget for %i updates', async (count) => {
    const length = 20_000
    const memoryBytes = 128 * 1024
    const buffers = new BufferCount()
    const updates = variedUpdates(strategy, count, length)
    const sink = async (bytes: Uint8Array): Promise<void> => buffers.record(bytes)
    await mergeUpdates({
      strategy,
      updates: updates.map(({ values, ...update }) => ({
        samples: 1,
        ...update,
        open: buffers.source(values as Float32Array, false),
      })),
      base: buffers.source(new Float32Array(length), true),
      parameterCount: length,
      trainableCount: length,
      context: { round: 1, participants: count, learningRate: 0.1 },
      kernels: buffers.kernels,
      memoryBytes,
      write: sink,
      writeState: strategy.serverState.map(() => sink),
    })
    expect(buffers.peakBytes).toBeLessThanOrEqual(memoryBytes)
    expect(buffers.peakBytes).toBeGreaterThan(memoryBytes / 20)
  })

  it('honors an abort signal both before and during the merge', async () => {
    const updates = variedUpdates(strategy, minUpdates, 5000)
    const shape = { strategy, updates, parameterCount: 5000, trainableCount: 5000, memoryBytes: 1 }
    await expect(mergeInMemory({ ...shape, signal: AbortSignal.abort() })).rejects.toThrow(/abort/)
    const abort = new AbortController()
    let written = 0
    const write = async (): Promise<void> => {
      written++
      abort.abort()
    }
    await expect(mergeInMemory({ ...shape, signal: abort.signal, write })).rejects.toThrow(/abort/)
    expect(written).toBe(1)
  })
}
