// The files in a site's state directory, except for its decisions and the operator's documents. `campaigns/` and
// `agent/` have the formats of a training pod and an agent.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import type * as Keys from '#federation/privacy/masking/keys.ts'
import type * as Blobs from '#federation/wire/blob-files.ts'
import { UPLOAD_HEADERS } from '#federation/wire/protocol.ts'
import { computeDigest } from '#util/digest.ts'
import type * as Records from '#util/files/records.ts'
import { resolveEntry } from '#util/process/testing/bundles.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import type * as Totals from '#site-agent/commands/totals.ts'
import type * as Endpoints from '#site-agent/link/endpoint.ts'
import type * as Accounts from '#site-agent/review/account.ts'
import type * as Models from '#site-agent/review/model.ts'
import type * as Proposals from '#site-agent/review/proposal.ts'
import type * as State from '#site-agent/state.ts'
import type * as Guards from '#site-agent/work/guard.ts'
import type * as Rounds from '#site-agent/work/rounds.ts'

import { PRESENT } from '../../release.ts'
import { DAY_MS, FILE, type Format, type Formats, type Load } from '../format.ts'
import { LINEAR } from './graphs.ts'
import { getVerdict, openState, readAssignments, writeAssignments } from './site-values.ts'
import { CAMPAIGN, METRICS, STATISTICS } from './values.ts'

export const QUESTION = { round: 2, input: 'i', learningRate: 0.1, settings: 's', source: 'm' }
export const LIMIT = { epsilon: 4, delta: 1e-5 }

export const STATUS: State.LocalStatus = {
  formatVersion: 1,
  name: 'clinic',
  connection: 'connected',
  problems: ['AgentFailing: exit 1'],
  datasets: ['data set visits is at /srv/visits.csv'],
  campaigns: [
    {
      name: 'study/risk',
      uid: CAMPAIGN,
      state: 'Accepted',
      activity: 'training',
      message: 'exit 1',
      id: 'f'.repeat(32),
      review: ['Campaign study/risk'],
    },
  ],
}

export async function readProposals(load: Load, folder: string): Promise<Proposals.Proposal[]> {
  const { readProposal } = await load<typeof Proposals>('site-agent/review/proposal.ts')
  return (await readAssignments(folder)).map((assignment) => readProposal(assignment))
}

export async function openAccount(load: Load, folder: string): Promise<Accounts.SiteAccount> {
  const { SiteAccount } = await load<typeof Accounts>('site-agent/review/account.ts')
  return await SiteAccount.open(await openState(load, folder))
}

export async function openRounds(load: Load, folder: string, uid: string): Promise<Rounds.AnsweredRounds> {
  const { AnsweredRounds } = await load<typeof Rounds>('site-agent/work/rounds.ts')
  return new AnsweredRounds(await openState(load, folder), uid)
}

/** Returns what the site sends for a Statistics task if its data now has this many samples. */
async function answerTask(load: Load, folder: string, samples: number): Promise<unknown> {
  const { guardSiteWork } = await load<typeof Guards>('site-agent/work/guard.ts')
  const [proposal] = await readProposals(load, folder)
  const value = { round: 1, parametersDigest: '', samples, metrics: METRICS, statistics: STATISTICS }
  const execute = async () => await Promise.resolve({ kind: { $case: 'evaluation', value } } as const)
  const guarded = guardSiteWork({ proposal } as never, await openState(load, folder), execute)
  const work = { kind: 'statistics', value: { round: 1, ...proposal?.plan.task?.kind.value } }
  return await guarded(work as never, 'key', new AbortController().signal)
}

export async function reviewModel(load: Load, folder: string, file = LINEAR): Promise<Models.ReviewedModel> {
  const models = await load<typeof Models>('site-agent/review/model.ts')
  const { blobFile } = await load<typeof Blobs>('libraries/federation/wire/blob-files.ts')
  const paths = await openState(load, folder)
  const model = { digest: computeDigest(file), size: file.length }
  const downloads = join(paths.reviews, CAMPAIGN, 'downloads')
  await mkdir(downloads, { recursive: true })
  await writeFile(blobFile(downloads, model), file)
  const source = pathToFileURL(join(load.sources, 'edge-agent/main.ts'))
  const entry = load.sources === PRESENT ? resolveEntry(source) : source
  const context = { paths, entry, compilations: new SerialQueue() }
  const [proposal] = await readProposals(load, folder)
  const offer = { uid: CAMPAIGN, isParticipant: true, model, classes: [] }
  return await models.reviewModel(context as never, proposal as never, offer, new AbortController().signal)
}

async function ensureIdentity(load: Load, folder: string, name?: string): Promise<State.SiteIdentity> {
  const state = await load<typeof State>('site-agent/state.ts')
  return await state.ensureIdentity(await openState(load, folder), name)
}

