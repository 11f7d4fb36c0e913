// The layout of a site's state directory, and the site's name and key.
import { hostname, homedir } from 'node:os'
import { chmod } from 'node:fs/promises'
import { resolve, join } from 'node:path'
import * as z from 'zod'
import type { Dependencies } from '#edge-agent/actions/context.ts'
import { SettingsError } from '#edge-agent/settings-error.ts'
import { generateSecret } from '#federation/privacy/masking/keys.ts'
import { Guarantee } from '#federation/privacy/settings.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { makeDirectory, readRecord, writeRecord } from '#util/files/records.ts'

const FILES = {
  root: '.',
  identity: 'identity.json',
  manifest: 'site.yaml',
  trust: 'trust',
  orders: 'orders',
  status: 'status.json',
  sent: 'sent.jsonl',
  account: 'account.json',
  decisions: 'decisions',
  rounds: 'rounds',
  reviews: 'reviews',
  campaigns: 'campaigns',
  history: 'history',
  agent: 'agent',
  exits: 'exits',
  readings: 'readings',
  certificates: 'certificates',
  acceptances: 'acceptances',
  settings: 'settings.json',
}
export type SitePaths = Readonly<typeof FILES>

export function getSitePaths(flag: string | undefined, environment: Dependencies['environment']): SitePaths {
  const root = flag ?? environment['TRIBUTARY_SITE_FOLDER'] ?? join(homedir(), '.local/state/tributary/site')
  return Object.fromEntries(
    Object.entries(FILES).map(([name, file]) => [name, resolve(root, file)]),
  ) as SitePaths
}

export async function prepareState({ root, decisions, exits }: SitePaths): Promise<void> {
  for (const dir of [decisions, exits]) await makeDirectory(dir)
  // This keeps a trainer that runs as another user away from all files.
  await chmod(root, 0o700)
}

export const SiteIdentity = z.object({ formatVersion, name: z.string(), secret: z.string().length(43) })
export type SiteIdentity = z.infer<typeof SiteIdentity>

export const SITE_NAME = /^[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?$/

export function checkSiteName(name: string): void {
  if (!SITE_NAME.test(name))
    throw new SettingsError(`--name ${name}: expected at most 63 lower-case letters, digits, - and .`)
}

/** The name stays until the owner gives another one, because a host name can change. */
export async function ensureIdentity(paths: SitePaths, wanted: string | undefined): Promise<SiteIdentity> {
  const stored = await readRecord(paths.identity, SiteIdentity)
  const name = wanted ?? stored?.name ?? hostname().toLowerCase()
  checkSiteName(name)
  const identity = { formatVersion: 1, name, secret: stored?.secret ?? generateSecret() }
  if (name !== stored?.name) await writeRecord(paths.identity, identity)
  await chmod(paths.identity, 0o600)
  return identity
}

/** How a campaign would read the data set. See review/fit.ts. */
const FitRequest = z.object({
  configuration: z.string(),
  dir: z.string(),
  /** The path of the compiled model's descriptor. */
  manifest: z.string().optional(),
  split: z
    .object({
      fraction: z.number(),
      kind: z.enum(HoldoutSplit),
      seed: z.number(),
      retrains: z.boolean().optional(),
    })
    .optional(),
  rows: Guarantee.options[1].optional(),
  /** The fewest samples with which the site takes part. */
  minimum: z.number().optional(),
})
export type FitRequest = z.infer<typeof FitRequest>

/** Asks the owner to accept a new version, or changed inputs or outputs, before the model drives an actuator. */
const Question = z.object({ id: z.string(), review: z.array(z.string()), isDenied: z.boolean() })
export type Question = z.infer<typeof Question>

/** What `tributary join` tells the owner's other commands. */
export const LocalStatus = z.object({
  formatVersion,
  name: z.string(),
  connection: z.string(),
  problems: z.array(z.string()),
  datasets: z.array(z.string()),
  /** `collection`, `questions` and `acceptances` are set if the site has a profile. */
  collection: z.array(z.string()).optional(),
  questions: z.array(Question).optional(),
  /** The IDs of the earlier decisions about models that still have an effect. */
  acceptances: z.array(z.string()).optional(),
  campaigns: z.array(
    z.object({
      name: z.string(),
      uid: z.string(),
      state: z.string(),
      activity: z.string().optional(),
      message: z.string().optional(),
      /** Both are absent if the policy alone refuses the campaign. */
      id: z.string().optional(),
      review: z.array(z.string()).optional(),
      /** Set while the campaign awaits approval. Release 0.4.0 does not write it. */
      summary: z
        .object({ start: z.array(z.string()), end: z.array(z.string()), fit: FitRequest.optional() })
        .optional(),
      /** Set if `id` also covers later campaigns. A decision about this ID covers only this one. */
      alone: z.object({ id: z.string(), review: z.array(z.string()) }).optional(),
    }),
  ),
})
export type LocalStatus = z.infer<typeof LocalStatus>

export function formatCampaignState({ name, state, message, id }: LocalStatus['campaigns'][number]): string {
  const detail = state === 'AwaitingApproval' ? 'run tributary site pending' : message
  return `campaign ${name}${id ? ` (${id})` : ''} is ${state}${detail ? `: ${detail}` : ''}`
}
