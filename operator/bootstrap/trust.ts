// Creates the hub's certificate and the model signing key. Publishes their public parts to agents in a ConfigMap.
import { generateKeyPairSync } from 'node:crypto'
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
  createHubCertificates,
  createServerCertificates,
  createTwinsCertificates,
  getIssueTime,
  type ServerCertificates,
} from './certificates.ts'
import { toSortedJson } from '#lib/sorted-json.ts'

export const HUB_TLS_SECRET = 'tributary-hub-tls'
export const SIGNING_SECRET = 'tributary-signing-key'
export const CERTIFICATE_KEY_SECRET = 'tributary-certificate-key'
export const TRUST_CONFIG_MAP = 'tributary-trust'

export interface Trust {
  /** PEM of the hub's certificate authority. */
  hubAuthority: string
  /** No pod that started before this time knows that authority. */
  hubAuthorityCreatedAt: number
  /** PEM (SPKI) of the Ed25519 key that signs model versions. */
  signingPublicKey: string
}

export interface TrustOptions {
  client: KubeClient
  namespace: string
  /** Of the created objects. Empty if they outlive the installation. */
  ownerReferences: OwnerReference[]
  now: number
}

/** Reads the existing objects and creates the missing ones. Never replaces a key. */
export async function ensureTrust(options: TrustOptions): Promise<Trust> {
  const tls = await ensureSecret(options, HUB_TLS_SECRET, async () =>
    toEntries(await createHubCertificates(options.now)),
  )
  const signing = await ensureSecret(options, SIGNING_SECRET, () => {
    const pair = generateKeyPairSync('ed25519', {
      privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
      publicKeyEncoding: { type: 'spki', format: 'pem' },
    })
    return Promise.resolve({ 'signing.key': pair.privateKey, 'signing.pub': pair.publicKey })
  })
  const trust = {
    hubAuthority: readSecretEntry(tls, 'ca.crt'),
    // A restored Secret is newer than its certificate, and a user's own certificate may not be backdated.
    hubAuthorityCreatedAt: Math.min(
      getIssueTime(readSecretEntry(tls, 'ca.crt')),
      Date.parse(tls.metadata.creationTimestamp ?? ''),
    ),
    signingPublicKey: readSecretEntry(signing, 'signing.pub'),
  }
  const published = { 'ca.crt': trust.hubAuthority, 'signing.pub': trust.signingPublicKey }
  await ensureConfigMap(options, TRUST_CONFIG_MAP, published)
  return trust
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

function toEntries({ authority, certificate, key }: ServerCertificates): Record<string, string> {
  return { 'ca.crt': authority, 'tls.crt': certificate, 'tls.key': key }
}

async function ensureSecret(
  { client, namespace, ownerReferences }: TrustOptions,
  name: string,
  generate: () => Promise<Record<string, string>>,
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
