// Collectors write to a sensor's database and delete its old rows. They get a copy, so that the user's file never changes.
import { constants, existsSync } from 'node:fs'
import { chmod, copyFile, readdir, realpath, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { STATE_TABLE } from '#datasets/formats/sqlite/readings-version.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'

/** Replaces each link in a profile's directory of readings with a copy of its target. */
export async function copyLinkedReadings(dir: string): Promise<void> {
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    const link = join(dir, entry.name)
    if (!entry.isSymbolicLink() || !(await stat(link)).isFile() || !link.endsWith('.sqlite')) continue
    const source = await realpath(link)
    await rm(link)
    try {
      await copyDatabase(source, link)
    } catch (error) {
      const problem = `${source}: cannot be used as the first readings: ${getErrorMessage(error)}`
      throw new InvalidFolderError([`${problem}; copy it from a node again, or remove it`])
    }
  }
}

async function copyDatabase(source: string, target: string): Promise<void> {
  for (const suffix of ['', '-wal'].filter((each) => existsSync(source + each))) {
    await copyFile(source + suffix, target + suffix, constants.COPYFILE_FICLONE)
    await chmod(target + suffix, 0o600)
  }
  // With the state, the collector would take over or delete the real node's session on the broker.
  using database = new DatabaseSync(target)
  database.exec(`DROP TABLE IF EXISTS ${STATE_TABLE}`)
}
