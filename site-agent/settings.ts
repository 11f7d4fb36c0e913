// Reloads the owner's policy and profile. A typo in either file must not stop the sensors and actuators, so a site with
// a profile keeps its last valid settings, also across a restart.
import { rm } from 'node:fs/promises'
import * as z from 'zod'
import { digestValue } from '#federation/sites/documents.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import { ProfileFile, type ProfileSource } from './collection/profile-file.ts'
import type { SiteProfile } from './collection/profile.ts'
import { type SitePolicy, readPolicy, toPolicy } from './policy.ts'
import type { SitePaths } from './state.ts'

/** The stored fallback. It omits the rules for campaigns, because no campaign runs while the policy is invalid. */
const KeptSettings = z.object({
  formatVersion,
  profile: z.string(),
  policy: z.object({ acceptance: z.string(), serve: z.boolean() }),
})

export interface SettingsSources {
  readonly policy: string | undefined
  /** The values of --dataset, by name. */
  readonly datasets: Readonly<Record<string, string>>
  readonly profile: ProfileSource | undefined
}

export class OwnerSettings {
  /** The last valid policy, and the profile that it was valid with. */
  policy!: SitePolicy
  profile: SiteProfile | undefined
  readonly #sources: SettingsSources
  readonly #paths: SitePaths
  readonly #file: ProfileFile | undefined
  #stored = ''

  private constructor(sources: SettingsSources, paths: SitePaths) {
    this.#sources = sources
    this.#paths = paths
    this.#file = sources.profile && new ProfileFile(sources.profile, paths)
  }

  /** Throws a SettingsError if a file is invalid and there are no stored settings to fall back on. */
  static async open(sources: SettingsSources, paths: SitePaths): Promise<OwnerSettings> {
    const settings = new OwnerSettings(sources, paths)
    const problems = new Map<string, unknown>()
    await settings.refresh(problems)
    if (problems.size > 0 && !(await settings.#restore().catch(() => false))) throw [...problems.values()][0]
    return settings
  }

  /** Returns undefined while the policy is invalid. Never rejects. */
  async refresh(problems: Map<string, unknown>): Promise<SitePolicy | undefined> {
    const { policy: file, datasets } = this.#sources
    const edited = await this.#file
      ?.read()
      .catch((error: unknown) => void problems.set('ProfileInvalid', error))
    const profile = edited ?? this.profile
    const policy = await readPolicy(file, datasets, profile).catch(
      (error: unknown) => void problems.set('PolicyInvalid', error),
    )
    // While the policy is invalid, ignore profile edits too. The old policy may be too loose for a new actuator.
    if (policy) Object.assign(this, { policy, profile })
    return policy
  }

  /** Saves the settings as the fallback for the next start. The caller must hold the state directory's lock. */
  async store(): Promise<void> {
    const { acceptance, serve } = this.policy
    const record = this.profile && {
      formatVersion: 1,
      profile: this.profile.text,
      policy: { acceptance, serve },
    }
    const digest = digestValue(record)
    this.#stored ||= digestValue(await readRecord(this.#paths.settings, KeptSettings).catch(() => undefined))
    // If the site runs without a profile, delete the fallback. A typo in a future profile must not revive the old one.
    if (digest !== this.#stored)
      await (record ? writeRecord(this.#paths.settings, record) : rm(this.#paths.settings))
    this.#stored = digest
  }

  async #restore(): Promise<boolean> {
    const kept = this.#file && (await readRecord(this.#paths.settings, KeptSettings))
    if (!kept) return false
    this.profile = await this.#file.parse(Buffer.from(kept.profile))
    this.policy = toPolicy(kept.policy, {}, this.profile)
    return true
  }
}
