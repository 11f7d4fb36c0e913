// Reads the rows of a file in any supported format. Detects the format from the file's first bytes.
import { open, stat } from 'node:fs/promises'

import type { ReadFile, Rows } from '../table/table.ts'
import type { Limits, TableSettings } from '../table/settings.ts'
import { UnreadableError } from '../table/errors.ts'
import { readWithPartitionValues } from './partition-values.ts'
import { readReadings } from './sqlite/readings.ts'
import { type BinaryFormat, SIGNATURE_BYTES, detectBinaryFormat } from './signatures.ts'
import { readText } from './text.ts'

const READERS: Readonly<Record<BinaryFormat, ReadFile>> = {
  Parquet: async (...given) => await (await import('./parquet/parquet.ts')).readParquet(...given),
  npy: async (...given) => await (await import('./numpy/numpy.ts')).readNpy(...given),
  ZIP: async (...given) => await (await import('./archive.ts')).readArchive(...given),
  SQLite: async (...given) => await (await import('./sqlite/sqlite.ts')).readSqlite(...given),
  Arrow: async (...given) => await (await import('./arrow/arrow.ts')).readArrow(...given),
  'Feather 1': () => {
    throw new UnreadableError('it is a Feather 1 file; write it as Feather 2, which is the Arrow IPC format')
  },
}

export async function readRows(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  if (settings.collected) return await readReadings(path, settings, limits)
  const format = detectBinaryFormat(await readStart(path))
  const read = async (fileSettings: TableSettings) =>
    await (format ? READERS[format] : readText)(path, fileSettings, limits)
  const { partitionValues } = settings
  return await (partitionValues ? readWithPartitionValues(partitionValues, settings, read) : read(settings))
}

async function readStart(path: string): Promise<Buffer> {
  // Opening a named pipe would block forever.
  const found = await stat(path)
  if (found.isDirectory())
    throw new UnreadableError("it is a directory, not a file; set the data set's files, such as *.csv")
  if (!found.isFile()) throw new UnreadableError('it is not a regular file, but a pipe, a socket or a device')
  await using file = await open(path)
  const { buffer, bytesRead } = await file.read(Buffer.alloc(SIGNATURE_BYTES), 0, SIGNATURE_BYTES, 0)
  return buffer.subarray(0, bytesRead)
}
