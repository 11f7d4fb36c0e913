/*
 * A recipe stores a .tflite file in an ONNX file's metadata without its weights: the other bytes, and where each
 * initializer's raw bytes go. Versions sign the result's digest, so the result must never change between releases.
 */
import * as z from 'zod'

import { tryParseJson } from '#util/attempt.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { readMetadata } from '../onnx/proto/metadata.ts'
import { decodeModel, DEFAULT_LIMITS } from '../onnx/read.ts'

/** The recipe of the version's .tflite form, or the reason why it has none. */
export const FORM_KEY = 'tributary.tflite'
/** The recipe of the imported file, without the operators that data settings add. */
export const SOURCE_KEY = 'tributary.tflite.source'
/** The recipe of an imported file that is quantized. It has all of that file's bytes. */
export const QUANTIZED_KEY = 'tributary.tflite.quantized'
const FORMAT_VERSION = 1

const Recipe = z.object({
  literal: z.string(),
  /** In file order. `at` is an offset in the decoded `literal`. */
  weights: z.array(z.object({ at: z.int().min(0), initializer: z.string() })),
})
const Entry = z.union([Recipe, z.object({ omitted: z.string() })])
const Versioned = z.object({ formatVersion: z.number() })

/** A part of a .tflite file. If it names an initializer, the ONNX file has the same bytes there. */
export interface Piece {
  readonly bytes: Uint8Array
  readonly initializer?: string | undefined
}

export function writeRecipe(pieces: readonly Piece[]): string {
  const literal: Uint8Array[] = []
  const weights: z.infer<typeof Recipe>['weights'] = []
  let at = 0
  for (const { bytes, initializer } of pieces) {
    if (initializer === undefined) {
      literal.push(bytes)
      at += bytes.length
    } else weights.push({ at, initializer })
  }
  const encoded = Buffer.concat(literal).toString('base64')
  return JSON.stringify({ formatVersion: FORMAT_VERSION, weights, literal: encoded })
}

export function writeOmission(reason: string): string {
  return JSON.stringify({ formatVersion: FORMAT_VERSION, omitted: reason })
}

export function readOmission(onnx: Uint8Array): string | undefined {
  const entry = readEntry(onnx, FORM_KEY)
  return entry && 'omitted' in entry ? entry.omitted : undefined
}

/** Returns undefined if the entry is not a recipe. Throws a ModelError if the recipe does not fit the file. */
export function applyRecipe(onnx: Uint8Array, key: string): Uint8Array | undefined {
  const entry = readEntry(onnx, key)
  if (!entry || 'omitted' in entry) return undefined
  const unused = new Map(decodeModel(onnx).graph?.initializer.map(({ name, rawData }) => [name, rawData]))
  const literal = Buffer.from(entry.literal, 'base64')
  const parts: Uint8Array[] = []
  let done = 0
  for (const { at, initializer } of entry.weights) {
    const bytes = unused.get(initializer)
    // Each is used once at most, so the result is never larger than the ONNX file.
    unused.delete(initializer)
    if (!bytes?.length)
      throw entryError(key, `initializer ${quote(initializer)} is missing or has no raw_data`)
    if (at < done || at > literal.length) throw entryError(key, `offset ${at} is out of order`)
    parts.push(literal.subarray(done, at), bytes)
    done = at
  }
  return Buffer.concat([...parts, literal.subarray(done)])
}

function readEntry(onnx: Uint8Array, key: string): z.infer<typeof Entry> | undefined {
  const text = readMetadata(onnx, key)
  if (text === undefined) return undefined
  const stored = tryParseJson(text)
  const version = Versioned.safeParse(stored).data?.formatVersion
  if (version !== undefined && version > FORMAT_VERSION)
    throw entryError(key, `format version ${version} was written by a newer release of Tributary. Upgrade it`)
  const entry = Entry.safeParse(stored).data
  const isTooLong = entry && 'weights' in entry && entry.weights.length > DEFAULT_LIMITS.initializers
  if (version === undefined || !entry || isTooLong) throw entryError(key, 'it is malformed')
  return entry
}

function entryError(key: string, problem: string): ModelError {
  return new ModelError(`the model's metadata ${key}: ${problem}`)
}
