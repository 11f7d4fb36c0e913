// Checks that the native Int8 and Int4 decoder gives the same output and errors as the TypeScript decoder. Input that
// the native decoder rejects falls back to TypeScript, which could hide a bug. The tests therefore also check the
// native return value.
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { SPARE_BYTES } from '#kernels/kernels.ts'
import { ensureAddon } from '#kernels/native/build.ts'
import { loadCompiledKernels, type CompiledKernels } from '#kernels/native-kernels.ts'
import { encodeUpdate, openUpdate } from './codec.ts'
import type { UploadCodec } from './configuration.ts'
import { PREFIX_BYTES } from './container/container.ts'
import type { Decoders } from './container/container-reader.ts'
import { encodeBlock, flattenFrequencies, TokenCounter } from './container/integers.ts'
import { type Layout, buildLayout } from './layout.ts'
import { chooseLowRank } from './container/low-rank-choice.ts'
import { decodeAll } from './reader.ts'
import { bytesSource } from './source.ts'
import { randomUpdate, layout } from './testing/updates.ts'

await ensureAddon()
const codecs: UploadCodec[] = [
  { type: 'Int8', rank: 0 },
  { type: 'Int8', rank: 16 },
  { type: 'Int4', rank: 32 },
]
const cases = loadCompiledKernels().flatMap((kernels) =>
  codecs.map((codec) => ({ kernels, codec, name: `${kernels.variant}, ${JSON.stringify(codec)}` })),
)

interface Outcome {
  readonly bits?: Buffer
  readonly error?: string
}

async function tryDecode(
  bytes: Uint8Array,
  { codec, of, kernels }: { codec: UploadCodec; of: Layout; kernels?: Decoders },
): Promise<Outcome> {
  try {
    const values = await decodeAll(await openUpdate(bytesSource(bytes), of, codec, kernels))
    return { bits: Buffer.from(values.buffer) }
  } catch (error) {
    expect(error).toMatchObject({ name: 'EncodingError' })
    return { error: (error as Error).message }
  }
}

/** Wraps the kernels to record whether they accepted all input. */
function spyOnKernels(kernels: CompiledKernels): { kernels: Decoders; result: { valid: boolean } } {
  const result = { valid: true }
  const record = async (verdict: Promise<boolean>): Promise<boolean> => {
    result.valid = (await verdict) && result.valid
    return verdict
  }
  return {
    result,
    kernels: {
      decodeValues: async (...given) => record(kernels.decodeValues(...given)),
      decodeIntegers: async (...given) => record(kernels.decodeIntegers(...given)),
    },
  }
}

async function expectTheSame(
  bytes: Uint8Array,
  { kernels, codec, of = layout }: { kernels: CompiledKernels; codec: UploadCodec; of?: Layout },
): Promise<Outcome> {
  const spied = spyOnKernels(kernels)
  const want = await tryDecode(bytes, { codec, of })
  const got = await tryDecode(bytes, { codec, of, kernels: spied.kernels })
  expect(got.error).toBe(want.error)
  expect(want.bits === undefined || got.bits?.equals(want.bits)).toBe(true)
  if (want.bits) expect(spied.result.valid).toBe(true)
  return want
}

/** Byte replacements, with positions given as fractions of the length. */
const changes = fc.array(fc.tuple(fc.double({ min: 0, max: 0.999, noNaN: true }), fc.nat(255)), {
  minLength: 1,
  maxLength: 4,
})
function applyChanges(bytes: Uint8Array, list: readonly (readonly [number, number])[]): Uint8Array {
  const copy = Uint8Array.from(bytes)
  for (const [where, byte] of list) copy[Math.floor(where * copy.length)] = byte
  return copy
}

describe.each(cases)('native decoder: $name', ({ kernels, codec }) => {
  const encoded = encodeUpdate(randomUpdate(1), layout, codec, 0xdead_beef)
  const headerEnd = PREFIX_BYTES + new DataView(encoded.buffer, encoded.byteOffset).getUint32(8, true)
  const header = zstdDecompressSync(encoded.subarray(PREFIX_BYTES, headerEnd))

  it('matches TypeScript bit for bit for any slice offset and length', async () => {
    const { bits } = await expectTheSame(encoded, { kernels, codec })
    const spied = spyOnKernels(kernels)
    const reader = await openUpdate(bytesSource(encoded), layout, codec, spied.kernels)
    await fc.assert(
      fc.property(fc.nat(layout.length), fc.nat(60_000), async (start, length) => {
        const into = new Float32Array(Math.min(length, layout.length - start))
        await reader.read(start, into)
        const want = bits?.subarray(4 * start, 4 * (start + into.length))
        expect(want?.equals(new Uint8Array(into.buffer))).toBe(true)
      }),
      { numRuns: 60, seed: 1 },
    )
    expect(spied.result.valid).toBe(true)
  })

  it('rejects the same corrupt blocks as TypeScript', async () => {
    let rejected = 0
    await fc.assert(
      fc.property(changes, async (list) => {
        const damaged = Buffer.concat([
          encoded.subarray(0, headerEnd),
          applyChanges(encoded.subarray(headerEnd), list),
        ])
        if ((await expectTheSame(damaged, { kernels, codec })).error !== undefined) rejected++
      }),
      { numRuns: 80, seed: 2 },
    )
    expect(rejected).toBeGreaterThan(70)
  })

  it('agrees with TypeScript on corrupt headers', async () => {
    const outcomes = new Set<boolean>()
    await fc.assert(
      fc.property(changes, fc.boolean(), async (list, atTheBeginning) => {
        // The header starts with the quantization steps, the scales and the running state. An update can remain valid
        // when these bytes change.
        const first = atTheBeginning ? 100 : header.length
        const other = Buffer.concat([applyChanges(header.subarray(0, first), list), header.subarray(first)])
        const frame = zstdCompressSync(other)
        const prefix = Buffer.from(encoded.subarray(0, PREFIX_BYTES))
        prefix.writeUInt32LE(frame.length, 8)
        const bytes = Buffer.concat([prefix, frame, encoded.subarray(headerEnd)])
        outcomes.add((await expectTheSame(bytes, { kernels, codec })).error === undefined)
      }),
      { numRuns: 50, seed: 3 },
    )
    expect(outcomes.size).toBe(2)
  })
})

