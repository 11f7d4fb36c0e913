// The columns and time types of an Arrow schema.
import { type DataType, Endianness, type Field, Type, tableFromIPC } from '@uwdata/flechette'

import { UnreadableError } from '../../table/errors.ts'
import { parseSchemaHeader } from './messages.ts'
import { NANOSECONDS, type TimeType } from '../../time/convert-ticks.ts'
import { MAX_NESTING, type SchemaField } from '../common/columnar.ts'
import type { FlatTable } from './flatbuffer.ts'
import { checkColumnCount } from '../common/typed-layout.ts'

const LISTS = new Set<number>([
  Type.List,
  Type.LargeList,
  Type.FixedSizeList,
  Type.ListView,
  Type.LargeListView,
])
/** Indexed by Arrow's TimeUnit. */
const UNITS = [NANOSECONDS.Seconds, NANOSECONDS.Milliseconds, NANOSECONDS.Microseconds, 1n] as const
/** Field numbers in Schema.fbs. */
const SCHEMA = { children: 1, metadata: 2 }
const FIELD = { children: 5, metadata: 6 }

export class ArrowSchema {
  readonly fields: readonly SchemaField[]
  readonly columns: readonly Field[]
  readonly #byName = new Map<readonly Field[], ReadonlyMap<string, DataType>>()

  /** @param message the schema message that starts a stream */
  constructor(message: Uint8Array) {
    checkSize(parseSchemaHeader(message))
    const { schema } = tableFromIPC([message])
    if (schema.endianness === Endianness.Big)
      throw new UnreadableError('it is big-endian; write it little-endian')
    this.columns = schema.fields
    this.fields = listFields(schema.fields, [])
  }

  /** The path uses names for record fields and indices for list items. */
  timeTypeAt([column = '', ...path]: readonly string[]): TimeType | undefined {
    let type = this.#find(this.columns, column)
    for (const key of path) {
      if (!type || !('children' in type)) return undefined
      const children = type.children as readonly Field[]
      type = LISTS.has(type.typeId)
        ? children[0] && getValueType(children[0].type)
        : this.#find(children, key)
    }
    return type && toTimeType(type)
  }

  #find(fields: readonly Field[], name: string): DataType | undefined {
    const types = this.#byName.getOrInsertComputed(
      fields,
      () => new Map(fields.map((one) => [one.name, getValueType(one.type)])),
    )
    return types.get(name)
  }
}

/** Unwraps dictionary and run-end encoding. */
export function getValueType(type: DataType): DataType {
  if (type.typeId === Type.Dictionary) return getValueType(type.dictionary)
  return type.typeId === Type.RunEndEncoded ? getValueType(type.children[1].type) : type
}

function listFields(fields: readonly Field[], parent: readonly string[]): SchemaField[] {
  return fields.flatMap((field) => {
    const type = getValueType(field.type)
    const path = [...parent, field.name]
    return type.typeId === Type.Struct
      ? listFields(type.children, path)
      : [{ path, isList: LISTS.has(type.typeId) }]
  })
}

function toTimeType(type: DataType): TimeType | undefined {
  if (type.typeId === Type.Timestamp)
    return { kind: type.timezone ? 'instant' : 'local', nanoseconds: UNITS[type.unit] }
  if (type.typeId === Type.Time || type.typeId === Type.Duration)
    return { kind: 'elapsed', nanoseconds: UNITS[type.unit] }
  // The library returns every date in milliseconds.
  return type.typeId === Type.Date ? { kind: 'local', nanoseconds: NANOSECONDS.Milliseconds } : undefined
}

/** Must run before decoding, because the library recurses without limit and trusts every count. */
function checkSize(schema: FlatTable): void {
  let fields = 0
  const visit = (table: FlatTable, { children, metadata }: typeof FIELD, depth: number): void => {
    if (depth > MAX_NESTING)
      throw new UnreadableError(`its columns are nested more than ${MAX_NESTING} levels deep`)
    table.count(metadata, 4)
    fields += table.count(children, 4)
    checkColumnCount(fields)
    for (const child of table.tables(children)) visit(child, FIELD, depth + 1)
  }
  visit(schema, SCHEMA, 0)
}
