// Reads the columns of a Parquet file in parts. Library errors may quote file contents; never pass them on.
import type { FileHandle } from 'node:fs/promises'
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib'

import {
  type AsyncBuffer,
  type ColumnData,
  type ColumnMetaData,
  type Compressors,
  type FileMetaData,
  type SchemaElement,
  type SchemaTree,
  parquetMetadataAsync,
  parquetRead,
  parquetSchema,
} from 'hyparquet'
import { DEFAULT_PARSERS } from 'hyparquet/src/convert.js'

import { UnreadableError } from '../../table/errors.ts'
import { type Cells, MAX_NESTING, type ReadBatch, withSafeErrors, readBytes } from '../common/columnar.ts'
import { decompressLz4Block, decompressLz4Hadoop } from '../common/lz4.ts'
import { readPages } from './pages.ts'

/** Caps the output at the page's declared size. Node.js requires a limit of at least 1. */
const limitOutput = (bytes: number) => ({ maxOutputLength: Math.max(1, bytes) })
export const COMPRESSORS: Compressors = {
  GZIP: (bytes, length) => gunzipSync(bytes, limitOutput(length)),
  ZSTD: (bytes, length) => zstdDecompressSync(bytes, limitOutput(length)),
  BROTLI: (bytes, length) => brotliDecompressSync(bytes, limitOutput(length)),
  LZ4: decompressLz4Hadoop,
  LZ4_RAW: decompressLz4Block,
}
const COMPRESSIONS = new Set(['UNCOMPRESSED', 'SNAPPY', ...Object.keys(COMPRESSORS)])

/** Keeps times as raw ticks, because a Date would truncate them to milliseconds. */
const identity = (count: unknown): unknown => count
export const PARSERS = {
  ...DEFAULT_PARSERS,
  timestampFromMilliseconds: identity,
  timestampFromMicroseconds: identity,
  timestampFromNanoseconds: identity,
  dateFromDays: identity,
}

interface RowGroup {
  readonly first: number
  readonly rows: number
  /** Keyed by top-level column. */
  readonly chunks: ReadonlyMap<string, readonly ColumnMetaData[]>
}

export class ParquetSource {
  readonly metadata: FileMetaData
  readonly rows: number = 0
  readonly #file: AsyncBuffer
  readonly #maximumBytes: number
  readonly #root: SchemaTree
  readonly #columns: ReadonlyMap<string, SchemaTree>
  readonly #groups: RowGroup[] = []

  private constructor(file: AsyncBuffer, metadata: FileMetaData, maximumBytes: number) {
    this.#file = file
    this.metadata = metadata
    this.#maximumBytes = maximumBytes
    checkNesting(metadata.schema)
    this.#root = parquetSchema(metadata)
    this.#columns = new Map(this.#root.children.toReversed().map((child) => [child.element.name, child]))
    for (const { columns, num_rows } of metadata.row_groups.filter((group) => group.num_rows > 0)) {
      const chunks = columns.map(({ meta_data, file_path }) => {
        if (meta_data && !file_path) return meta_data
        throw new UnreadableError('its columns are encrypted or stored in other files; write one plain file')
      })
      const byColumn = Map.groupBy(chunks, (chunk) => chunk.path_in_schema[0] ?? '')
      this.#groups.push({ first: this.rows, rows: Number(num_rows), chunks: byColumn })
      this.rows += Number(num_rows)
    }
  }

  /** Reads only the footer. */
  static async open(handle: FileHandle, maximumBytes: number): Promise<ParquetSource> {
    const { size: byteLength } = await handle.stat()
    const slice = async (start: number, end = byteLength) => {
      if (start < 0 || end > byteLength) throw new Error('read is out of bounds')
      return await readBytes(handle, start, end)
    }
    const file = { byteLength, slice }
    return await withSafeErrors(
      'Parquet',
      async () => new ParquetSource(file, await parquetMetadataAsync(file), maximumBytes),
    )
  }

  /** The codec of the first column. */
  get compression(): string | undefined {
    const codec = this.metadata.row_groups[0]?.columns[0]?.meta_data?.codec
    return codec === 'UNCOMPRESSED' ? undefined : codec?.toLowerCase()
  }

