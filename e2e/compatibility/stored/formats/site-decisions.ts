// A site's policy and its owner's decisions. The samples go through the whole review, because an upgrade must neither
// accept a campaign that the owner has not approved, nor ask again about one that the owner has.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'

import { stringify } from 'yaml'

import type { SiteAssignment } from '#federation/sites/documents.ts'
import type * as Blobs from '#federation/wire/blob-files.ts'
import { computeDigest } from '#util/digest.ts'
import type * as Policies from '#site-agent/policy.ts'
import type * as Accounts from '#site-agent/review/account.ts'
import type * as Judges from '#site-agent/review/campaign.ts'
import type * as Decisions from '#site-agent/review/decisions.ts'
import type { OwnModel } from '#site-agent/review/model.ts'

import { FILE, type Format, type Formats, type Load, STRICT_LOG } from '../format.ts'
import { type Campaigns, openState, readAssignments, writeAssignments } from './site-values.ts'

/** A decision's ID covers the data set's path, so the samples need paths that every machine has. Neither is read. */
export const A_FILE = '/dev/null'
const A_DIRECTORY = '/usr'
const SCANS = { path: A_DIRECTORY, files: 'scans/*.png', labels: 'scans/labels.csv' }
export const BUDGET = { epsilon: 4, delta: 1e-5 }
const REQUIRE = { guarantee: 'Rows', maxEpsilon: 3, minCount: 20 }
const TRAINER = { command: ['python3', 'train.py'], datasets: ['visits'], user: 'trainer' }

const POLICIES = {
  'every field': {
    formatVersion: 1,
    approval: 'Automatic',
    models: [FILE.digest],
    messages: 'Full',
    serve: false,
    datasets: {
      visits: { ...SCANS, allow: ['Preflight'], require: { ...REQUIRE, minMembers: 3 }, budget: BUDGET },
    },
    trainers: { mine: TRAINER },
  },
  defaults: { datasets: { visits: {} } },
}

const DATASETS = {
  visits: { path: A_FILE },
  scans: SCANS,
  counted: { path: A_FILE, allow: ['Statistics'] },
  grouped: { path: A_FILE, require: { minMembers: 3 } },
  noisy: { path: A_FILE, require: { guarantee: 'Any', maxEpsilon: 2 } },
  guarded: { path: A_FILE, require: REQUIRE, budget: BUDGET },
}

interface Review {
  readonly policy: object
  /** Data sets that this policy has in addition to the common ones. */
  readonly datasets?: object
  readonly campaigns: Campaigns
  /** Whether the owner has approved the campaign, by UID. */
  readonly decisions: Readonly<Record<string, boolean>>
  /** The UIDs of the campaigns whose decision does not carry over to other campaigns with the same settings. */
  readonly decidedAlone?: readonly string[]
}

const ofDataset = (dataset: string) => ({ terms: { dataset } })
const EDITED = { terms: { rounds: 1 } }

const REVIEWS: Readonly<Record<string, Review>> = {
  'approval: Once': {
    policy: {},
    campaigns: {
      approved: { kind: 'plain' },
      copy: { kind: 'plain', terms: { bytesPerSecond: 2048 } },
      edited: { kind: 'plain', ...EDITED },
      rows: { kind: 'rows' },
      'rows-copy': { kind: 'rows' },
      scans: {
        kind: 'plain',
        terms: { dataset: 'scans', data: { labelColumns: [], labels: { type: 'Table' } } },
      },
      trainer: { kind: 'trainer' },
      evaluation: { kind: 'evaluation' },
      statistics: { kind: 'statistics' },
      denied: { kind: 'nodes' },
      'denied-copy': { kind: 'nodes' },
    },
    decisions: {
      approved: true,
      rows: true,
      scans: true,
      trainer: true,
      evaluation: true,
      statistics: true,
      denied: false,
    },
  },
  'approval: EachCampaign': {
    policy: { approval: 'EachCampaign' },
    campaigns: { approved: { kind: 'plain' }, copy: { kind: 'plain' } },
    decisions: { approved: true },
  },
  'a listed model': {
    policy: { models: [FILE.digest] },
    campaigns: { listed: { kind: 'plain' }, statistics: { kind: 'statistics' } },
    decisions: {},
  },
  'approval: Automatic': {
    policy: { approval: 'Automatic' },
    campaigns: {
      plain: { kind: 'plain' },
      trainer: { kind: 'trainer' },
      denied: { kind: 'nodes' },
      allowed: { kind: 'statistics', ...ofDataset('counted') },
      'not-allowed': { kind: 'plain', ...ofDataset('counted') },
      masked: { kind: 'masked', ...ofDataset('grouped') },
      'not-masked': { kind: 'plain', ...ofDataset('grouped') },
      'too-little-noise': { kind: 'nodes', ...ofDataset('noisy') },
      'not-rows': { kind: 'nodes', ...ofDataset('guarded') },
      'within-budget': { kind: 'rows', ...ofDataset('guarded') },
      'beyond-budget': { kind: 'rows', ...ofDataset('guarded') },
    },
    decisions: { denied: false },
  },
}

