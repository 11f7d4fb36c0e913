// Interprets the column types of a Parquet file. Parquet has no duration type, and INT96 times have no time zone.
// Writers record this information in the footer, as an Arrow schema or as pandas metadata.
import { type FileMetaData, type SchemaElement, type SchemaTree, parquetSchema } from 'hyparquet'
import * as z from 'zod'

import { NANOSECONDS, type TimeType } from '../../time/convert-ticks.ts'
import type { SchemaField } from '../common/columnar.ts'

type TimeTypeAt = (path: readonly string[]) => TimeType | undefined

const UNITS = { MILLIS: NANOSECONDS.Milliseconds, MICROS: NANOSECONDS.Microseconds, NANOS: 1n }
const CONVERTED_TYPES: Partial<Record<string, TimeType>> = {
  DATE: { kind: 'local', nanoseconds: NANOSECONDS.Days },
  TIMESTAMP_MILLIS: { kind: 'instant', nanoseconds: UNITS.MILLIS },
  TIMESTAMP_MICROS: { kind: 'instant', nanoseconds: UNITS.MICROS },
  TIME_MILLIS: { kind: 'elapsed', nanoseconds: UNITS.MILLIS },
  TIME_MICROS: { kind: 'elapsed', nanoseconds: UNITS.MICROS },
}

const Pandas = z.object({
  index_columns: z.array(z.unknown()).default([]),
  columns: z.array(z.object({ field_name: z.unknown(), pandas_type: z.unknown() })).default([]),
})

export class ParquetSchema {
  readonly fields: readonly SchemaField[]
  /** fastparquet stores an unnamed index as the column `index`. */
  readonly hasRowIndex: boolean
  /** Becomes true when the reader looks up an INT96 column that has no time zone metadata. */
  guessesZone = false
  readonly #tree: SchemaTree
  readonly #children = new Map<SchemaTree, ReadonlyMap<string, SchemaTree>>()
  readonly #arrowTypeAt: TimeTypeAt
  readonly #pandasTypes: ReadonlyMap<unknown, unknown>

  private constructor(metadata: FileMetaData, arrowTypeAt: TimeTypeAt) {
    this.#tree = parquetSchema(metadata)
    this.#arrowTypeAt = arrowTypeAt
    this.fields = listFields(this.#tree)
    const { columns, index_columns } = parsePandas(metadata)
    this.#pandasTypes = new Map(columns.map((column) => [column.field_name, column.pandas_type]))
    this.hasRowIndex =
      index_columns.includes('index') && (metadata.created_by ?? '').startsWith('fastparquet')
  }

  static async of(metadata: FileMetaData): Promise<ParquetSchema> {
    const encoded = findValue(metadata, 'ARROW:schema')
    if (encoded === undefined) return new ParquetSchema(metadata, () => undefined)
    const { ArrowSchema } = await import('../arrow/schema.ts')
    try {
      const schema = new ArrowSchema(Buffer.from(encoded, 'base64'))
      return new ParquetSchema(metadata, (path) => schema.timeTypeAt(path))
    } catch {
      // The Arrow schema is optional, and a newer Arrow version may use unsupported types.
      return new ParquetSchema(metadata, () => undefined)
    }
  }

  timeTypeAt(path: readonly string[]): TimeType | undefined {
    const element = this.#elementAt(path)
    if (!element) return undefined
    const arrow = this.#arrowTypeAt(path)
    if (element.type === 'INT96') return { kind: arrow?.kind ?? this.#int96Kind(path), nanoseconds: 1n }
    return toTimeType(element) ?? (arrow?.kind === 'elapsed' ? arrow : undefined)
  }

  #int96Kind(path: readonly string[]): TimeType['kind'] {
    const type = this.#pandasTypes.get(path.join('.'))
    this.guessesZone ||= type === undefined
    return type === 'datetime' ? 'local' : 'instant'
  }

  /** The path uses names for record fields and indices for list items. */
  #elementAt(path: readonly string[]): SchemaElement | undefined {
    let node: SchemaTree | undefined = this.#tree
    for (const key of path) {
      if (!node) return undefined
      node = isList(node) && /^\d+$/.test(key) ? getListItem(node) : this.#getChildren(node).get(key)
    }
    return node?.element
  }

  #getChildren(node: SchemaTree): ReadonlyMap<string, SchemaTree> {
    return this.#children.getOrInsertComputed(
      node,
      () => new Map(node.children.map((one) => [one.element.name, one])),
    )
  }
}

/** Flattens records into one column per field. */
function listFields(tree: SchemaTree): SchemaField[] {
  return tree.children.flatMap((child) =>
    child.children.length > 0 && !isList(child)
      ? listFields(child)
      : [{ path: child.path, isList: isList(child) }],
  )
}

function isList({ element, children }: SchemaTree): boolean {
  return children.length > 0 && (element.converted_type === 'LIST' || element.repetition_type === 'REPEATED')
}

/** Lists have three levels, or fewer in old files. */
function getListItem(list: SchemaTree): SchemaTree | undefined {
  if (list.element.converted_type !== 'LIST') return list
  const [repeated] = list.children
  return repeated?.children.length === 1 ? repeated.children[0] : repeated
}

function toTimeType({ logical_type: type, converted_type }: SchemaElement): TimeType | undefined {
  if (type?.type === 'TIME') return { kind: 'elapsed', nanoseconds: UNITS[type.unit] }
  if (type?.type !== 'TIMESTAMP') return CONVERTED_TYPES[converted_type ?? type?.type ?? '']
  return { kind: type.isAdjustedToUTC ? 'instant' : 'local', nanoseconds: UNITS[type.unit] }
}

function parsePandas(metadata: FileMetaData): z.output<typeof Pandas> {
  try {
    return Pandas.parse(JSON.parse(findValue(metadata, 'pandas') ?? '{}'))
  } catch {
    return Pandas.parse({})
  }
}

export function findValue({ key_value_metadata = [] }: FileMetaData, key: string): string | undefined {
  return key_value_metadata.find((entry) => entry.key === key)?.value
}
