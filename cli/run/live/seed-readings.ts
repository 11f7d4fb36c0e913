// Collectors write to a sensor's database and delete its old rows. They get a copy, so that the user's file never changes.
import { constants, existsSync } from 'node:fs'
import { chmod, copyFile, readdir, realpath, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { Sensor } from '#crds/device-profile/sensors.ts'
import { STATE_TABLE } from '#data-readers/formats/sqlite/readings-version.ts'
import { getErrorMessage } from '#util/errors.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'

/** Replaces the links to the sensors' files in a directory of readings with copies. Returns notes for the user. */
export async function copyLinkedReadings(
  dir: string,
  sensors: readonly Pick<Sensor, 'name' | 'retentionSeconds'>[],
  nowMs: number,
): Promise<string[]> {
  const notes: string[] = []
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    const sensor = sensors.find(({ name }) => entry.name.startsWith(`${name}.`))
    if (!sensor || !entry.isSymbolicLink()) continue
    const link = join(dir, entry.name)
    const source = await realpath(link)
    await rm(link)
    const expired = await copyDatabase(source, link, nowMs - sensor.retentionSeconds * 1000).catch(
      (error: unknown) => {
        const problem = `${source}: cannot be used as the first readings: ${getErrorMessage(error)}`
        throw new InvalidFolderError([`${problem}; copy it from a node again, or remove it`])
      },
    )
    if (expired > 0) notes.push(`note: ${source}: rows older than retentionSeconds are not used: ${expired}`)
  }
  return notes
}

/** Returns the number of rows before `oldestMs`, which the collector would delete while a campaign starts. */
async function copyDatabase(source: string, target: string, oldestMs: number): Promise<number> {
  for (const suffix of ['', '-wal'].filter((each) => existsSync(source + each))) {
    await copyFile(source + suffix, target + suffix, constants.COPYFILE_FICLONE)
    await chmod(target + suffix, 0o600)
  }
  using database = new DatabaseSync(target)
  // With the state, the collector would take over or delete the real node's session on the broker.
  database.exec(`DROP TABLE IF EXISTS ${STATE_TABLE}`)
  return Number(database.prepare('DELETE FROM readings WHERE time < ?').run(oldestMs).changes)
}
