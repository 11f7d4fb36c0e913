// Rejects the directories of Delta, Iceberg and Hudi tables. They keep the files of deleted and replaced rows, and only
// the table's log says which rows are current.
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'

import { UnreadableError } from '../table/errors.ts'

const MARKERS = Object.entries({
  _delta_log: 'a Delta',
  '.hoodie': 'a Hudi',
  // Hudi also marks each partition, optionally in the format of its data files.
  '.hoodie_partition_metadata': 'a Hudi',
  '.hoodie_partition_metadata.parquet': 'a Hudi',
  metadata: 'an Iceberg',
})
/** A table in a file system has v1.metadata.json, and one in a catalog 00001-UUID.metadata.json. Both may be gzipped. */
const ICEBERG_METADATA = /^(v\d+|[\da-f]+-[\w-]+)(\.gz)?\.metadata\.json(\.gz)?$/

/** @param has whether `dir` has an entry of that name */
export async function rejectTable(dir: string, has: (name: string) => boolean): Promise<void> {
  for (const [name, table] of MARKERS) {
    if (!has(name) || (name === 'metadata' && !(await isIcebergMetadata(join(dir, name))))) continue
    throw new UnreadableError(
      `it has files of ${table} table (marked by ${name}), which still hold deleted and replaced rows; ` +
        "export the table's current rows as plain Parquet files to a directory outside the table, and use that",
    )
  }
}

/** Also finds the table around a partition or around Iceberg's data directory. A pod sees nothing above its mount. */
export async function rejectEnclosingTable(dir: string): Promise<void> {
  await rejectTable(dir, (name) => existsSync(join(dir, name)))
  if (dirname(dir) !== dir) await rejectEnclosingTable(dirname(dir))
}

async function isIcebergMetadata(dir: string): Promise<boolean> {
  const names = await readdir(dir).catch(() => [])
  return names.some((name) => ICEBERG_METADATA.test(name))
}
