import { mkdtemp, open, rm, writeFile, type FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { testKernels } from './kernels.case.ts'
import { sameBits } from './testing/values.ts'
import { ensureAddon } from './native/build.ts'
import { loadCompiledKernels, loadKernels } from './native-kernels.ts'
import { referenceKernels } from './reference-kernels.ts'

await ensureAddon()
const loaded = loadKernels()
const { kernels } = loaded
const compiled = loadCompiledKernels()
for (const one of compiled) testKernels(`native, ${one.variant}`, one)

it('loads the native add-on', () => {
  expect(loaded).toMatchObject({
    native: true,
    description: expect.stringMatching(/^compiled for /) as string,
  })
})

it('falls back to TypeScript and reports the reason when the add-on is missing', () => {
  const fallback = loadKernels('./native/missing.node')
  expect(fallback).toMatchObject({ native: false, kernels: referenceKernels })
  expect(fallback.description).toContain('missing.node')
})

describe('native kernels', () => {
  const wave = (k: number, length: number): Float32Array =>
    Float32Array.from({ length }, (_, i) => Math.sin(i * (k + 1)) * 10 ** ((i % 9) - 4))
  const updates = (n: number, length: number): Float32Array[] =>
    Array.from({ length: n }, (_, k) => wave(k, length))

  it.each([
    { n: 8, length: 10_000 },
    { n: 33, length: 5_003 },
    { n: 100, length: 1_025 },
  ])('match the TypeScript kernels ($n updates, $length values each)', ({ n, length }) => {
    const rows = updates(n, length)
    const weights = Float64Array.from(rows, (_, k) => 1 / (k + 3))
    const results = [...compiled, referenceKernels].map((one) => {
      const sums = new Float64Array(length)
      const gram = new Float64Array(n * n)
      const median = new Float32Array(length)
      const around = new Float32Array(length)
      one.accumulate(sums, rows, weights)
      one.addGram(gram, rows)
      one.sortedMean(median, rows, { lo: n >> 2, hi: n - (n >> 2) })
      one.meanAroundMedian(around, rows, (n >> 1) + 1)
      const added = new Float32Array(length)
      one.addMean(added, median, { sums, divisor: n / 3 })
      return [sums, gram, median, around, added]
    })
    const want = results.pop()!
    for (const result of results) {
      for (const [index, one] of result.entries()) expect(sameBits(one, want[index]!)).toBe(true)
    }
  })
})

describe('native argument validation', () => {
  const row = Float32Array.of(1, 2)
  it.each([
    {
      name: 'updates that are shorter than the sums',
      call: () => kernels.accumulate(new Float64Array(3), [row], Float64Array.of(1)),
      said: 'shorter',
    },
    {
      name: 'fewer weights than updates',
      call: () => kernels.accumulate(new Float64Array(2), [row, row], Float64Array.of(1)),
      said: 'fewer weights',
    },
    {
      name: 'updates that are not Float32Arrays',
      call: () => kernels.accumulate(new Float64Array(2), [new Float64Array(2) as never], Float64Array.of(1)),
      said: 'not a typed array',
    },
    {
      name: 'a Gram matrix of the wrong size',
      call: () => kernels.addGram(new Float64Array(3), [row, row]),
      said: 'each pair',
    },
    ...[
      { name: 'sums of another length than the values', sums: 2, bytes: 32, said: 'same length' },
      { name: 'too few random bytes for a last single value', sums: 3, bytes: 31, said: '16 random bytes' },
    ].map(({ sums, bytes, ...rest }) => {
      const sum = { sums: new Float64Array(sums), values: new Float32Array(3) }
      const grid = { spacing: 1, deviation: 1, divisor: 1 }
      return { ...rest, call: () => kernels.takeNoisyMean(sum, new Uint8Array(bytes), grid) }
    }),
    {
      name: 'an empty range',
      call: () => kernels.sortedMean(new Float32Array(2), [row], { lo: 1, hi: 1 }),
      said: 'range',
    },
    {
      name: 'a range that exceeds the number of updates',
      call: () => kernels.sortedMean(new Float32Array(2), [row], { lo: 0, hi: 2 }),
      said: 'range',
    },
    {
      name: 'a count that exceeds the number of updates',
      call: () => kernels.meanAroundMedian(new Float32Array(2), [row], 2),
      said: 'count',
    },
    {
      name: 'a count of NaN',
      call: () => kernels.meanAroundMedian(new Float32Array(2), [row], Number.NaN),
      said: 'non-negative integer',
    },
    ...[
      { name: 'vectors of different lengths', vectors: [row, Float32Array.of(1)], said: 'same length' },
      { name: 'an unknown operation', code: [8, 0, 0, 0], said: 'operation' },
      { name: 'a scalar as a result', code: [0, -1, 0, 0], said: 'result index is out of range' },
      { name: 'an out-of-range result index', code: [0, 3, 0, 0], said: 'result index is out of range' },
      { name: 'an out-of-range register operand', code: [0, 0, 3, 0], said: 'operand index is out of range' },
      { name: 'an out-of-range scalar operand', code: [0, 0, 0, -2], said: 'operand index is out of range' },
      { name: 'a truncated instruction', code: [0, 0], said: 'incomplete instruction' },
      { name: 'zero threads', threads: 0, said: 'threads' },
    ].map(({ name, said: message, code = [0, 0, 0, 0], vectors = [row, row], threads = 1 }) => ({
      name: `a program with ${name}`,
      said: message,
      call: () => {
        const program = { vectors: 2, registers: 1, scalars: 1, code: Int32Array.from(code) }
        kernels.runElementwise(program, Float32Array.of(1), vectors, threads)
      },
    })),
    {
      name: 'a base that is shorter than the output',
      call: () => kernels.addMean(new Float32Array(3), row, { sums: new Float64Array(3), divisor: 1 }),
      said: 'base or the sums are shorter',
    },
    {
      name: 'a byte count that is not a multiple of 4',
      call: () => kernels.addSquares(new Float64Array(8), new Uint8Array(5), 0),
      said: 'complete float32',
    },
  ])('rejects $name', ({ call, said: message }) => {
    expect(call).toThrow(message)
  })
})

describe('native file kernels', () => {
  let directory: string
  const files: FileHandle[] = []
  const length = 20_011
  const rows = Array.from({ length: 11 }, (_, k) =>
    Float32Array.from({ length }, (_, i) => Math.cos(i + k * 7)),
  )
  const weights = Float64Array.from(rows, (_, k) => k + 0.1)
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'tributary-native-'))
    for (const [k, row] of rows.entries()) {
      await writeFile(join(directory, String(k)), new Uint8Array(row.buffer))
      files.push(await open(join(directory, String(k))))
    }
  })
  afterAll(async () => {
    for (const file of files) await file.close()
    await rm(directory, { recursive: true, force: true })
  })
  const descriptors = (): Int32Array => Int32Array.from(files, (file) => file.fd)

  it.each([
    { name: 'whole files', start: 0, count: length, room: 3 * length },
    { name: 'a slice, one file at a time', start: 501, count: 8_193, room: 8_193 },
    { name: 'a slice, with a buffer larger than all files', start: 501, count: 100, room: 100_000 },
    { name: 'an empty slice', start: 0, count: 0, room: 0 },
  ])('accumulateFiles matches in-memory accumulation: $name', async ({ start, count, room }) => {
    const want = new Float64Array(count).fill(3)
    referenceKernels.accumulate(
      want,
      rows.map((row) => row.subarray(start, start + count)),
      weights,
    )
    const got = new Float64Array(count).fill(3)
    const list = { descriptors: descriptors(), weights, offset: 4 * start }
    await kernels.accumulateFiles?.(got, list, new Float32Array(room))
    expect(sameBits(got, want)).toBe(true)
  })

  it('readFiles reads one row per file', async () => {
    const got = new Float32Array(11 * 700)
    await kernels.readFiles?.(got, descriptors(), 4 * 501)
    for (const [k, row] of rows.entries()) {
      expect(sameBits(got.slice(k * 700, (k + 1) * 700), row.slice(501, 1201))).toBe(true)
    }
  })

  it('reports which file is too short', async () => {
    const list = { descriptors: descriptors(), weights, offset: 4 }
    const adding = kernels.accumulateFiles?.(new Float64Array(length), list, new Float32Array(length))
    await expect(adding).rejects.toThrow('update 0 is truncated')
    const reading = kernels.readFiles?.(new Float32Array(11 * length), descriptors(), 4)
    await expect(reading).rejects.toThrow('update 0 is truncated')
  })

  it('reports which file cannot be read', async () => {
    const list = { descriptors: Int32Array.of(files[0]!.fd, -1), weights, offset: 0 }
    const adding = kernels.accumulateFiles?.(new Float64Array(1), list, new Float32Array(1))
    await expect(adding).rejects.toThrow('failed to read update 1: ')
    const reading = kernels.readFiles?.(new Float32Array(2), list.descriptors, 0)
    await expect(reading).rejects.toThrow('failed to read update 1: ')
  })

  it.each([
    {
      name: 'a buffer shorter than the sums',
      call: async () =>
        kernels.accumulateFiles?.(
          new Float64Array(3),
          { descriptors: descriptors(), weights, offset: 0 },
          new Float32Array(2),
        ),
      said: 'shorter than the sums',
    },
    {
      name: 'fewer weights than files',
      call: async () =>
        kernels.accumulateFiles?.(
          new Float64Array(1),
          { descriptors: descriptors(), weights: Float64Array.of(1), offset: 0 },
          new Float32Array(1),
        ),
      said: 'fewer weights than files',
    },
    {
      name: 'an output length that is not a multiple of the file count',
      call: async () => kernels.readFiles?.(new Float32Array(12), descriptors(), 0),
      said: 'not a multiple',
    },
  ])('rejects $name', async ({ call, said: message }) => {
    await expect(call()).rejects.toThrow(message)
  })
})
