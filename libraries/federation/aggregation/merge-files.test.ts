import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { StrategyConfigurationInput } from './configuration.ts'
import { readStrategyConfiguration } from './configuration.ts'
import { float32File } from './float32-file.ts'
import { sameBits } from '#kernels/testing/values.ts'
import type { Kernels } from '#kernels/kernels.ts'
import { mergeUpdates } from './merge.ts'
import { loadCompiledKernels } from '#kernels/native-kernels.ts'
import { ensureAddon } from '#kernels/native/build.ts'
import { inMemory, type OpenReader } from './reader.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import { createStrategy } from './create-strategy.ts'

await ensureAddon()
const compiled = loadCompiledKernels()[0]!
const length = 150_001
const updates = Array.from({ length: 11 }, (_, k) =>
  Float32Array.from({ length }, (_, i) => Math.sin(i * (k + 1)) * 10 ** ((i % 9) - 4)),
)
let directory: string
const path = (k: number): string => join(directory, String(k))
const file = (k: number): OpenReader => float32File(path(k))
const memory = (k: number): OpenReader => inMemory(updates[k]!)
/** A reader that exposes neither a file nor an array, like the reader of an encoded update. */
const opaqueReader =
  (k: number): OpenReader =>
  async () => {
    const reader = await memory(k)()
    const read = async (start: number, into: Float32Array): Promise<void> => reader.read(start, into)
    return { length, read, close: async () => reader.close() }
  }

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-merge-files-'))
  for (const [k, update] of updates.entries()) await writeFile(path(k), new Uint8Array(update.buffer))
})
afterAll(async () => rm(directory, { recursive: true, force: true }))

async function runMerge(
  configuration: StrategyConfigurationInput,
  kernels: Kernels,
  open: (k: number) => OpenReader,
): Promise<Float32Array> {
  const out = new Float32Array(length)
  let at = 0
  await mergeUpdates({
    strategy: createStrategy(readStrategyConfiguration(configuration)),
    updates: updates.map((_, k) => ({ participant: `node-${k + 10}`, samples: 3 + k, open: open(k) })),
    base: inMemory(new Float32Array(length).fill(0.5)),
    parameterCount: length,
    trainableCount: length - 777,
    context: { round: 1, participants: updates.length, learningRate: 1 },
    kernels,
    memoryBytes: 1 << 20,
    write: async (bytes) => {
      new Uint8Array(out.buffer).set(bytes, at)
      at += bytes.length
      return Promise.resolve()
    },
  })
  return out
}

const strategies: StrategyConfigurationInput[] = [
  { type: 'FedAvg' },
  { type: 'TrimmedMean', trimmed: 2 },
  { type: 'MultiKrum', byzantine: 2, selected: 7 },
  { type: 'Bulyan', byzantine: 2 },
]

describe.each(strategies)(
  'merging with $type matches the in-memory TypeScript kernels bit for bit',
  (strategy) => {
    it.each([
      { name: 'reads all updates from memory', open: memory },
      { name: 'reads all updates from files', open: file },
      { name: 'reads all updates through readers', open: opaqueReader },
      {
        name: 'reads one update from memory and the rest from files',
        open: (k: number) => (k === 5 ? memory(k) : file(k)),
      },
      {
        name: 'reads one update through a reader and the rest from memory',
        open: (k: number) => (k === 5 ? opaqueReader(k) : memory(k)),
      },
    ])('$name', async ({ open }) => {
      const want = await runMerge(strategy, referenceKernels, memory)
      expect(sameBits(await runMerge(strategy, compiled, open), want)).toBe(true)
      expect(sameBits(await runMerge(strategy, referenceKernels, open), want)).toBe(true)
    })
  },
)

it('lets the kernels read files and in-memory updates directly, without a copy', async () => {
  const calls = { accumulateFiles: 0, readFiles: 0, copies: 0 }
  const counting: Kernels = {
    ...compiled,
    accumulateFiles: async (...args) => {
      calls.accumulateFiles += 1
      return compiled.accumulateFiles(...args)
    },
    readFiles: async (...args) => {
      calls.readFiles += 1
      return compiled.readFiles(...args)
    },
    sortedMean: (out, rows, range) => {
      calls.copies += rows.filter((row, k) => row.buffer !== updates[k]!.buffer).length
      compiled.sortedMean(out, rows, range)
    },
  }
  await runMerge({ type: 'FedAvg' }, counting, file)
  expect(calls).toMatchObject({ readFiles: 0, copies: 0 })
  expect(calls.accumulateFiles).toBeGreaterThan(1)
  await runMerge({ type: 'Median' }, counting, memory)
  expect(calls).toMatchObject({ readFiles: 0, copies: 0 })
  await runMerge({ type: 'Median' }, counting, file)
  expect(calls.readFiles).toBeGreaterThan(1)
})
