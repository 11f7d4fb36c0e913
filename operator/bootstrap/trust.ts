// Creates the hub's certificate and the model signing key. Publishes their public parts to agents in a ConfigMap.
import { generateSecret } from '#federation/privacy/masking/keys.ts'
import { Key } from '#federation/privacy/masking/messages.ts'
import { TWINS_CA_CONFIG_MAP, TWINS_TLS_SECRET } from '#federation/wire/twins-api.ts'
import type { KubeClient } from '../kube/api.ts'
import { isConflict } from '../kube/errors.ts'
import { configMaps, secrets } from '../kube/resources.ts'
import type { Secret } from '../kube/resources.ts'
import type { OwnerReference } from '../kube/types.ts'
import { API_NAME, API_TLS_SECRET } from '../api/names.ts'
import {
  createServerCertificates,
  createTwinsCertificates,
  getIssueTime,
  type ServerCertificates,
} from './certificates.ts'
import {
  decodeSecret,
  type Entries,
  HUB_TLS_SECRET,
  KEY_KINDS,
  SIGNING_SECRET,
  toEntries,
} from './keyring.ts'
import type { TrustState } from '#federation/wire/generated/tributary.ts'
import { tryCall } from '#util/attempt.ts'
import { toSortedJson } from '#util/sorted-json.ts'

export const CERTIFICATE_KEY_SECRET = 'tributary-certificate-key'
export const TRUST_CONFIG_MAP = 'tributary-trust'
export const TRUST_REPORT = 'tributary-trust-report'

export interface Trust {
  /** PEM of the hub's certificate authorities. There are two during a rotation. */
  hubAuthority: string
  /** The authority of the hub's current certificate. No pod that started before `createdAt` has it in its variable. */
  certificate: { authority: string; createdAt: number }
  /** PEM (SPKI) of the Ed25519 keys that may have signed a model version. */
  signingPublicKey: string
}

/** The JSON in the entry `report` of the ConfigMap TRUST_REPORT. */
export interface TrustReport {
  formatVersion: 1
  issuerSecret?: string | undefined
  /** Absent if the hub did not answer. */
  hub?: TrustState | undefined
}

export interface TrustOptions {
  client: KubeClient
  namespace: string
  /** Of the created objects. Empty if they outlive the installation. */
  ownerReferences: OwnerReference[]
  now: number
}

/** Reads the existing objects and creates the missing ones. Never replaces a key. */
export async function ensureTrust(
  options: TrustOptions,
  getCertificate = () => KEY_KINDS.hub.generate(options.now),
): Promise<Trust> {
  const tls = await ensureSecret(options, HUB_TLS_SECRET, getCertificate)
  const signing = await ensureSecret(options, SIGNING_SECRET, KEY_KINDS.signing.generate)
  const trust = { ...readHubTrust(tls), ...readSigningTrust(signing) }
  await publishTrust(options, trust)
  return trust
}

export function readHubTrust(secret: Secret): Omit<Trust, 'signingPublicKey'> {
  const hubAuthority = readSecretEntry(secret, 'ca.crt')
  const authority = tryCall(() => KEY_KINDS.hub.identify(decodeSecret(secret)).pem) ?? hubAuthority
  // A restored Secret is newer than its certificate, and a user's own certificate may not be backdated.
  const createdAt = Math.min(getIssueTime(authority), Date.parse(secret.metadata.creationTimestamp ?? ''))
  return { hubAuthority, certificate: { authority, createdAt } }
}

/** A user who supplies the key need not supply its public part. */
export function readSigningTrust(secret: Secret): Pick<Trust, 'signingPublicKey'> {
  const entries = decodeSecret(secret)
  const derived = entries['signing.pub'] ?? tryCall(() => KEY_KINDS.signing.identify(entries).pem)
  return { signingPublicKey: derived ?? readSecretEntry(secret, 'signing.pub') }
}

export async function publishTrust(options: TrustOptions, trust: Trust): Promise<void> {
  const published = { 'ca.crt': trust.hubAuthority, 'signing.pub': trust.signingPublicKey }
  await ensureConfigMap(options, TRUST_CONFIG_MAP, published)
}