it.each([0, 2])('matches TypeScript when block boundaries fall inside rows, with rank %i', async (rank) => {
  const of = buildLayout([[3], [50, 17_000], [50_000]].map((shape) => ({ shape, group: 0 })))
  const values = randomUpdate(3, of)
  expect(chooseLowRank(of.matrices[1]!, values, rank)?.rank ?? 0).toBe(rank)
  const codec = { type: 'Int8', rank } as const
  const encoded = encodeUpdate(values, of, codec, 1)
  for (const kernels of loadCompiledKernels()) {
    expect(await expectTheSame(encoded, { kernels, codec, of })).toHaveProperty('bits')
  }
})

describe.each(loadCompiledKernels())('native decoder: $variant', (kernels) => {
  it('decodes any integer in any magnitude class, and rejects a wrong length', async () => {
    const integer = fc.oneof(fc.integer(), fc.integer({ min: -3, max: 3 }), fc.constant(-(2 ** 31)))
    await fc.assert(
      fc.property(fc.nat(56), fc.array(integer, { minLength: 1, maxLength: 300 }), async (level, list) => {
        const integers = Int32Array.from(list)
        const classes = new Uint8Array(list.length).fill(level)
        const counter = new TokenCounter()
        counter.add(classes, integers)
        const frequencies = flattenFrequencies(counter.tables())
        const block = encodeBlock(counter.tables(), classes, integers)
        const bytes = new Uint8Array(block.length + SPARE_BYTES)
        bytes.set(block)
        const got = new Int32Array(list.length)
        expect(await kernels.decodeIntegers(got, frequencies, level, bytes)).toBe(true)
        expect(got).toEqual(integers)
        const shorter = bytes.subarray(0, -1)
        expect(await kernels.decodeIntegers(got, frequencies, level, shorter)).toBe(false)
        const more = new Int32Array(list.length + 70)
        const again = await kernels.decodeIntegers(more, frequencies, level, bytes)
        // Decoding too many integers must fail, unless all are equal: a single-token table needs no bits per token.
        expect(again && new Set(list).size > 1).toBe(false)
      }),
      { numRuns: 300, seed: 4 },
    )
  })

  it('rejects inconsistent matrix descriptors and block bounds', async () => {
    const small = buildLayout([{ shape: [40, 50], group: 0 }])
    const given: Parameters<CompiledKernels['decodeValues']>[] = []
    const spy = async (...call: Parameters<CompiledKernels['decodeValues']>): Promise<boolean> => {
      given.push(call)
      return kernels.decodeValues(...call)
    }
    const codec = { type: 'Int8', rank: 0 } as const
    const encoded = encodeUpdate(randomUpdate(2, small), small, codec, 1)
    await decodeAll(await openUpdate(bytesSource(encoded), small, codec, { decodeValues: spy }))
    const [into, update, blocks] = given[0]!
    expect(await kernels.decodeValues(into, update, blocks)).toBe(true)
    const number = fc.oneof(
      fc.double(),
      fc.nat(5000),
      fc.constantFrom(-1, 2 ** 31, 2 ** 32, 2 ** 48, 2 ** 63),
    )
    const fields = fc.array(number, { minLength: 7, maxLength: 7 })
    await fc.assert(
      fc.property(fields, fc.nat(6), number, async (all, field, end) => {
        const one = update.matrices.map((value, index) => (index === field ? all[index]! : value))
        await kernels.decodeValues(into, { ...update, matrices: one }, blocks)
        await kernels.decodeValues(into, { ...update, matrices: Float64Array.from(all) }, blocks)
        const elsewhere = { ...blocks, ends: Float64Array.of(end) }
        expect(await kernels.decodeValues(into, update, elsewhere)).toBe(end === blocks.ends[0])
      }),
      { numRuns: 500, seed: 5 },
    )
    const none = { ...blocks, ends: new Float64Array(0) }
    expect(await kernels.decodeValues(into, update, none)).toBe(false)
    const cut = { ...blocks, bytes: blocks.bytes.subarray(0, -1) }
    expect(await kernels.decodeValues(into, update, cut)).toBe(false)
  })
})
