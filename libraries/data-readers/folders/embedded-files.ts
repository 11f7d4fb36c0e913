// Presents the images or recordings inside Parquet files as a list of files. Only one page is in memory at a time.
import { stat } from 'node:fs/promises'
import { basename } from 'node:path'

import { listFiles } from '../files/list-files.ts'
import { openShard, type Page, type Shard } from '../formats/parquet/embedded.ts'
import { MAX_MEDIA_BYTES } from '../media/preprocessor.ts'
import { quote } from '../table/diagnosis.ts'
import { MismatchError, UnreadableError } from '../table/errors.ts'
import type { ReadFailure } from './encoded-files.ts'
import { isAbsent } from './file-list.ts'
import { hashText } from './hash.ts'
import { type Files, rethrowFor } from './labels/labeled-files.ts'
import { noteCount, type SkipLog } from './skip-log.ts'
import { MAX_FILES } from './walk.ts'

interface Part extends Page {
  readonly shard: {
    readonly path: string
    readonly name: string
    readonly stamp: number
    readonly first: number
  }
  /** The index of its first file. */
  readonly first: number
}

const BY_PATH =
  'if the rows have only paths, set labels.type to Table, with this file and a fileColumn such as image.path'

/** @param glob one file, or a directory with a pattern */
export async function listEmbedded(
  glob: string,
  column: string | undefined,
  log: SkipLog,
  onlyFiles?: string,
): Promise<Files> {
  const shards = (await listFiles(glob, onlyFiles))?.files ?? [
    { path: glob, name: basename(glob), title: 'the file' },
  ]
  /** Each file's page. */
  const parts: Part[] = []
  let empty = 0
  for (const { path, name, title } of shards) {
    const shard = { path, name, stamp: await readStamp(path), first: parts.length }
    const { pages, nulls } = await openShard(path)
      .then((opened) => opened.listPages(chooseColumn(opened, column)))
      .catch(rethrowFor(title))
    empty += nulls
    for (const page of pages) {
      const part = { ...page, shard, first: parts.length }
      if (parts.length + page.rows > MAX_FILES)
        throw new UnreadableError(`it has more than ${MAX_FILES} rows`)
      for (let row = 0; row < page.rows; row++) parts.push(part)
    }
  }
  log.notes.push(...noteCount(empty, 'rows without bytes', BY_PATH))
  const readPage = createPageReader()
  const locate = (index: number): Part => parts[index] as Part
  return {
    count: parts.length,
    getName: (index) => `${locate(index).shard.name}#row=${index - locate(index).shard.first + 1}`,
    getStamp: (index) => locate(index).shard.stamp,
    async read(index) {
      const cells = await readPage(locate(index))
      if (typeof cells === 'string') return cells
      const bytes = cells.values[index - locate(index).first]
      if (!(bytes instanceof Uint8Array)) return 'brokenFile'
      return bytes.length > MAX_MEDIA_BYTES ? 'oversizedFile' : new Uint8Array(bytes)
    },
  }
}

function chooseColumn({ columns }: Shard, named: string | undefined): string {
  const found = columns.filter((name) =>
    named === undefined ? columns.length === 1 || /^(?:image|img|audio)$/.test(name) : name === named,
  )
  if (found.length === 1) return found[0] as string
  if (columns.length === 0) throw new MismatchError(`no column holds bytes; ${BY_PATH}`)
  const problem =
    named === undefined ? `${columns.length} columns hold bytes` : `no column ${quote(named)} holds bytes`
  throw new MismatchError(`${problem}; name that of the images or recordings in labels.fileColumn`)
}

async function readStamp(path: string): Promise<number> {
  const found = await stat(path)
  if (!found.isFile())
    throw new UnreadableError(
      "it is not a file; for a directory, set the data set's files, such as *.parquet",
    )
  return hashText(`${found.size} ${found.mtimeMs} ${found.ino}`)
}

type Cells = { readonly values: ArrayLike<unknown> } | ReadFailure

/** Reads pages one after another, and keeps the last. */
function createPageReader(): (part: Part) => Promise<Cells> {
  let last: { readonly part: Part; readonly cells: Promise<Cells> } | undefined
  const load = async ({ shard, read }: Part): Promise<Cells> => {
    try {
      // The rows of a replaced file no longer match the labels that were read.
      return (await readStamp(shard.path)) === shard.stamp ? { values: await read() } : 'deletedFile'
    } catch (error) {
      if (isAbsent(error)) return 'deletedFile'
      return (error as NodeJS.ErrnoException).syscall === undefined ? 'brokenFile' : 'unreadableFile'
    }
  }
  return (part) => {
    if (last?.part !== part) last = { part, cells: Promise.resolve(last?.cells).then(() => load(part)) }
    return last.cells
  }
}
