// Gives a version of a quantized source its .tflite file. That is its own form or, if that is withheld, the last good
// one. Either is stored as a recipe without weights, so agents, exports and devices need not know the difference.
import { readFile } from 'node:fs/promises'
import type { FormSettings } from '#federation/coordinator/compiler.ts'
import { computeDigest } from '#util/digest.ts'
import { ModelError } from '#training/errors.ts'
import { withMetadata } from '#training/onnx/proto/metadata.ts'
import { describeSource } from '#training/tflite/quantized/describe.ts'
import { type QuantizationRecord, readRecord, withRecord } from '#training/tflite/quantized/record.ts'
import { requantize } from '#training/tflite/quantized/requantize.ts'
import { describeVerdict, type FormResults } from '#training/tflite/quantized/verdict.ts'
import { openVersion } from '#training/tflite/quantized/version.ts'
import { FORM_KEY, writeOmission, writeRecipe } from '#training/tflite/recipe.ts'
import { decideOffer } from './decide.ts'

/**
 * Call it after the last change to a version. Returns other models unchanged.
 * @param results set if a campaign has just trained the weights. Otherwise the file's own results apply, but only if
 * its weights still give the form that was evaluated.
 */
export async function withQuantizedForm(
  onnx: Uint8Array,
  { plan = {}, fallback }: FormSettings = {},
  results?: FormResults,
): Promise<Uint8Array> {
  const known = readRecord(onnx)
  if (!known) return onnx
  const store = (record: QuantizationRecord, recipe: string): Uint8Array =>
    withMetadata(withRecord(onnx, record), FORM_KEY, recipe)
  const found = results ? { ...results, ranges: results.ranges ?? known.nextRanges ?? known.ranges } : known
  const built = tryBuild(onnx, found, plan)
  if (built instanceof ModelError)
    return store({ ...known, verdict: undefined }, writeOmission(built.message))
  const { file, record } = built
  if (record.verdict.offered) return store(record, writeRecipe([{ bytes: file }]))
  if (!fallback) return store(record, writeOmission(describeVerdict(record.verdict, 'this version')))
  const verdict = { ...record.verdict, fallbackVersion: fallback.version }
  return store({ ...record, verdict }, writeRecipe([{ bytes: await readFile(fallback.path) }]))
}

function tryBuild(onnx: Uint8Array, results: FormResults, plan: NonNullable<FormSettings['plan']>) {
  try {
    const { source, weights } = openVersion(onnx)
    const { file } = requantize(source.file, weights, results.ranges ?? [])
    const isSource = Buffer.compare(file, source.file) === 0
    const verdict = isSource
      ? ({ state: 'Imported', offered: true } as const)
      : decideOffer(computeDigest(file), results, plan)
    return { file, record: { ...results, ...describeSource(source), verdict } }
  } catch (error) {
    if (error instanceof ModelError) return error
    throw error
  }
}
