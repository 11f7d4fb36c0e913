/*
 * What an EdgeModel says of its data, in the metadata of the ONNX file, so that it travels with the model. Runtimes
 * ignore it. Models without a description have none.
 */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import { BinaryReader } from '@bufbuild/protobuf/wire'
import { ModelProtoSchema, StringStringEntryProtoSchema } from 'onnx-buf'
import { z } from 'zod'

import { ModelError } from '../errors.ts'

/** Published files keep this form for ever. What it does not have is left out. */
export const DataDescription = z.object({
  /** In the order of the input, or of each of its rows. */
  columns: z
    .array(
      z.object({
        name: z.string(),
        /** Whether the model fills in what is missing: a NaN stands for that. */
        optional: z.boolean().optional(),
        /** Texts of the column. The input takes their indices. */
        categories: z.array(z.string()).optional(),
      }),
    )
    .optional(),
  /** Where a sample has several rows of them. */
  window: z.object({ rows: z.int().min(1), order: z.enum(['RowsFirst', 'ColumnsFirst']) }).optional(),
  /** Class 0 first. */
  classes: z.array(z.string()).optional(),
  /** Above it a model with one output means class 1. */
  threshold: z.number().optional(),
})
export type DataDescription = z.infer<typeof DataDescription>
export type DescribedColumn = NonNullable<DataDescription['columns']>[number]

const KEY = 'tributary.data'
/** Writers omit `formatVersion` while it is 1, so that no digest changes. */
const FORMAT_VERSION = 1
const Marked = z.object({ formatVersion: z.number() })
const METADATA = ModelProtoSchema.field.metadataProps.number

/** The same file with another description. */
export function withDescription(model: Uint8Array, description: DataDescription): Uint8Array {
  const { metadata, others } = partsOf(model)
  const value = JSON.stringify(DataDescription.parse(description))
  const entry = create(StringStringEntryProtoSchema, { key: KEY, value })
  const metadataProps = [...entriesIn(metadata).filter(({ key }) => key !== KEY), entry]
  return Buffer.concat([...others, toBinary(ModelProtoSchema, create(ModelProtoSchema, { metadataProps }))])
}

/** Undefined where the file has none that is understood. Throws a ModelError if a newer release wrote it. */
export function descriptionIn(model: Uint8Array): DataDescription | undefined {
  const entry = entriesIn(partsOf(model).metadata).find(({ key }) => key === KEY)
  const stored = entry && parseJson(entry.value)
  const version = Marked.safeParse(stored).data?.formatVersion ?? FORMAT_VERSION
  if (version > FORMAT_VERSION) {
    throw new ModelError(
      `the model's metadata ${KEY}: format version ${version} was written by a newer release of Tributary; ` +
        `this one reads version ${FORMAT_VERSION}. Upgrade it`,
    )
  }
  return DataDescription.safeParse(stored).data
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

const entriesIn = (metadata: readonly Uint8Array[]) =>
  fromBinary(ModelProtoSchema, Buffer.concat(metadata)).metadataProps

/** The fields of the file's outermost message. Nothing is decoded: weights may be large. */
function partsOf(model: Uint8Array): { metadata: Uint8Array[]; others: Uint8Array[] } {
  const parts = { metadata: [] as Uint8Array[], others: [] as Uint8Array[] }
  const reader = new BinaryReader(model)
  while (reader.pos < reader.len) {
    const start = reader.pos
    const [field, type] = reader.tag()
    reader.skip(type, field)
    parts[field === METADATA ? 'metadata' : 'others'].push(model.subarray(start, reader.pos))
  }
  return parts
}
