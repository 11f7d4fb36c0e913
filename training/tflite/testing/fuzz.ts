/* Damages recorded .tflite files. Each result must be rejected with a ModelError, or be imported. */
import { readdirSync } from 'node:fs'

import fc from 'fast-check'

import { ModelError } from '../../errors.ts'
import { withTfliteForm } from '../form.ts'
import { importTflite } from '../import.ts'
import { applyRecipe, FORM_KEY, readOmission } from '../recipe.ts'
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
export function fuzzImport(cases: number, seed: number): FuzzResult {
  const result = { accepted: 0, rejected: 0, growth: 0 }
  const property = fc.property(damage, ({ file, edits, cut }) => {
    const bytes = Buffer.from(FILES[file] ?? [])
    for (const { at, value, width } of edits)
      bytes.set(
        new Uint8Array(Int32Array.of(value).buffer, 0, width),
        (at % Math.floor(bytes.length / width)) * width,
      )
    const onnx = tryImport(bytes.subarray(0, Number.isFinite(cut) ? cut % bytes.length : undefined))
    result[onnx ? 'accepted' : 'rejected'] += 1
    if (!onnx) return
    const version = withTfliteForm(onnx)
    if (!applyRecipe(version, FORM_KEY) && readOmission(version) === undefined)
      throw new Error('no form and no reason')
    result.growth = Math.max(result.growth, version.length / bytes.length)
  })
  fc.assert(property, { numRuns: cases, seed, endOnFailure: true })
  return result
}

function tryImport(bytes: Uint8Array): Uint8Array | undefined {
  try {
    return importTflite(bytes).onnx
  } catch (error) {
    if (error instanceof ModelError) return undefined
    throw error
  }
}
