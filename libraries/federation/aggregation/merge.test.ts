import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { float32File } from './float32-file.ts'
import { mergeUpdates, type AcceptedUpdate, type MergeOptions } from './merge.ts'
import { zeros } from './reader.ts'
import { createStrategy } from './create-strategy.ts'
import { mergeInMemory } from './testing/merging.ts'

let directory: string
let files = 0
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-merge-'))
})
afterAll(async () => rm(directory, { recursive: true, force: true }))

const fedAvg = createStrategy({ type: 'FedAvg' })

async function writeUpdate(
  participant: string,
  samples: number,
  values: ArrayLike<number>,
): Promise<AcceptedUpdate> {
  const path = join(directory, `${files++}.f32`)
  await writeFile(path, Buffer.from(Float32Array.from(values).buffer))
  return { participant, samples, open: float32File(path) }
}

async function merge(
  updates: readonly AcceptedUpdate[],
  parameterCount: number,
  options: Partial<MergeOptions> = {},
): Promise<Float32Array> {
  const pieces: Buffer[] = []
  await mergeUpdates({
    strategy: fedAvg,
    updates,
    base: zeros(parameterCount),
    parameterCount,
    trainableCount: parameterCount,
    context: { round: 1, participants: updates.length, learningRate: 0.1 },
    write: async (bytes) => {
      pieces.push(Buffer.from(bytes))
    },
    ...options,
  })
  return new Float32Array(Uint8Array.from(Buffer.concat(pieces)).buffer)
}

it('scales down a discounted update or partial sum without reweighting the other updates', async () => {
  const own = await writeUpdate('a', 3, [8])
  const late = await writeUpdate('b', 1, [16])
  const summed = { ...(await writeUpdate('b', 2, [32])), summed: true, discount: 0.5 }
  expect(await merge([own, late], 1)).toEqual(Float32Array.of(10))
  expect(await merge([own, { ...late, discount: 0.5 }], 1)).toEqual(Float32Array.of(8))
  expect(await merge([{ ...late, discount: 0.5 }], 1)).toEqual(Float32Array.of(8))
  expect(await merge([own, summed], 1)).toEqual(Float32Array.of((3 * 8 + 0.5 * 32) / 5))
})

