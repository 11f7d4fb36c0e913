// Reads the file with the owner's DeviceProfile, and picks up edits to it.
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

export class ProfileFile {
  readonly #source: ProfileSource
  readonly #readingsFolder: string
  #last: { bytes: Buffer; parsed: Promise<SiteProfile> } | undefined

  constructor(source: ProfileSource, { readings }: SitePaths) {
    this.#source = source
    this.#readingsFolder = readings
  }

  /** Parses the file only if it has changed. Throws a SettingsError. */
  async read(): Promise<SiteProfile> {
    const { file } = this.#source
    try {
      const bytes = await readFileBounded(file, MAX_PROFILE_BYTES)
      if (!this.#last?.bytes.equals(bytes)) this.#last = { bytes, parsed: this.parse(bytes) }
      return await this.#last.parsed
    } catch (error) {
      throw new SettingsError(`profile ${file}: ${getErrorMessage(error)}`)
    }
  }

  async parse(bytes: Buffer): Promise<SiteProfile> {
    const { parseProfile } = await import('./profile.ts')
    return parseProfile(bytes, { ...this.#source, readingsFolder: this.#readingsFolder })
  }
}