  /** Returns one batch per row group. */
  batches(columns: ReadonlySet<string>): ReadBatch[] {
    this.#check(this.#groups.flatMap(({ chunks }) => [...columns].flatMap((name) => chunks.get(name) ?? [])))
    return this.#groups.map((group) => (column) => this.#read(column, group))
  }

  async firstCell(column: string): Promise<unknown> {
    const [group] = this.#groups
    if (!group) return undefined
    this.#check(group.chunks.get(column) ?? [])
    const [first] = await withSafeErrors('Parquet', async () => await this.#readNested(column, group, 1))
    return first?.[0]
  }

  #check(chunks: readonly ColumnMetaData[]): void {
    const other = chunks.find(({ codec }) => !COMPRESSIONS.has(codec))
    if (other)
      throw new UnreadableError(`it is compressed with ${other.codec}; write it with snappy, gzip or zstd`)
    const bytes = chunks.reduce((sum, chunk) => sum + Number(chunk.total_uncompressed_size), 0)
    if (bytes > this.#maximumBytes)
      throw new UnreadableError(`its columns have more than ${this.#maximumBytes} bytes`)
  }

  async *#read(column: string, group: RowGroup): AsyncGenerator<Cells> {
    const parts = await withSafeErrors('Parquet', async () => await this.#open(column, group))
    let first = group.first
    while (first < group.first + group.rows) {
      const cells = await withSafeErrors('Parquet', () => {
        const part = parts.next()
        if (part.done === true || first + part.value.length > group.first + group.rows)
          throw new Error('column length differs from the row group length')
        return part.value
      })
      yield { first, cells }
      first += cells.length
    }
  }

  /** Reads a flat column page by page, and a nested column all at once. */
  async #open(column: string, group: RowGroup): Promise<Iterator<ArrayLike<unknown>>> {
    const tree = this.#columns.get(column)
    const [chunk] = group.chunks.get(column) ?? []
    if (!tree || !chunk) throw new Error('a row group lacks a column')
    if (tree.children.length > 0) return (await this.#readNested(column, group, group.rows)).values()
    const start = Number(chunk.dictionary_page_offset ?? 0n) || Number(chunk.data_page_offset)
    const bytes = await this.#file.slice(start, start + Number(chunk.total_compressed_size))
    const form = { pathInSchema: [column], schemaPath: [this.#root, tree], element: tree.element }
    return readPages(bytes, { ...chunk, ...form, parsers: PARSERS, compressors: COMPRESSORS }, group.rows)
  }

  /** Reads a nested column. Passes only this column's metadata, so the library does not scan the whole footer. */
  async #readNested(
    column: string,
    { chunks, rows }: RowGroup,
    rowEnd: number,
  ): Promise<ArrayLike<unknown>[]> {
    const columns = (chunks.get(column) ?? []).map((meta_data) => ({ meta_data, file_offset: 0n }))
    const metadata = {
      ...this.metadata,
      schema: [
        { ...this.#root.element, num_children: 1 },
        ...flatten(this.#columns.get(column) as SchemaTree),
      ],
      num_rows: BigInt(rows),
      row_groups: [{ columns, num_rows: BigInt(rows), total_byte_size: 0n }],
    }
    const parts: ArrayLike<unknown>[] = []
    // onChunk only collects the data, because an exception inside it would crash the process.
    const onChunk = ({ columnData }: ColumnData): unknown => parts.push(columnData)
    await parquetRead({
      file: this.#file,
      metadata,
      compressors: COMPRESSORS,
      parsers: PARSERS,
      rowEnd,
      onChunk,
    })
    return parts
  }
}

function flatten({ element, children }: SchemaTree): SchemaElement[] {
  return [element, ...children.flatMap(flatten)]
}

/** Must run before any recursion into the schema, which is stored depth first. */
function checkNesting(schema: readonly SchemaElement[]): void {
  const childrenLeft: number[] = []
  for (const { num_children = 0 } of schema) {
    while (childrenLeft.at(-1) === 0) childrenLeft.pop()
    childrenLeft.push((childrenLeft.pop() ?? 1) - 1, num_children)
    if (childrenLeft.length > MAX_NESTING)
      throw new UnreadableError(`its columns are nested more than ${MAX_NESTING} levels deep`)
  }
}
