// Reads .npy and .npz files. Each element of a row becomes a column. Rejects pickles, which could run code.
import { type FileHandle, open as openFile } from 'node:fs/promises'

import type { Entry, ZipFile } from 'yauzl'

import { locateNames } from '../../table/arrays.ts'
import { listNamedColumns, renameColumns } from '../../table/match-columns.ts'
import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { UnreadableError } from '../../table/errors.ts'
import { withReport } from '../../table/report.ts'
import { type ByteSource, fromFile, fromStream } from '../common/byte-source.ts'
import { type NpyHeader, nameColumns } from './header.ts'
import { NpyReader, throwCorrupt } from './array-reader.ts'
import { TypedColumns } from '../common/typed-columns.ts'
import { MAX_COLUMNS, checkNameCharacters } from '../common/typed-layout.ts'

const SUFFIX = '.npy'
/** Leaves room for arrays that are skipped, such as x_test. */
const MAX_ARCHIVE_COLUMNS = 4 * MAX_COLUMNS
/** maximumBytes limits the float32 table; the source may store the same numbers as float64, at twice the size. */
const MAX_SIZE_RATIO = 2

interface NamedArray {
  readonly header: NpyHeader
  readonly names: readonly string[]
  readonly open: () => Promise<NpyReader>
  readonly isCompressed: boolean
}

export async function readNpy(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  await using file = await openFile(path)
  const { size } = await file.stat()
  const open = () => Promise.resolve(new NpyReader(fromFile(file, 0, size)))
  await using reader = await open()
  const header = await reader.readHeader()
  const array = { header, names: nameColumns('', header), open, isCompressed: false }
  const rows = await readArrays([array], settings, limits)
  const unread = reader.bytesAfter(header)
  const note = `${unread} bytes follow its array and are not read; if numpy.save wrote to it several times, save one concatenated array`
  return withReport(rows, { notes: unread > 0 ? [note] : [], detected: [{ format: 'npy' }] })
}

interface Npz {
  readonly archive: ZipFile
  readonly entries: readonly Entry[]
  readonly file: FileHandle
}

export async function readNpz(npz: Npz, settings: TableSettings, limits: Limits): Promise<Rows> {
  const all = await listArrays(npz)
  const arrays = selectArrays(all, settings)
  const rows = await readArrays(arrays, settings, limits)
  const notes = [
    ...noteSkipped(all.length - arrays.length, 'its arrays, whose row count differs from the named columns'),
    ...noteSkipped(npz.entries.length - all.length, 'its entries, which are not arrays'),
  ]
  const compression = arrays.some(({ isCompressed }) => isCompressed) && { compression: 'deflate' }
  return withReport(rows, { notes, detected: [{ format: 'npz', ...compression }] })
}

function noteSkipped(count: number, what: string): string[] {
  return count === 0 ? [] : [`skipped ${count} of ${what}`]
}

async function listArrays({ archive, entries, file }: Npz): Promise<NamedArray[]> {
  const arrays: NamedArray[] = []
  let columns = 0
  let characters = 0
  for (const entry of entries) {
    if (!entry.fileName.endsWith(SUFFIX)) continue
    const open = async () => new NpyReader(await openEntry(archive, file, entry).catch(throwCorrupt))
    const header = await readHeader(open)
    columns += header.columns
    if (columns > MAX_ARCHIVE_COLUMNS)
      throw new UnreadableError(`its arrays have more than ${MAX_ARCHIVE_COLUMNS} columns in total`)
    characters += header.columns * entry.fileName.length
    checkNameCharacters(characters)
    const names = nameColumns(entry.fileName.slice(0, -SUFFIX.length), header)
    arrays.push({ names, header, open, isCompressed: entry.compressionMethod !== 0 })
  }
  return arrays
}

/** Reads uncompressed entries (numpy.savez) straight from the file, which avoids two copies. */
async function openEntry(archive: ZipFile, file: FileHandle, entry: Entry): Promise<ByteSource> {
  if (entry.compressionMethod !== 0 || entry.isEncrypted())
    return fromStream(await archive.openReadStreamPromise(entry), entry.uncompressedSize)
  const { fileDataStart } = await archive.readLocalFileHeaderPromise(entry, { minimal: true })
  return fromFile(file, fileDataStart, entry.compressedSize)
}

async function readHeader(open: NamedArray['open']): Promise<NpyHeader> {
  await using reader = await open()
  return await reader.readHeader()
}

/** Selects the arrays whose row count equals that of the named columns. This excludes arrays of test data. */
function selectArrays(arrays: readonly NamedArray[], settings: TableSettings): readonly NamedArray[] {
  if (new Set(arrays.map(({ header }) => header.rows)).size === 1) return arrays
  const { positions, missing } = locateNames(
    listNamedColumns(settings),
    renameColumns(nameAllColumns(arrays), settings.rename),
    settings.rename,
  )
  const named = new Set(positions)
  const lengths = new Set(
    locateArrays(arrays, (column) => named.has(column)).map(({ header }) => header.rows),
  )
  if (lengths.size > 1)
    throw new UnreadableError('the columns named in the manifests have different numbers of rows')
  if (lengths.size === 0 && missing.length === 0)
    throw new UnreadableError(
      "its arrays have different numbers of rows; name the columns in the EdgeModel's inputs",
    )
  return lengths.size === 0 ? arrays : arrays.filter(({ header }) => lengths.has(header.rows))
}

function nameAllColumns(arrays: readonly NamedArray[]): string[] {
  // concat is many times faster than flatMap.
  return ([] as string[]).concat(...arrays.map(({ names }) => names))
}

/** Returns the arrays that contain a selected column, each with its column offset. */
function locateArrays(
  arrays: readonly NamedArray[],
  isSelected: (column: number) => boolean,
): (NamedArray & { readonly before: number })[] {
  let end = 0
  return arrays.flatMap((array) => {
    const before = end
    end += array.header.columns
    for (let column = before; column < end; column++) if (isSelected(column)) return [{ ...array, before }]
    return []
  })
}

async function readArrays(
  arrays: readonly NamedArray[],
  settings: TableSettings,
  limits: Limits,
): Promise<Rows> {
  const table = new TypedColumns(nameAllColumns(arrays), arrays[0]?.header.rows ?? 0, { settings, limits })
  const usedArrays = locateArrays(arrays, (column) => table.uses(column))
  checkUnpackedSize(usedArrays, limits.maximumBytes * MAX_SIZE_RATIO)
  const early = [0, 1].map(
    (last) =>
      new Set(locateArrays(arrays, (column) => table.getFillRank(column) <= last).map(({ open }) => open)),
  )
  const rank = ({ open }: NamedArray): number => early.filter((opens) => !opens.has(open)).length
  for (const { open, before } of usedArrays.toSorted((one, other) => rank(one) - rank(other))) {
    await using reader = await open()
    for await (const block of reader.read())
      table.fillBlock({ ...block, firstColumn: before + block.firstColumn })
  }
  return table.end()
}

function checkUnpackedSize(arrays: readonly NamedArray[], maximum: number): void {
  const bytes = arrays
    .filter(({ isCompressed }) => isCompressed)
    .reduce((sum, { header }) => sum + header.rows * header.rowBytes, 0)
  if (bytes > maximum)
    throw new UnreadableError(
      `its arrays decompress to ${bytes} bytes, more than ${maximum}; save fewer rows or columns`,
    )
}
