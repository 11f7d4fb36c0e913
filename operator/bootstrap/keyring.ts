// A key's Secret holds the whole state of its rotation. The usual entries have the key in use and a bundle of all
// trusted public keys, which every release can read. Entries that start with `next.` have a key that is not used yet.
import { createPublicKey, generateKeyPairSync, type KeyObject, type X509Certificate } from 'node:crypto'
import { keyId } from '#federation/artifact/dsse.ts'
import { certificateId } from '#federation/wire/endpoint.ts'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import { tryCall } from '#lib/attempt.ts'
import { parseCertificates, parseKeyPair, parsePublicKeys, parseSigningKey } from '#lib/pem.ts'
import type { Secret } from '../kube/resources.ts'
import { createHubCertificates, type ServerCertificates } from './certificates.ts'

export const HUB_TLS_SECRET = 'tributary-hub-tls'
export const SIGNING_SECRET = 'tributary-signing-key'
const NEXT = 'next.'

/** The decoded data of a Secret. */
export type Entries = Readonly<Record<string, string>>

export interface PublicKey {
  readonly id: string
  readonly pem: string
}

export interface KeyKind {
  readonly secret: string
  /** The entry with the trusted public keys. The trust ConfigMap has it under the same name. */
  readonly bundle: string
  /** The entries of one key. */
  readonly entries: readonly string[]
  readonly parseBundle: (pem: string) => PublicKey[]
  /** Returns what nodes must trust to accept the key in these entries. Throws if the key is unusable. */
  readonly identify: (entries: Entries) => PublicKey
  readonly generate: (now: number) => Promise<Entries>
}

const fromKey = (key: KeyObject): PublicKey => ({
  id: keyId(key),
  pem: key.export({ type: 'spki', format: 'pem' }).toString(),
})
const fromCertificate = (ca: X509Certificate): PublicKey => ({ id: certificateId(ca), pem: ca.toString() })

export const KEY_KINDS = {
  signing: {
    secret: SIGNING_SECRET,
    bundle: 'signing.pub',
    entries: ['signing.key'],
    parseBundle: (pem) => parsePublicKeys(pem).map(fromKey),
    identify: (entries) => fromKey(createPublicKey(parseSigningKey(entries['signing.key'] ?? ''))),
    generate: (): Promise<Entries> => {
      const { privateKey, publicKey } = generateKeyPairSync('ed25519')
      const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()
      return Promise.resolve({ 'signing.key': key, 'signing.pub': fromKey(publicKey).pem })
    },
  },
  hub: {
    secret: HUB_TLS_SECRET,
    bundle: 'ca.crt',
    entries: ['tls.crt', 'tls.key'],
    parseBundle: (pem) => parseCertificates(pem).map(fromCertificate),
    identify: (entries) => fromCertificate(findRoot(entries)),
    generate: async (now) => toEntries(await createHubCertificates(now)),
  },
} as const satisfies Record<string, KeyKind>
export type KeyName = keyof typeof KEY_KINDS

/** Takes the last matching CA, because a CA that was renewed with the same key also matches its predecessor. */
function findRoot({
  'tls.crt': cert = '',
  'tls.key': key = '',
  'ca.crt': roots = '',
}: Entries): X509Certificate {
  if ([cert, key, roots].includes('')) throw new Error('expected the entries tls.crt, tls.key and ca.crt')
  const chain = parseCertificates(parseKeyPair(cert, key).cert)
  if (!chain[0]?.checkHost(HUB_SERVER_NAME))
    throw new Error(`tls.crt is not valid for the DNS name ${HUB_SERVER_NAME}`)
  const isIssuedBy = (one: X509Certificate, issuer = one): boolean => one.verify(issuer.publicKey)
  const isLinked = chain.every(
    (one, index) => index + 1 === chain.length || isIssuedBy(one, chain[index + 1]),
  )
  const root = parseCertificates(roots).findLast((ca) => isIssuedBy(ca) && isIssuedBy(chain.at(-1) ?? ca, ca))
  if (root && isLinked) return root
  throw new Error('tls.crt, followed by its intermediates, does not lead to a self-signed CA in ca.crt')
}

