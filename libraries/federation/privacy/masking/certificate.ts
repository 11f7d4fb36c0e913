// The operator's statement that a key belongs to a node's training pod in a campaign. The text form is
// `POD_UID.KEY.SIGNATURE`; campaign and node are signed but left out, because every reader knows them.
import { LruMap } from '#util/lru-map.ts'

import { type Context, createSigner, isSignedBy } from './keys.ts'

interface Holder {
  readonly campaign: string
  readonly node: string
}

export interface Identity extends Holder {
  readonly podUid: string
  /** The public half of the node's Ed25519 identity key. */
  readonly key: string
}

const CERTIFICATE = /^([\w-]{1,64})\.([\w-]{43})\.([\w-]{86})$/

/** Ed25519 is deterministic, so an identity always gets the same certificate and plans stay unchanged. */
export function createIssuer(operatorSecret: string): (identity: Identity) => string {
  const sign = createSigner(operatorSecret)
  return (identity) => `${identity.podUid}.${identity.key}.${sign(toContext(identity))}`
}

/** Does not verify the certificate. */
export function readCertifiedKey(certificate: string): string | undefined {
  return CERTIFICATE.exec(certificate)?.[2]
}

/** Enough for the peers of many groups, in less than a megabyte. */
const MAX_VERIFIED = 1024
/** Caches successful verifications by all their inputs, because a pod sees the same certificates in every round. */
const verified = new LruMap<true>(MAX_VERIFIED)

export function isIssuedBy(operatorKey: string, certificate: string, { campaign, node }: Holder): boolean {
  const [, podUid, key, signature] = CERTIFICATE.exec(certificate) ?? []
  if (podUid === undefined || key === undefined || signature === undefined) return false
  const inputs = JSON.stringify([operatorKey, certificate, campaign, node])
  const isValid =
    verified.has(inputs) || isSignedBy(operatorKey, toContext({ campaign, node, podUid, key }), signature)
  if (isValid) verified.set(inputs, true)
  return isValid
}

function toContext({ campaign, node, podUid, key }: Identity): Context {
  return ['certificate', campaign, node, podUid, key]
}

/** The termination message with which an init container reports its public key to the operator. */
export function formatKeyReport(key: string): string {
  return `tributary-identity-v1:${key}`
}

export function parseKeyReport(report: string): string | undefined {
  return /^tributary-identity-v1:([\w-]{43})$/.exec(report)?.[1]
}
