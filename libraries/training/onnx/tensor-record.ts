/*
 * The metadata `tributary.tensors` records what ONNX and safetensors lose of a framework's model: the order of its
 * tensors, and which of them are tied, frozen or buffers. docs/reference/formats.md defines it.
 */
import type { ModelProto } from 'onnx-buf'
import * as z from 'zod'

import { formatList } from '#util/text/shorten.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { findLossGraph } from './loss-graph.ts'

export const TENSOR_RECORD = 'tributary.tensors'
export const MAX_TENSORS = 20_000
export const MAX_NAME_LENGTH = 1024

export interface TensorRecord {
  /** The framework's order, including aliases. */
  readonly names: readonly string[]
  /** Maps each alias to the tensor that stores its values. */
  readonly tied: ReadonlyMap<string, string>
  /** Names of stored tensors, like `buffers`. */
  readonly frozen: ReadonlySet<string>
  readonly buffers: ReadonlySet<string>
}

const VERSION = 1
const MAX_EXAMPLES = 3
const Name = z.string().min(1).max(MAX_NAME_LENGTH)
const Names = z.array(Name).max(MAX_TENSORS)
const Fields = z.object({
  version: z.literal(VERSION),
  names: Names,
  // z.record() would drop the key __proto__.
  tied: z.preprocess(toEntries, z.array(z.tuple([Name, Name]))).default([]),
  frozen: Names.default([]),
  buffers: Names.default([]),
})

function toEntries(value: unknown): unknown {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? Object.entries(value) : null
}

/** Checks the record against itself only. `assertStored` compares it with the file. */
export function parseTensorRecord(json: string): TensorRecord {
  const fields = parseFields(json)
  const { names } = fields
  const tied = new Map(fields.tied)
  const known = new Set(names)
  assertNone('names has duplicates', findDuplicates(names))
  const isUnknown = (name: string): boolean => !known.has(name)
  assertNone('tied has tensors that are not in names', fields.tied.flat().filter(isUnknown))
  assertNone('frozen has tensors that are not in names', fields.frozen.filter(isUnknown))
  assertNone('buffers has tensors that are not in names', fields.buffers.filter(isUnknown))
  assertNone(
    'tied must map each alias to a stored tensor, but has aliases of aliases',
    fields.tied.filter(([, to]) => tied.has(to)).map(([alias]) => alias),
  )
  const toStored = (list: string[]): Set<string> => new Set(list.map((name) => tied.get(name) ?? name))
  return { names, tied, frozen: toStored(fields.frozen), buffers: toStored(fields.buffers) }
}

/** Returns undefined if the model has no record. Throws if the record is invalid or does not fit the initializers. */
export function findTensorRecord(model: ModelProto): TensorRecord | undefined {
  const entry = model.metadataProps.find(({ key }) => key === TENSOR_RECORD)
  if (!entry) return undefined
  const record = parseTensorRecord(entry.value)
  // A detached loss takes along every initializer that serving does not need.
  const initializers = [model.graph, findLossGraph(model)].flatMap((graph) => graph?.initializer ?? [])
  assertStored(record, new Set(initializers.map(({ name }) => name)))
  return record
}

/** Like `findTensorRecord`, but returns the error's message. A bad record prevents training, not serving. */
export function tryTensorRecord(model: ModelProto): { record?: TensorRecord; recordProblem?: string } {
  try {
    const record = findTensorRecord(model)
    return record ? { record } : {}
  } catch (error) {
    if (!(error instanceof ModelError)) throw error
    return { recordProblem: error.message }
  }
}

/** Throws unless the file stores every name that is not an alias, and no alias. */
export function assertStored({ names, tied }: TensorRecord, stored: ReadonlySet<string>): void {
  assertNone(
    'names has tensors that the file does not store',
    names.filter((name) => !stored.has(name) && !tied.has(name)),
  )
  assertNone(
    'tied has aliases that the file also stores',
    [...tied.keys()].filter((alias) => stored.has(alias)),
  )
}

export function invalidRecordError(problem: string): ModelError {
  return new ModelError(
    `the model's metadata ${TENSOR_RECORD} is invalid: ${problem}; write the file again with ` +
      'tributary_fl.torch.export, tributary_fl.torch.save or tributary_fl.save, and do not edit or optimize it afterwards',
  )
}

/** Returns, for example, `"a", "b", "c" and 2 more`. */
export function listExamples(names: readonly string[]): string {
  return formatList(names.map(quote), MAX_EXAMPLES)
}

export function findDuplicates(names: readonly string[]): string[] {
  const seen = new Set<string>()
  return [...new Set(names.filter((name) => seen.size === seen.add(name).size))]
}

function assertNone(problem: string, names: readonly string[]): void {
  if (names.length > 0) throw invalidRecordError(`${problem} (${listExamples(names)})`)
}

function parseFields(json: string): z.infer<typeof Fields> {
  const value = parseJson(json)
  const version = z.object({ version: z.int() }).safeParse(value).data?.version ?? VERSION
  if (version > VERSION) {
    throw new ModelError(
      `the model's metadata ${TENSOR_RECORD} has version ${version}, and this release reads version ${VERSION}; ` +
        'upgrade Tributary, or write the file with the tributary-fl of this release',
    )
  }
  const { data, error } = Fields.safeParse(value)
  if (data) return data
  const [field] = error.issues[0]?.path ?? []
  throw invalidRecordError(EXPECTED.get(String(field)) ?? 'it must be a JSON object')
}

const NAME_LIST = `a list of at most ${MAX_TENSORS} names of 1 to ${MAX_NAME_LENGTH} characters`
const EXPECTED = new Map([
  ['version', `version must be ${VERSION}`],
  ['tied', 'tied must map names to names'],
  ...['names', 'frozen', 'buffers'].map((field) => [field, `${field} must be ${NAME_LIST}`] as const),
])

function parseJson(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    throw invalidRecordError('it is not JSON')
  }
}