/** The certificates that a client checks. The first to expire ends all connections. */
export function listChain(entries: Entries): X509Certificate[] {
  return [...parseCertificates(entries['tls.crt'] ?? ''), findRoot(entries)]
}

export function assertCurrent(entries: Entries, now: number): void {
  const invalid = listChain(entries).find((each) => now < +each.validFromDate || now > +each.validToDate)
  if (invalid)
    throw new Error(`${invalid.subject} is valid only from ${invalid.validFrom} to ${invalid.validTo}`)
}

export interface Keyring {
  readonly trusted: readonly PublicKey[]
  readonly active: PublicKey
  /** Added, but not yet in use. */
  readonly next: PublicKey | undefined
}

export function readKeyring(kind: KeyKind, entries: Entries): Keyring {
  const active = kind.identify(entries)
  const bundle = entries[kind.bundle]
  const trusted = bundle === undefined ? [active] : kind.parseBundle(bundle)
  if (!trusted.some(({ id }) => id === active.id)) throw new Error(`${kind.bundle} lacks the key in use`)
  // A restore leaves the entries of a later rotation behind, but removes their key from the bundle.
  const next = tryCall(() => kind.identify(switchKey(kind, entries)))
  return { trusted, active, next: trusted.find(({ id }) => id === next?.id) }
}

function copyKey(kind: KeyKind, source: Entries, from: string, to: string): Entries {
  return Object.fromEntries(kind.entries.map((name) => [to + name, source[from + name] ?? '']))
}

export function addKey(kind: KeyKind, entries: Entries, added: Entries): Entries {
  const bundle = [...readKeyring(kind, entries).trusted, kind.identify(added)].map(({ pem }) => pem).join('')
  return { ...entries, ...copyKey(kind, added, '', NEXT), [kind.bundle]: bundle }
}

/** Discards the old private key, but keeps trusting what it has signed. */
export function switchKey(kind: KeyKind, entries: Entries): Entries {
  const others = Object.entries(entries).filter(([name]) => !name.startsWith(NEXT))
  return { ...Object.fromEntries(others), ...copyKey(kind, entries, NEXT, '') }
}

/** Makes `kept` the only key. By default, this is the one in use. */
export function retireKeys(kind: KeyKind, entries: Entries, kept = entries): Entries {
  const switched = switchKey(kind, { ...entries, ...copyKey(kind, kept, '', NEXT) })
  return { ...switched, [kind.bundle]: kind.identify(kept).pem }
}

/** Takes a renewed certificate from the user's issuer. It never adds a CA, because nodes must get that first. */
export function renewCertificate(entries: Entries, issued: Entries): Entries {
  const { hub } = KEY_KINDS
  const { active, next } = readKeyring(hub, entries)
  const { id } = hub.identify({
    ...issued,
    'ca.crt': `${issued['ca.crt'] ?? ''}\n${entries['ca.crt'] ?? ''}`,
  })
  if (id === active.id) return { ...entries, ...copyKey(hub, issued, '', '') }
  if (id === next?.id) return { ...entries, ...copyKey(hub, issued, '', NEXT) }
  throw new Error(
    "the certificate is not from the hub's CA; to change the CA, run: kubectl tributary keys rotate hub",
  )
}

export function toEntries({ authority, certificate, key }: ServerCertificates): Entries {
  return { 'ca.crt': authority, 'tls.crt': certificate, 'tls.key': key }
}

export function decodeSecret(secret: Secret | undefined): Entries {
  const data = Object.entries(secret?.data ?? {})
  return Object.fromEntries(data.map(([name, value]) => [name, Buffer.from(value, 'base64').toString()]))
}
