// What the operator and a site tell each other. Each document is signed, so the hub can delay it but not change it.
// The text form is `SIGNATURE.JSON`. Readers ignore unknown fields, except in the terms of an assignment.
import * as z from 'zod'
import { tryParseJson } from '#util/attempt.ts'
import { computeDigest } from '#util/digest.ts'
import { toSortedJson } from '#util/sorted-json.ts'
import { createSigner, isSignedBy } from '../privacy/masking/keys.ts'
import { PreflightRequest, PreflightResult } from '../wire/reports/preflight.ts'

/** The hub serves the trust document here without authentication, because it holds only public keys. */
export const SITE_TRUST_PATH = '/v1alpha1/site-trust'
export const MAX_SITE_CAMPAIGNS = 64
export const MAX_SITE_MESSAGE = 512

const formatVersion = z.literal(1)
/** It grows with every change, so that a site can reject an earlier document. */
const serial = z.int().min(0)
const key = z.string().regex(/^[\w-]{43}$/)
// A site names files after these two.
const uid = z.string().regex(/^[A-Za-z0-9-]{1,64}$/)
const name = z.string().regex(/^[a-z0-9][-a-z0-9.]{0,252}$/)
const message = z.string().max(MAX_SITE_MESSAGE)
const rate = z.number().min(1024).optional()
/** How to read the data set, without its location. */
const data = z.record(z.string(), z.unknown())

/** All that the center chooses about a campaign. */
export const Terms = z.strictObject({
  dataset: name,
  data,
  rounds: z.int().min(1),
  /** These fields of the hub's CampaignPlan. */
  plan: z.strictObject({ training: z.unknown(), task: z.unknown(), podLimitBytes: z.unknown() }).partial(),
  model: name.optional(),
  /** The site never trains. It scores each round's model on all its rows, without the plan's protection. */
  isEvaluator: z.literal(true).optional(),
  /** The name of a command that the site has registered. */
  trainer: z.string().max(512).optional(),
  handover: z.strictObject({ modelUid: uid, everyRound: z.boolean() }).optional(),
  bytesPerSecond: rate,
  downloadBytesPerSecond: rate,
})
export type Terms = z.infer<typeof Terms>

const SiteAssignment = z.object({
  uid,
  namespace: name,
  name,
  /** The version that the hub offers before the campaign starts. 0 is the served one. */
  base: z.object({ modelUid: uid, version: z.int().min(0) }).optional(),
  isSuspended: z.boolean(),
  /**
   * The campaign is a retraining, which holds out only a part of the approved tail. This is not among the terms, so an
   * approval covers the copies.
   */
  retrains: z.boolean().optional(),
  /** The center's own words. They are not among the terms. */
  purpose: message.optional(),
  /** Parsed later, so that terms of a newer release affect only their own campaign. */
  terms: z.unknown(),
})
export type SiteAssignment = z.infer<typeof SiteAssignment>

export const SiteProbe = z.object({ id: uid, dataset: name, data, request: PreflightRequest })
export type SiteProbe = z.infer<typeof SiteProbe>

export const SiteProbeAnswer = z.object({
  id: uid,
  result: PreflightResult.optional(),
  refusal: message.optional(),
  /** The site has refused because it lacks the data set, or cannot open it. */
  isMissing: z.boolean().optional(),
})
export type SiteProbeAnswer = z.infer<typeof SiteProbeAnswer>

const SiteAnswer = z.object({
  uid,
  /** The digest of the terms that this answers. */
  terms: z.string().max(71),
  state: z.enum(['Accepted', 'AwaitingApproval', 'Refused']),
  /** Why the site has refused, or why the process of an accepted campaign is not running. */
  message: message.optional(),
  identityKey: key.optional(),
})
export type SiteAnswer = z.infer<typeof SiteAnswer>

const DOCUMENTS = {
  trust: z.object({
    formatVersion,
    serial,
    operatorKey: key,
    authorities: z.string(),
    signingKeys: z.string(),
  }),
  orders: z.object({
    formatVersion,
    serial,
    siteKey: key,
    assignments: z.array(SiteAssignment).max(MAX_SITE_CAMPAIGNS),
    /** The campaigns that have not ended. A site keeps their local state, even while they are not assigned. */
    running: z.array(uid),
    probe: SiteProbe.optional(),
    /**
     * Describes the served models for the site's collector. Each `facts` is a ModelFacts, and is validated when used.
     * The owner need not approve a change to this list.
     */
    models: z.array(z.object({ namespace: name, name, uid, facts: z.unknown() })).optional(),
  }),
  report: z.object({
    formatVersion,
    /** Of the orders that the site has. */
    serial,
    softwareVersion: z.string().max(64),
    serves: z.boolean(),
    collects: z.boolean().optional(),
    answers: z.array(SiteAnswer).max(MAX_SITE_CAMPAIGNS),
    problems: z.array(z.object({ reason: z.string().regex(/^[A-Za-z]{1,64}$/), message })).max(8),
    probe: SiteProbeAnswer.optional(),
  }),
  token: z.object({ site: name, issuedMs: z.int(), campaign: uid.optional() }),
}
type Purpose = keyof typeof DOCUMENTS
export type SiteDocument<Of extends Purpose> = z.infer<(typeof DOCUMENTS)[Of]>
export type SiteTrust = SiteDocument<'trust'>
export type Orders = SiteDocument<'orders'>
export type SiteReport = SiteDocument<'report'>

const SIGNATURE_LENGTH = 86

export type SignDocument = <Of extends Purpose>(purpose: Of, document: SiteDocument<Of>) => string

export function createDocumentSigner(secret: string): SignDocument {
  const sign = createSigner(secret)
  return (purpose, document) => {
    const json = JSON.stringify(document)
    return `${sign([`site-${purpose}`, json])}.${json}`
  }
}

/** Does not verify the signature. Returns undefined if the document is malformed. */
export function peekDocument<Of extends Purpose>(purpose: Of, text: string): SiteDocument<Of> | undefined {
  const value = tryParseJson(text.slice(SIGNATURE_LENGTH + 1))
  return DOCUMENTS[purpose].safeParse(value).data as SiteDocument<Of> | undefined
}

export function verifyDocument<Of extends Purpose>(
  purpose: Of,
  text: string,
  publicKey: string,
): SiteDocument<Of> | undefined {
  const signature = text.slice(0, SIGNATURE_LENGTH)
  const json = text.slice(SIGNATURE_LENGTH + 1)
  return isSignedBy(publicKey, [`site-${purpose}`, json], signature) ? peekDocument(purpose, text) : undefined
}

export const digestValue = (value: unknown): string => computeDigest(Buffer.from(toSortedJson(value ?? null)))

/** The value of `tributary join --trust`. */
export const getFingerprint = (operatorKey: string): string =>
  computeDigest(Buffer.from(operatorKey, 'base64url'))
