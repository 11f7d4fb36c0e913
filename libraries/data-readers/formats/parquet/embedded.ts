// Finds the images or recordings inside a Parquet file, and reads them one page at a time. Hugging Face stores each as a
// record with the field `bytes`, and names the classes in the footer.
import { type FileHandle, open } from 'node:fs/promises'

import { type ColumnMetaData, type FileMetaData, parquetSchema, type SchemaTree } from 'hyparquet'
import { parquetHeader } from 'hyparquet/src/column.js'
import * as z from 'zod'

import { memoryLimit } from '#util/process/memory.ts'
import { sumBy } from '#util/sum.ts'
import { UnreadableError } from '../../table/errors.ts'
import { readBytes, withSafeErrors } from '../common/columnar.ts'
import { readPages } from './pages.ts'
import { findValue } from './schema.ts'
import { COMPRESSORS, ParquetSource, PARSERS } from './source.ts'

type Range = readonly [start: number, end: number]

export interface Page {
  readonly rows: number
  /** Returns the bytes of each row, or undefined for a null. */
  readonly read: () => Promise<ArrayLike<unknown>>
}

export interface Shard {
  /** The columns that may hold media. */
  readonly columns: readonly string[]
  /** The names of the classes, for the columns that store their indices. */
  readonly classes: ReadonlyMap<string, readonly string[]>
  listPages(column: string): Promise<{ pages: Page[]; nulls: number }>
}

/** A header may have the page's smallest and largest value. */
const HEADER_BYTES = { short: 2 ** 14, long: 2 ** 24 }
const MAX_PAGE_BYTES = 2 ** 30
/** A page is in memory as it is stored and unpacked, beside the previous one. */
const PAGE_COPIES = 4

const Features = z.object({
  info: z.object({
    features: z.record(
      z.string(),
      z
        .object({ names: z.array(z.string()) })
        .optional()
        .catch(undefined),
    ),
  }),
})

/** Reads only the footer. */
export async function openShard(path: string): Promise<Shard> {
  await using file = await open(path)
  const { metadata } = await ParquetSource.open(file, Infinity)
  const root = parquetSchema(metadata)
  const paths = new Map(
    root.children.flatMap((column) => {
      const inner = column.children.filter(({ element }) => element.name === 'bytes')
      return isBinary(inner[0] ?? column) ? [[column.element.name, [root, column, ...inner]] as const] : []
    }),
  )
  return {
    columns: [...paths.keys()],
    classes: readClasses(metadata),
    listPages: (column) =>
      withSafeErrors('Parquet', () => listPages(path, metadata, [...(paths.get(column) ?? [])])),
  }
}

function isBinary({ element: { type, converted_type, logical_type } }: SchemaTree): boolean {
  return type === 'BYTE_ARRAY' && !converted_type && !logical_type
}

function readClasses(metadata: FileMetaData): Shard['classes'] {
  try {
    const { features } = Features.parse(JSON.parse(findValue(metadata, 'huggingface') ?? '')).info
    return new Map(
      Object.entries(features).flatMap(([name, feature]) => (feature ? [[name, feature.names]] : [])),
    )
  } catch {
    return new Map()
  }
}

async function listPages(path: string, metadata: FileMetaData, schemaPath: SchemaTree[]) {
  await using file = await open(path)
  const { element, path: pathInSchema } = schemaPath.at(-1) as SchemaTree
  const form = { element, pathInSchema, schemaPath, parsers: PARSERS, compressors: COMPRESSORS, utf8: false }
  const found = { pages: [] as Page[], nulls: 0 }
  for (const { columns, num_rows } of metadata.row_groups) {
    const chunk = columns.find(({ meta_data }) => meta_data?.path_in_schema.join() === pathInSchema.join())
      ?.meta_data as ColumnMetaData
    const decoder = { ...form, type: chunk.type, codec: chunk.codec }
    found.nulls += Number(chunk.statistics?.null_count ?? 0)
    for await (const { rows, ranges } of locatePages(file, chunk, Number(num_rows)))
      found.pages.push({
        rows,
        read: async () => readPages(await readRanges(path, ranges), decoder, rows).next().value ?? [],
      })
  }
  return found
}

/** Reads only the headers. A page that refers to the dictionary has that page's range first. */
async function* locatePages(file: FileHandle, chunk: ColumnMetaData, count: number) {
  let at = Number(chunk.dictionary_page_offset ?? 0n) || Number(chunk.data_page_offset)
  const end = at + Number(chunk.total_compressed_size)
  let dictionary: Range[] = []
  for (let left = count; left > 0;) {
    const { range, rows, usesDictionary } = await readHeader(file, [at, end])
    at = range[1]
    if (rows === undefined) dictionary = [range]
    else if (rows < 0 || rows > left) throw new Error('a page has more values than its row group has rows')
    else yield { rows, ranges: usesDictionary ? [...dictionary, range] : [range] }
    left -= rows ?? 0
  }
}

async function readHeader(file: FileHandle, [start, end]: Range) {
  const parse = async (bytes: number) => {
    const reader = {
      view: new DataView(await readBytes(file, start, Math.min(end, start + bytes))),
      offset: 0,
    }
    return { ...parquetHeader(reader), length: reader.offset }
  }
  const header = await parse(HEADER_BYTES.short).catch(() => parse(HEADER_BYTES.long))
  const { compressed_page_size: stored, uncompressed_page_size: unpacked } = header
  const limit = Math.floor(Math.min(MAX_PAGE_BYTES, memoryLimit() / PAGE_COPIES))
  if (!(stored >= 0 && unpacked >= 0)) throw new Error('a page has no size')
  if (Math.max(stored, unpacked) > limit)
    throw new UnreadableError(
      `it has a page of more than ${limit} bytes; write it with a smaller row_group_size, or raise the pod's memory limit`,
    )
  const { num_values: rows, encoding } = header.data_page_header ?? header.data_page_header_v2 ?? {}
  return {
    range: [start, start + header.length + stored] as const,
    rows,
    usesDictionary: encoding?.endsWith('_DICTIONARY'),
  }
}

async function readRanges(path: string, ranges: readonly Range[]): Promise<ArrayBuffer> {
  await using file = await open(path)
  const bytes = new Uint8Array(sumBy(ranges, ([start, end]) => end - start))
  let filled = 0
  for (const [start, end] of ranges) filled += (await file.read(bytes, filled, end - start, start)).bytesRead
  if (filled < bytes.length) throw new UnreadableError('it was truncated while being read')
  return bytes.buffer
}
