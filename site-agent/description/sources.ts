// Remembers the policy, the profile and the data sets of `tributary join`, so that `describe` cannot overlook the policy.
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import * as z from 'zod'
import { digestValue } from '#federation/sites/documents.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import { ProfileSource } from '../collection/profile-file.ts'
import type { SitePaths } from '../state.ts'

const Sources = z.object({
  formatVersion,
  policy: z.string().optional(),
  datasets: z.record(z.string(), z.string()),
  profile: ProfileSource.optional(),
})
type Sources = z.infer<typeof Sources>

const getPath = ({ root }: SitePaths): string => join(root, 'sources.json')

export const readSources = (paths: SitePaths): Promise<Sources | undefined> =>
  readRecord(getPath(paths), Sources)

/** A site with a full disk must still start to serve, so a failure only removes the outdated record. */
export async function saveSources(
  paths: SitePaths,
  policy: string | undefined,
  datasets: Sources['datasets'],
  profile?: ProfileSource,
): Promise<void> {
  const sources = {
    formatVersion: 1,
    ...(policy !== undefined && { policy: resolve(policy) }),
    datasets,
    profile,
  }
  if (digestValue(sources) === digestValue(await readSources(paths).catch(() => undefined))) return
  await writeRecord(getPath(paths), sources).catch(() => rm(getPath(paths), { force: true }))
}