export function describeStatus(status: State.LocalStatus): Format {
  return {
    write: async (load, folder) => {
      const { writeRecord } = await load<typeof Records>('libraries/util/files/records.ts')
      await writeRecord((await openState(load, folder)).status, status)
    },
    read: async (load, folder) => {
      const { readRecord } = await load<typeof Records>('libraries/util/files/records.ts')
      const { LocalStatus } = await load<typeof State>('site-agent/state.ts')
      return await readRecord((await openState(load, folder)).status, LocalStatus)
    },
  }
}

export const SITE_STATE_FORMATS: Formats = {
  "a site's identity.json": {
    write: async (load, folder) => {
      await ensureIdentity(load, folder, 'clinic')
    },
    read: async (load, folder) => {
      const { getPublicKey } = await load<typeof Keys>('libraries/federation/privacy/masking/keys.ts')
      const { name, secret } = await ensureIdentity(load, folder)
      return { name, publicKey: getPublicKey('Ed25519', secret) }
    },
  },
  "a site's account.json": {
    tolerance: 1e-9,
    // One campaign has ended after one of its two rounds, one is running, and one has not started.
    write: async (load, folder) => {
      const rows = { kind: 'rows' } as const
      await writeAssignments(load, folder, { ended: rows, running: rows, next: rows })
      const account = await openAccount(load, folder)
      for (const proposal of (await readProposals(load, folder)).slice(0, 2)) await account.reserve(proposal)
      await (await openRounds(load, folder, 'ended')).add('train', QUESTION)
      await account.settle(new Set(['running']))
    },
    read: async (load, folder) => {
      const account = await openAccount(load, folder)
      const [, running, next] = await readProposals(load, folder)
      const check = async (proposal: object | undefined) =>
        await getVerdict(load, () => account.check(proposal as never, { budget: LIMIT } as never))
      const reserved = account.getEpsilon('visits', LIMIT.delta)
      const verdicts = {
        running: await check(running),
        withOtherData: await check({ ...running, data: {} }),
        next: await check(next),
      }
      await account.settle(new Set())
      return { reserved, verdicts, spent: account.getEpsilon('visits', LIMIT.delta) }
    },
  },
  "a site's answered rounds": {
    write: async (load, folder) => {
      const rounds = await openRounds(load, folder, CAMPAIGN)
      for (const round of [1, 2])
        for (const kind of ['train', 'evaluate'] as const) await rounds.add(kind, { ...QUESTION, round })
    },
    read: async (load, folder) => {
      const rounds = await openRounds(load, folder, CAMPAIGN)
      const ask = async (changes: object, kind: 'train' | 'evaluate' = 'train') =>
        await getVerdict(load, async () => await rounds.add(kind, { ...QUESTION, ...changes }))
      return {
        count: await rounds.count(),
        retry: await ask({}),
        earlierRound: await ask({ round: 1 }),
        otherInput: await ask({ input: 'other' }),
        otherEvaluation: await ask({ input: 'other' }, 'evaluate'),
        otherRate: await ask({ learningRate: 0.2 }),
        otherModel: await ask({ round: 3, source: 'other' }),
        nextRound: await ask({ round: 3 }),
      }
    },
  },
  // A second answer would reveal the rows that were added since the first one.
  "a site's answer to a task": {
    write: async (load, folder) => {
      await writeAssignments(load, folder, { task: { kind: 'statistics' } })
      await answerTask(load, folder, 30)
    },
    read: async (load, folder) => await answerTask(load, folder, 31),
  },
  "a site's status.json": describeStatus(STATUS),
  'sent.jsonl': {
    write: async (load, folder) => {
      const { createSiteEndpoint } = await load<typeof Endpoints>('site-agent/link/endpoint.ts')
      const headers = {
        'content-length': '64',
        [UPLOAD_HEADERS.offset]: '8',
        [UPLOAD_HEADERS.digest]: FILE.digest,
      }
      const { onRequest } = createSiteEndpoint({
        address: { host: '127.0.0.1', port: 1 },
        identity: { name: 'clinic', secret: 'A'.repeat(43) },
        paths: await openState(load, folder),
        campaign: { uid: CAMPAIGN, name: 'study/risk' },
        wording: { messages: 'ReasonOnly', hidden: [], topics: ['protocol', 'update'] },
        getAuthorities: () => '',
        now: () => DAY_MS,
        environment: {},
      })
      for (const path of ['/rounds/1', '/rounds/2', '/rounds/3/groups/1'])
        onRequest?.({ method: 'PATCH', path, headers })
    },
    // Each line of totals starts with the count, the kind and the bytes.
    read: async (load, folder) => {
      const { sumLog } = await load<typeof Totals>('site-agent/commands/totals.ts')
      const [title, ...totals] = await sumLog(await openState(load, folder))
      return { title, totals: totals.map((line) => line.trim().split(/ +/, 3)) }
    },
  },
  // Another release compiles the model again. Decisions and policies name its digest, so that must stay.
  'compiled.json': {
    write: async (load, folder) => {
      await writeAssignments(load, folder, { plain: { kind: 'plain' } })
      await reviewModel(load, folder)
    },
    read: async (load, folder) => {
      const { digest, layout, parameters } = await reviewModel(load, folder)
      return { digest, layout, parameters }
    },
  },
}
