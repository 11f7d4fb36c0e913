// The signed documents between the operator and a site. The protobuf schema does not cover them, because they travel
// as text. A site also stores `trust` and `orders`.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { getPublicKey } from '#federation/privacy/masking/keys.ts'
import type * as Documents from '#federation/sites/documents.ts'
import type * as Tokens from '#federation/sites/token.ts'
import type * as Stores from '#site-agent/link/documents.ts'
import type * as Proposals from '#site-agent/review/proposal.ts'

import { DAY_MS, FILE, type Format, type Formats, type Load } from '../format.ts'
import { assign, type Campaigns, EVERY_KIND, openState } from './site-values.ts'
import { CAMPAIGN, MODEL_UID } from './values.ts'

const OPERATOR_SECRET = Buffer.alloc(32, 1).toString('base64url')
const SITE_SECRET = Buffer.alloc(32, 2).toString('base64url')
const OPERATOR_KEY = getPublicKey('Ed25519', OPERATOR_SECRET)
const SITE_KEY = getPublicKey('Ed25519', SITE_SECRET)

const TRUST: Documents.SiteTrust = {
  formatVersion: 1,
  serial: 3,
  operatorKey: OPERATOR_KEY,
  authorities: 'certificates',
  signingKeys: 'public keys',
}
const PROBE: Documents.SiteProbe = {
  id: 'probe-1',
  dataset: 'visits',
  data: { labelColumns: ['outcome'] },
  request: { depth: 'Samples', model: { input: { shape: [1, 2] } } },
}
const OPTIONAL_TERMS = {
  handover: { modelUid: MODEL_UID, everyRound: true },
  bytesPerSecond: 2048,
  downloadBytesPerSecond: 4096,
}
const REPORT: Documents.SiteReport = {
  formatVersion: 1,
  serial: 7,
  softwareVersion: '0.4.0',
  serves: true,
  answers: [
    { uid: 'masked', terms: FILE.digest, state: 'Accepted', message: 'exit 1', identityKey: SITE_KEY },
    { uid: 'plain', terms: FILE.digest, state: 'AwaitingApproval' },
    { uid: 'rows', terms: FILE.digest, state: 'Refused', message: 'no budget' },
  ],
  problems: [{ reason: 'PolicyInvalid', message: 'ask the owner' }],
  probe: {
    id: PROBE.id,
    refusal: 'not allowed',
    isMissing: true,
    result: {
      formatVersion: 1,
      freeMemoryBytes: 2 ** 30,
      freeDiskBytes: 2 ** 31,
      hub: 'Rejected',
      hubError: 'unknown site',
      skewSeconds: 2,
      access: 'Readable',
      fits: false,
      tableBytes: 2 ** 23,
      missingColumns: ['dose'],
      dataError: 'no such column',
    },
  },
}

const loadDocuments = async (load: Load) =>
  await load<typeof Documents>('libraries/federation/sites/documents.ts')

async function openStore(load: Load, folder: string): Promise<Stores.CenterDocuments> {
  const { CenterDocuments } = await load<typeof Stores>('site-agent/link/documents.ts')
  const fingerprint = (await loadDocuments(load)).getFingerprint(OPERATOR_KEY)
  const identity = { name: 'clinic', secret: SITE_SECRET }
  const store = new CenterDocuments(await openState(load, folder), fingerprint, identity)
  await store.load()
  return store
}

export function describeOrders(campaigns: Campaigns, others: Partial<Documents.Orders> = {}): Format {
  return {
    write: async (load, folder) => {
      const sign = (await loadDocuments(load)).createDocumentSigner(OPERATOR_SECRET)
      const assignments = await assign(load, campaigns)
      const orders = { serial: 7, siteKey: SITE_KEY, assignments, running: [CAMPAIGN], probe: PROBE }
      const store = await openStore(load, folder)
      await store.acceptTrust(sign('trust', TRUST))
      store.acceptOrders(sign('orders', { formatVersion: 1, ...orders, ...others }))
      await store.store()
    },
    read: async (load, folder) => {
      const { digestValue, getFingerprint } = await loadDocuments(load)
      const { readProposal } = await load<typeof Proposals>('site-agent/review/proposal.ts')
      const { trust, orders } = await openStore(load, folder)
      // The site answers with the digest of the terms, and the operator compares it with its own.
      const understood = orders?.assignments.map((assignment) => {
        const { activities, protection, rounds } = readProposal(assignment)
        return { activities, protection, rounds, terms: digestValue(assignment.terms) }
      })
      return { fingerprint: getFingerprint(OPERATOR_KEY), trust, orders, understood }
    },
  }
}

export function describeReport(others: Partial<Documents.SiteReport> = {}): Format {
  return {
    write: async (load, folder) => {
      const { createSiteToken } = await load<typeof Tokens>('libraries/federation/sites/token.ts')
      const sign = (await loadDocuments(load)).createDocumentSigner(SITE_SECRET)
      const token = createSiteToken(sign, { site: 'clinic', issuedMs: DAY_MS, campaign: CAMPAIGN })
      await writeFile(join(folder, 'report'), sign('report', { ...REPORT, ...others }))
      await writeFile(join(folder, 'token'), token)
    },
    read: async (load, folder) => {
      const { findSiteToken } = await load<typeof Tokens>('libraries/federation/sites/token.ts')
      const { verifyDocument } = await loadDocuments(load)
      const token = findSiteToken(`Bearer ${await readFile(join(folder, 'token'), 'utf8')}`)
      return {
        report: verifyDocument('report', await readFile(join(folder, 'report'), 'utf8'), SITE_KEY),
        token: verifyDocument('token', token ?? '', SITE_KEY),
      }
    },
  }
}

export const SITE_DOCUMENT_FORMATS: Formats = {
  "the operator's trust and orders": describeOrders({
    ...EVERY_KIND,
    limited: { kind: 'plain', terms: OPTIONAL_TERMS },
  }),
  "a site's report and token": describeReport(),
}