const MODEL_FILE = Buffer.from('model')
const MODEL_BLOB = { digest: computeDigest(MODEL_FILE), size: MODEL_FILE.length }
/** It stands in for each compilation. The sample `compiled.json` shows that a real model keeps its digest. */
const COMPILED: OwnModel = {
  digest: FILE.digest,
  operators: '1 MatMul',
  parameters: 4,
  layout: '',
  graphs: {},
}

async function readPolicy(load: Load, file: string, paths = {}): Promise<Policies.SitePolicy> {
  return await (await load<typeof Policies>('site-agent/policy.ts')).readPolicy(file, paths)
}

async function openJudge(load: Load, folder: string) {
  const { SiteAccount } = await load<typeof Accounts>('site-agent/review/account.ts')
  const { CampaignJudge } = await load<typeof Judges>('site-agent/review/campaign.ts')
  const { blobFile } = await load<typeof Blobs>('libraries/federation/wire/blob-files.ts')
  const policy = await readPolicy(load, join(folder, 'policy.yaml'))
  const paths = await openState(load, folder)
  const account = await SiteAccount.open(paths)
  const compilations = { run: async () => await Promise.resolve(COMPILED) }
  return async (assignment: SiteAssignment): Promise<Judges.SiteVerdict> => {
    const downloads = join(paths.reviews, assignment.uid, 'downloads')
    await mkdir(downloads, { recursive: true })
    await writeFile(blobFile(downloads, MODEL_BLOB), MODEL_FILE)
    const judge = new CampaignJudge({ paths, account, compilations, log: STRICT_LOG, now: () => 0 } as never)
    const offer = { uid: assignment.uid, isParticipant: true, model: MODEL_BLOB, classes: [] }
    for (;;) {
      const verdict = await judge.judge(assignment, offer, policy)
      if (verdict.state !== 'Checking') return verdict
      await setImmediate()
    }
  }
}

async function writeReview(
  load: Load,
  folder: string,
  { policy, datasets, campaigns, decisions, decidedAlone = [] }: Review,
): Promise<void> {
  const { writeDecision } = await load<typeof Decisions>('site-agent/review/decisions.ts')
  const text = stringify({ ...policy, datasets: { ...DATASETS, ...datasets }, trainers: { mine: TRAINER } })
  await writeFile(join(folder, 'policy.yaml'), text)
  await writeAssignments(load, folder, campaigns)
  const judge = await openJudge(load, folder)
  for (const assignment of await readAssignments(folder)) {
    const isApproved = decisions[assignment.uid]
    if (isApproved === undefined) continue
    const verdict = await judge(assignment)
    const { id = '', review = [] } = decidedAlone.includes(assignment.uid) ? { ...verdict.alone } : verdict
    const decision = { isApproved, reason: 'ethics board', time: '2026-01-01T00:00:00.000Z' }
    await writeDecision(await openState(load, folder), id, { ...decision, review: review.slice(0, 1) })
    // This reserves the rounds of an approved campaign, and marks a denied one.
    await judge(assignment)
  }
}

async function readReview(load: Load, folder: string): Promise<object> {
  const { readDecision } = await load<typeof Decisions>('site-agent/review/decisions.ts')
  const judge = await openJudge(load, folder)
  const found: Record<string, object> = {}
  for (const assignment of await readAssignments(folder)) {
    const { state, id, alone } = await judge(assignment)
    const decision = id && (await readDecision(await openState(load, folder), id))
    found[assignment.uid] = { state, id, alone: alone?.id, decision }
    if (assignment.uid !== 'denied') continue
    const edited = await judge({ ...assignment, terms: { ...(assignment.terms as object), ...EDITED.terms } })
    found['denied, then edited'] = { state: edited.state }
  }
  return found
}

/** A site refuses a campaign with `minRows`, even if its owner has approved it. */
async function refuseMinRows(found: unknown, folder: string): Promise<object> {
  const refused = (await readAssignments(folder)).filter(({ terms }) =>
    JSON.stringify(terms).includes('minRows'),
  )
  return {
    ...(found as object),
    ...Object.fromEntries(refused.map(({ uid }) => [uid, { state: 'Refused' }])),
  }
}

export function describePolicies(policies: Readonly<Record<string, object>>): Format {
  return {
    write: async (_load, folder) => {
      for (const [name, policy] of Object.entries(policies))
        await writeFile(join(folder, `${name}.yaml`), stringify(policy))
    },
    read: async (load, folder) => {
      const read = async (name: string) => {
        const policy = await readPolicy(load, join(folder, `${name}.yaml`), { visits: A_DIRECTORY })
        return {
          ...policy,
          datasets: Object.fromEntries(policy.datasets),
          trainers: Object.fromEntries(policy.trainers),
        }
      }
      return await Promise.all(Object.keys(policies).map(read))
    },
  }
}

export function describeReviews(reviews: Readonly<Record<string, Review>>): Formats {
  return Object.fromEntries(
    Object.entries(reviews).map(([name, review]): [string, Format] => [
      `a site's decisions with ${name}`,
      {
        write: async (load, folder) => await writeReview(load, folder, review),
        read: readReview,
        amend: refuseMinRows,
      },
    ]),
  )
}

export const SITE_DECISION_FORMATS: Formats = {
  "a site's policy": describePolicies(POLICIES),
  ...describeReviews(REVIEWS),
}
