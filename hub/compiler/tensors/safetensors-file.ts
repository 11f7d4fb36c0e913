// Reads the tensors of a safetensors model, with their order and ties if the metadata has them in any known form.
import * as z from 'zod'
import { tryParseJson } from '#util/attempt.ts'
import { decodeSafetensors, listPieces } from '#util/safetensors/file.ts'
import { SafetensorsError } from '#util/safetensors/header.ts'
import { ModelError } from '#training/errors.ts'
import {
  assertStored,
  findDuplicates,
  invalidRecordError,
  listExamples,
  parseTensorRecord,
  TENSOR_RECORD,
} from '#training/onnx/tensor-record.ts'
import { assertNames, guessOrder, type TensorFile } from './tensor-file.ts'

type Decoded = ReturnType<typeof decodeSafetensors>
type Naming = Omit<TensorFile, 'source' | 'tensors' | 'replace'>

/** Throws ModelError. */
export function readSafetensorsFile(bytes: Uint8Array): TensorFile {
  const { tensors, metadata } = decode(bytes)
  const stored = new Set(tensors.map(({ name }) => name))
  if (stored.size === 0)
    throw new ModelError("the safetensors file has no tensors; save the model's initial weights in it")
  assertNames([...stored])
  const record = metadata[TENSOR_RECORD]
  return {
    source: 'safetensors',
    ...(record === undefined ? readForeignMetadata(metadata, stored) : readRecord(record, stored)),
    tensors: new Map(tensors.map((tensor) => [tensor.name, tensor])),
    replace: (trained) => {
      const byName = new Map(trained.map((tensor) => [tensor.name, tensor]))
      return listPieces(
        tensors.map((tensor) => byName.get(tensor.name) ?? tensor),
        metadata,
      )
    },
  }
}

function decode(bytes: Uint8Array): Decoded {
  try {
    return decodeSafetensors(bytes)
  } catch (error) {
    if (!(error instanceof SafetensorsError)) throw error
    throw new ModelError(`the safetensors file is invalid: ${error.message}; save it again`)
  }
}

function readRecord(json: string, stored: ReadonlySet<string>): Naming {
  const record = parseTensorRecord(json)
  assertStored(record, stored)
  const unlisted = [...stored.difference(new Set(record.names))]
  if (unlisted.length > 0)
    throw invalidRecordError(`the file stores tensors that are not in names (${listExamples(unlisted)})`)
  return { ...record, ordered: true, warnings: [] }
}

function readForeignMetadata(metadata: Decoded['metadata'], stored: ReadonlySet<string>): Naming {
  const tied = findAliases(metadata, stored)
  const all = [...stored, ...tied.keys()]
  assertNames(all)
  const names = readNameList(metadata['names'], new Set(all))
  const warnings =
    tied.size === 0
      ? []
      : [
          `the file's metadata maps ${listExamples([...tied.keys()])} to stored tensors, as ` +
            'safetensors.torch.save_model does for tied weights, so they are treated as tied',
        ]
  return { ...guessOrder(all), ...(names && { names, ordered: true }), tied, warnings }
}

/** Keys that other writers use for something else. */
const RESERVED_KEYS: ReadonlySet<string> = new Set(['format', 'names'])

/** A number is never taken for a name, or `epoch: "3"` would be an alias of the tensor 3. */
function findAliases(metadata: Decoded['metadata'], stored: ReadonlySet<string>): Map<string, string> {
  return new Map(
    Object.entries(metadata).filter(
      ([alias, to]) => stored.has(to) && !/^\d+$/.test(to) && !stored.has(alias) && !RESERVED_KEYS.has(alias),
    ),
  )
}

/** Returns undefined if the entry names no tensor at all. Other tools keep class names under this key. */
function readNameList(json: string | undefined, all: ReadonlySet<string>): string[] | undefined {
  const names = z.array(z.string()).safeParse(tryParseJson(json ?? '')).data
  if (!names?.some((name) => all.has(name))) return undefined
  const listed = new Set(names)
  const problems = [
    ['repeats', findDuplicates(names)],
    ['lacks', [...all.difference(listed)]],
    ['has the unknown names', [...listed.difference(all)]],
  ] as const
  const problem = problems.find(([, found]) => found.length > 0)
  if (!problem) return names
  throw new ModelError(
    `the metadata "names" must list each tensor once, but ${problem[0]} ${listExamples(problem[1])}; ` +
      'write the file with tributary_fl.save or tributary_fl.torch.save',
  )
}
