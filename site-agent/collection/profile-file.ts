// Follows the file of the owner's DeviceProfile.
import * as z from 'zod'
import { SettingsError } from '#edge-agent/settings-error.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import type { SitePaths } from '../state.ts'
import type { SiteProfile } from './profile.ts'

export const ProfileSource = z.object({
  file: z.string(),
  /** The values of --namespace. */
  namespaces: z.array(z.string()),
  secretsFolder: z.string().optional(),
})
export type ProfileSource = z.infer<typeof ProfileSource>

const MAX_PROFILE_BYTES = 1024 * 1024

/** Returns a function that reads the file, and parses it only if it has changed. It throws a SettingsError. */
export function followProfile(
  { file, ...flags }: ProfileSource,
  { readings }: SitePaths,
): () => Promise<SiteProfile> {
  const context = { ...flags, readingsFolder: readings }
  let last: { bytes: Buffer; parsed: Promise<SiteProfile> } | undefined
  return async () => {
    try {
      const bytes = await readFileBounded(file, MAX_PROFILE_BYTES)
      if (!last?.bytes.equals(bytes))
        last = {
          bytes,
          parsed: import('./profile.ts').then(({ parseProfile }) => parseProfile(bytes, context)),
        }
      return await last.parsed
    } catch (error) {
      throw new SettingsError(`profile ${file}: ${getErrorMessage(error)}`)
    }
  }
}
