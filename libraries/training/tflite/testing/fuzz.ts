/* Damages recorded .tflite files. Each result must be rejected with a ModelError, or be imported. */
import { readdirSync } from 'node:fs'

import * as fc from 'fast-check'

import { ModelError } from '../../errors.ts'
import { isScaled, listTensors } from '../file/model.ts'
import { readTflite } from '../file/read.ts'
import { withTfliteForm } from '../form.ts'
import { importTflite } from '../import.ts'
import { readRecord } from '../quantized/record.ts'
import { requantize } from '../quantized/requantize.ts'
import { openVersion } from '../quantized/version.ts'
import { applyRecipe, FORM_KEY, readOmission } from '../recipe.ts'
import { isSupported } from '../translate.ts'
import { readFixture } from './fixtures.ts'

const FILES = readdirSync(new URL('../testdata', import.meta.url))
  .filter((file) => file.endsWith('.tflite.gz'))
  .toSorted()
  .map((file) => readFixture(file.replace('.tflite.gz', '')))

const word = fc.oneof(
  fc.constantFrom(-1, -2, 2 ** 31 - 1, -(2 ** 31), 2 ** 16, 2 ** 28),
  fc.nat(160),
  fc.integer(),
)
const damage = fc.record({
  file: fc.nat(FILES.length - 1),
  edits: fc.array(fc.record({ at: fc.nat(), value: word, width: fc.constantFrom(1, 2, 4) }), {
    minLength: 1,
    maxLength: 3,
  }),
  cut: fc
    .option(fc.nat(), { freq: 2, nil: undefined })
    .map((at) => (at !== undefined && at % 5 === 0 ? at : Infinity)),
})

export interface FuzzResult {
  accepted: number
  rejected: number
  /** The most bytes of ONNX for one byte of input. */
  growth: number
}

/** Throws if the import fails with anything but a ModelError. */
export async function fuzzImport(cases: number, seed: number): Promise<FuzzResult> {
  const files = damage.map(({ file, edits, cut }) => {
    const bytes = Buffer.from(FILES[file] ?? [])
    for (const { at, value, width } of edits)
      bytes.set(
        new Uint8Array(Int32Array.of(value).buffer, 0, width),
        (at % Math.floor(bytes.length / width)) * width,
      )
    return bytes.subarray(0, Number.isFinite(cut) ? cut % bytes.length : undefined)
  })
  return await fuzz(files, cases, seed)
}

/** Like `fuzzImport`, but aims at scales, zero points, their counts, and the table with the axis just before them. */
export async function fuzzQuantization(cases: number, seed: number): Promise<FuzzResult> {
  const targets = FILES.flatMap((file) => {
    const tensors = attempt(() => listTensors(readTflite(file, isSupported))) ?? []
    const fields = tensors.filter(isScaled).flatMap(({ encoding }) => [encoding.scales, encoding.zeroPoints])
    return fields.map(({ byteOffset }) => ({ file, start: byteOffset - file.byteOffset }))
  })
  const bits = fc.float().map((value) => new Int32Array(Float32Array.of(value).buffer)[0] ?? 0)
  const edit = fc.tuple(fc.constantFrom(...targets), fc.integer({ min: -5, max: 2 }), fc.oneof(word, bits))
  const files = edit.map(([{ file, start }, words, value]) => {
    const bytes = Buffer.from(file)
    bytes.writeInt32LE(value, start + 4 * words)
    return bytes
  })
  return await fuzz(files, cases, seed)
}

async function fuzz(files: fc.Arbitrary<Uint8Array>, cases: number, seed: number): Promise<FuzzResult> {
  const result = { accepted: 0, rejected: 0, growth: 0 }
  const property = fc.property(files, (bytes) => {
    const onnx = attempt(() => importTflite(bytes).onnx)
    result[onnx ? 'accepted' : 'rejected'] += 1
    if (!onnx) return
    const version = withTfliteForm(onnx)
    if (readRecord(onnx)) attempt(() => rewrite(onnx, bytes))
    else if (!applyRecipe(version, FORM_KEY) && readOmission(version) === undefined)
      throw new Error('no form and no reason')
    result.growth = Math.max(result.growth, version.length / bytes.length)
  })
  await fc.assert(property, { numRuns: cases, seed, endOnFailure: true })
  return result
}

function rewrite(onnx: Uint8Array, source: Uint8Array): void {
  const { weights } = openVersion(onnx)
  if (Buffer.compare(requantize(source, weights, []).file, source) !== 0)
    throw new Error('version 1 is not the source')
  const halved = new Map([...weights].map(([name, values]) => [name, values.map((value) => value / 2)]))
  const { file } = requantize(source, halved, Array<number>(100).fill(2))
  if (!attempt(() => readTflite(file, isSupported))) throw new Error('the form is damaged')
}

function attempt<Result>(run: () => Result): Result | undefined {
  try {
    return run()
  } catch (error) {
    if (error instanceof ModelError) return undefined
    throw error
  }
}