/** The Ed25519 key that certifies nodes for secure aggregation. The hub neither mounts nor may read its Secret. */
export async function ensureCertificateKey(options: TrustOptions): Promise<string> {
  const secret = await ensureSecret(options, CERTIFICATE_KEY_SECRET, () =>
    Promise.resolve({ 'ed25519.seed': generateSecret() }),
  )
  const key = readSecretEntry(secret, 'ed25519.seed')
  if (Key.safeParse(key).success) return key
  throw new Error(
    `Secret ${options.namespace}/${CERTIFICATE_KEY_SECRET}: ed25519.seed is not 32 bytes in base64url: delete the Secret and restart the operator to regenerate it`,
  )
}

/** The certificate of the aggregated API. The API server verifies the name of its Service. */
export async function ensureApiCertificates(options: TrustOptions): Promise<ServerCertificates> {
  const names = { name: API_NAME, host: `${API_NAME}.${options.namespace}.svc` }
  const secret = await ensureSecret(options, API_TLS_SECRET, async () =>
    toEntries(await createServerCertificates(names, options.now)),
  )
  const read = (key: string): string => readSecretEntry(secret, key)
  return { authority: read('ca.crt'), certificate: read('tls.crt'), key: read('tls.key') }
}

/** The twins API has a CA of its own: the key of the hub's CA is discarded, so that CA cannot sign another name. */
export async function ensureTwinsCertificates(options: TrustOptions): Promise<void> {
  const secret = await ensureSecret(options, TWINS_TLS_SECRET, async () =>
    toEntries(await createTwinsCertificates(options.namespace, options.now)),
  )
  await ensureConfigMap(options, TWINS_CA_CONFIG_MAP, { 'ca.crt': readSecretEntry(secret, 'ca.crt') })
}

export async function requireSecret(
  { client, namespace }: Pick<TrustOptions, 'client' | 'namespace'>,
  name: string,
): Promise<Secret> {
  const secret = await client.get(secrets, { namespace, name })
  if (secret) return secret
  throw new Error(`Secret ${namespace}/${name} does not exist`)
}

/** Fails if the Secret has changed since it was read. Leaves unchanged entries alone. */
export async function writeSecret(client: KubeClient, secret: Secret, entries: Entries): Promise<void> {
  const before = decodeSecret(secret)
  const changed = Object.keys({ ...before, ...entries }).filter((name) => before[name] !== entries[name])
  const encode = (text?: string) => (text === undefined ? null : Buffer.from(text).toString('base64'))
  const data = Object.fromEntries(changed.map((name) => [name, encode(entries[name])]))
  const metadata = { resourceVersion: secret.metadata.resourceVersion }
  if (changed.length > 0) await client.mergePatch(secrets, secret.metadata, { metadata, data })
}

async function ensureSecret(
  { client, namespace, ownerReferences }: TrustOptions,
  name: string,
  generate: () => Promise<Entries>,
): Promise<Secret> {
  const existing = await client.get(secrets, { namespace, name })
  if (existing) return existing
  const data = Object.fromEntries(
    Object.entries(await generate()).map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
  )
  try {
    return await client.create(secrets, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name, namespace, ownerReferences },
      type: 'Opaque',
      data,
    })
  } catch (error) {
    // Another replica created the Secret first; use its key.
    const theirs = isConflict(error) ? await client.get(secrets, { namespace, name }) : undefined
    if (theirs) return theirs
    throw error
  }
}

async function ensureConfigMap(
  { client, namespace, ownerReferences }: TrustOptions,
  name: string,
  data: Record<string, string>,
): Promise<void> {
  const existing = await client.get(configMaps, { namespace, name })
  if (existing && toSortedJson(existing.data ?? {}) === toSortedJson(data)) return
  await client.apply(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace, ownerReferences },
    data,
  })
}

function readSecretEntry(secret: Secret, key: string): string {
  const value = secret.data?.[key]
  if (value === undefined) {
    throw new Error(
      `Secret ${secret.metadata.namespace ?? ''}/${secret.metadata.name} has no entry ${key}: delete the Secret and restart the operator to regenerate it`,
    )
  }
  return Buffer.from(value, 'base64').toString('utf8')
}