describe('mergeUpdates', () => {
  it('adds the sample-weighted mean of the updates to the base', async () => {
    const base = await writeUpdate('base', 0, [10, 20, 30])
    const updates = [await writeUpdate('a', 1, [1, -2, 0]), await writeUpdate('b', 3, [5, 2, 0])]
    expect(await merge(updates, 3, { base: base.open })).toEqual(Float32Array.of(14, 21, 30))
  })

  it('gives bit-identical results for any arrival order', async () => {
    // The large values cancel out, so the rounding of the small values depends on the order of addition.
    const palette = [1e30, -1e30, 1, 3e-3, -7, 1e15, 0.1]
    const count = 700
    const updates: AcceptedUpdate[] = []
    for (let i = 0; i < palette.length; i++) {
      const values = Array.from(
        { length: count },
        (_, k) => palette[(i * (1 + (k % 6))) % palette.length] ?? 0,
      )
      updates.push(await writeUpdate(`node-${i}`, 2, values))
    }
    const want = Buffer.from((await merge(updates, count)).buffer)
    const shuffles = fc.shuffledSubarray(updates, { minLength: updates.length })
    await fc.assert(
      fc.property(shuffles, async (order) => {
        const got = Buffer.from((await merge(order, count)).buffer)
        expect(got.equals(want)).toBe(true)
      }),
      { numRuns: 20 },
    )
  })

  it('agrees with a plain sum in float64', async () => {
    const values = [
      [0.1, 1e30, -3],
      [0.2, 1e-30, 4],
      [0.7, -1e30, 5],
    ]
    const samples = [11, 2, 9]
    const updates = await Promise.all(values.map(async (v, i) => writeUpdate(`n${i}`, samples[i] ?? 0, v)))
    const want = [0, 1, 2].map((k) => {
      const terms = values.map((v, i) => (samples[i] ?? 0) * Math.fround(v[k] ?? 0))
      return terms.reduce((a, b) => a + b, 0) / 22
    })
    expect(await merge(updates, 3)).toEqual(Float32Array.from(want))
  })

  it('counts each of 500 updates exactly once, with bounded memory and a bounded number of open files', async () => {
    // Participant i contributes 1 at coordinate i. Any result other than 1/n means a lost or duplicated update.
    const participants = 500
    const count = 2 ** 16
    const updates: AcceptedUpdate[] = []
    for (let i = 0; i < participants; i++) {
      const values = new Float32Array(count)
      values[i] = 1
      updates.push(await writeUpdate(`node-${String(i).padStart(4, '0')}`, 1, values))
    }
    let peakOpen = 0
    let peakBuffers = 0
    const before = process.memoryUsage().arrayBuffers
    const merged: number[] = []
    await merge(updates, count, {
      memoryBytes: 256 * 1024,
      write: async (bytes) => {
        peakOpen = Math.max(peakOpen, (await readdir('/proc/self/fd')).length)
        peakBuffers = Math.max(peakBuffers, process.memoryUsage().arrayBuffers - before)
        merged.push(...new Float32Array(Uint8Array.from(bytes).buffer))
      },
    })
    expect(merged.slice(0, participants)).toEqual(new Array(participants).fill(Math.fround(1 / participants)))
    expect(merged.slice(participants).every((value) => value === 0)).toBe(true)
    expect(merged).toHaveLength(count)
    expect(peakOpen).toBeLessThan(300)
    // The updates total 125 MiB.
    expect(peakBuffers).toBeLessThan(16 * 1024 * 1024)
  })

  it.each([
    { name: 'too short', values: [1, 2], said: 'update of node-x has 2 values; expected 3' },
    { name: 'too long', values: [1, 2, 3, 4], said: 'update of node-x has 4 values; expected 3' },
  ])('rejects an update that is $name', async ({ values, said }) => {
    const updates = [await writeUpdate('node-a', 1, [1, 2, 3]), await writeUpdate('node-x', 1, values)]
    await expect(merge(updates, 3)).rejects.toThrow(said)
  })

  it('rejects a file truncated in the middle of a value', async () => {
    const path = join(directory, `${files++}.f32`)
    await writeFile(path, Buffer.alloc(6))
    const updates = [{ participant: 'node-x', samples: 1, open: float32File(path) }]
    await expect(merge(updates, 2)).rejects.toThrow('update of node-x has 1.5 values; expected 2')
  })

  it('rejects a file that shrinks while it is being read', async () => {
    const path = join(directory, `${files++}.f32`)
    await writeFile(path, Buffer.alloc(8))
    const reader = await float32File(path)()
    await writeFile(path, Buffer.alloc(4))
    await expect(reader.read(0, new Float32Array(2))).rejects.toThrow('the file ends at byte 4')
    await reader.close()
  })

  it('does not apply the server optimizer to running state, such as BatchNormalization statistics', async () => {
    const strategy = createStrategy({ type: 'FedAvgM', serverLearningRate: 10, serverMomentum: 0.5 })
    const { parameters, state } = await mergeInMemory({
      strategy,
      updates: [{ participant: 'a', values: [1, 1, 1] }],
      base: [100, 200, 300],
      trainableCount: 2,
    })
    expect([...parameters]).toEqual([110, 210, 301])
    expect(state.map((vector) => [...vector])).toEqual([[1, 1]])
  })

  it('skips unselected updates in the second pass', async () => {
    const strategy = createStrategy({ type: 'Krum', byzantine: 0 })
    const values = [1, 2.5, 4.2, 50, 2.4]
    const reads = new Map<string, number>()
    const updates = values.map((value, k): AcceptedUpdate => {
      const participant = `node-${k}`
      const open: AcceptedUpdate['open'] = async () => ({
        length: 1,
        read: async (_start, into) => {
          reads.set(participant, (reads.get(participant) ?? 0) + 1)
          into.fill(value)
        },
        close: async () => {},
      })
      return { participant, samples: 1, open }
    })
    expect([...(await merge(updates, 1, { strategy }))]).toEqual([2.5])
    expect(Object.fromEntries(reads)).toEqual({
      'node-0': 1,
      'node-1': 2,
      'node-2': 1,
      'node-3': 1,
      'node-4': 1,
    })
  })

  it('rejects a non-finite result', async () => {
    const updates = [{ participant: 'a', values: [0, 3e38] }]
    await expect(mergeInMemory({ strategy: fedAvg, updates, base: [0, 3e38] })).rejects.toThrow(
      'value 1 of the merged parameters became Infinity; FedAvg diverged, or an update was too large',
    )
  })

  it.each([
    { name: 'readers', state: [], writeState: [async () => {}], said: 'there are 0 readers and 1 sinks' },
    { name: 'sinks', state: [Float32Array.of(0)], writeState: [], said: 'there are 1 readers and 0 sinks' },
  ])('rejects server state with missing $name', async ({ state, writeState, said }) => {
    const strategy = createStrategy({ type: 'FedAvgM', serverLearningRate: 1, serverMomentum: 0.9 })
    const updates = [{ participant: 'a', values: [1] }]
    await expect(mergeInMemory({ strategy, updates, state, writeState })).rejects.toThrow(
      `FedAvgM keeps 1 server state vectors (momentum); ${said}`,
    )
  })

  it('rejects updates whose sample counts add up to zero', async () => {
    const updates = [{ participant: 'a', values: [1], samples: 0 }]
    await expect(mergeInMemory({ strategy: fedAvg, updates })).rejects.toThrow(
      'the updates have 0 samples in total; a weighted mean needs at least 1',
    )
  })
})
