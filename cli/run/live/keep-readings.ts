// Saves a node's readings into the campaign folder, where the next run finds them.
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { resolveDatasetPath } from '#local/device-data.ts'
import { getErrorMessage } from '#util/errors.ts'

export interface Store {
  /** The directory of the collector, which must have stopped. */
  readonly dir: string
  /** That directory's path on a node. */
  readonly hostPath: string
  /** The node's directory in the campaign folder. */
  readonly dataDir: string
  readonly sensors: readonly { readonly name: string }[]
}

/** Returns a line for each sensor. A failure leaves the earlier file as it was. */
export async function keepReadings({ dir, hostPath, dataDir, sensors }: Store): Promise<string[]> {
  const isOwn = (file: string): boolean =>
    file.endsWith('.sqlite') && sensors.some(({ name }) => file.startsWith(`${name}.`))
  const lines: string[] = []
  for (const file of (await readdir(dir)).filter(isOwn)) {
    const target = resolveDatasetPath(dataDir, { hostPath: join(hostPath, file) })
    lines.push(
      await save(join(dir, file), target).then(
        (rows) => `Kept ${rows} rows in ${target}`,
        (error: unknown) => `error: ${target}: the readings were not kept: ${getErrorMessage(error)}`,
      ),
    )
  }
  return lines
}

async function save(source: string, target: string): Promise<number> {
  const temporary = `${target}.${process.pid}.tmp`
  await mkdir(dirname(target), { recursive: true })
  try {
    using database = new DatabaseSync(source)
    database.prepare('VACUUM INTO ?').run(temporary)
    // The journal of the earlier file would corrupt the new one.
    for (const suffix of ['-wal', '-shm']) await rm(target + suffix, { force: true })
    await rename(temporary, target)
    return Number(database.prepare('SELECT count(*) AS rows FROM readings').get()?.['rows'])
  } finally {
    await rm(temporary, { force: true })
  }
}
