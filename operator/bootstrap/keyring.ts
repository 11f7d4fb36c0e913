// A key's Secret holds the whole state of its rotation. The usual entries have the key in use and a bundle of all
// trusted public keys, which every release can read. Entries that start with `next.` have a key that is not used yet.
import { createPublicKey, generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto'
import { keyId } from '#federation/artifact/dsse.ts'
import { certificateId } from '#federation/wire/endpoint.ts'
import { tryCall } from '#util/attempt.ts'
import { isRoot, parseCertificates, parsePublicKeys, parseSigningKey } from '#util/pem.ts'
import type { Secret } from '../kube/resources.ts'
import { createHubCertificates, type ServerCertificates } from './certificates.ts'
import { listChain, readChain } from './chain.ts'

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
  /** Returns only the entries of the key in use, with a bundle that has no other key. */
  readonly extract: (entries: Entries) => Entries
  /** The public keys of all private keys with which a thief could pass for the key in use. */
  readonly listSigners: (entries: Entries) => KeyObject[]
  readonly generate: (now: number) => Promise<Entries>
}

const fromKey = (key: KeyObject): PublicKey => ({
  id: keyId(key),
  pem: key.export({ type: 'spki', format: 'pem' }),
})
const fromCertificate = (ca: X509Certificate): PublicKey => ({ id: certificateId(ca), pem: ca.toString() })
const derivePublicKey = (entries: Entries): KeyObject =>
  createPublicKey(parseSigningKey(entries['signing.key'] ?? ''))

export const KEY_KINDS = {
  signing: {
    secret: SIGNING_SECRET,
    bundle: 'signing.pub',
    entries: ['signing.key'],
    parseBundle: (pem) => parsePublicKeys(pem).map(fromKey),
    identify: (entries) => fromKey(derivePublicKey(entries)),
    extract: (entries) => ({
      'signing.key': entries['signing.key'] ?? '',
      'signing.pub': fromKey(derivePublicKey(entries)).pem,
    }),
    listSigners: (entries) => [derivePublicKey(entries)],
    generate: (): Promise<Entries> => {
      const { privateKey, publicKey } = generateKeyPairSync('ed25519')
      const key = privateKey.export({ type: 'pkcs8', format: 'pem' })
      return Promise.resolve({ 'signing.key': key, 'signing.pub': fromKey(publicKey).pem })
    },
  },
  hub: {
    secret: HUB_TLS_SECRET,
    bundle: 'ca.crt',
    entries: ['tls.crt', 'tls.key'],
    parseBundle: (pem) => parseCertificates(pem).filter(isRoot).map(fromCertificate),
    identify: (entries) => fromCertificate(readChain(entries).root),
    extract: (entries) => {
      const { path, root } = readChain(entries)
      return toEntries({
        authority: root.toString(),
        certificate: path.join(''),
        key: entries['tls.key'] ?? '',
      })
    },
    listSigners: (entries) => listChain(entries).map(({ publicKey }) => publicKey),
    generate: async (now) => toEntries(await createHubCertificates(now)),
  },
} as const satisfies Record<string, KeyKind>
export type KeyName = keyof typeof KEY_KINDS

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
  const before = entries[kind.bundle] ?? kind.identify(entries).pem
  const bundle = `${before.trimEnd()}\n${kind.identify(added).pem}`
  return { ...entries, ...copyKey(kind, kind.extract(added), '', NEXT), [kind.bundle]: bundle }
}

/** Discards the old private key, but keeps trusting what it has signed. */
export function switchKey(kind: KeyKind, entries: Entries): Entries {
  const others = Object.entries(entries).filter(([name]) => !name.startsWith(NEXT))
  return { ...Object.fromEntries(others), ...copyKey(kind, entries, NEXT, '') }
}

/** Makes `kept` the only key. By default, this is the one in use. */
export function retireKeys(kind: KeyKind, entries: Entries, kept = entries): Entries {
  return { ...switchKey(kind, entries), ...kind.extract(kept) }
}

/** A certificate that was renewed with its old key has a new ID, but locks no thief out. */
export function reusesKey(kind: KeyKind, entries: Entries, added: Entries): boolean {
  const known = [
    ...readKeyring(kind, entries).trusted.map(({ pem }) => createPublicKey(pem)),
    ...[entries, switchKey(kind, entries)].flatMap((each) => tryCall(() => kind.listSigners(each)) ?? []),
  ]
  return kind.listSigners(added).some((key) => known.some((other) => other.equals(key)))
}

/**
 * Takes a renewed certificate from the user's issuer, and its CA if that was renewed with the same key. It never adds
 * another CA, because nodes must get that first.
 */
export function renewCertificate(entries: Entries, issued: Entries): Entries {
  const { hub } = KEY_KINDS
  const { trusted, active, next } = readKeyring(hub, entries)
  const { root } = readChain(issued)
  const renewed = [next ?? active, active].find(({ pem }) => {
    const { subject, publicKey } = new X509Certificate(pem)
    return subject === root.subject && publicKey.equals(root.publicKey)
  })
  if (!renewed)
    throw new Error(
      "the certificate is not from the hub's CA; to change the CA, run: kubectl tributary keys rotate hub",
    )
  const bundle = trusted.map(({ id, pem }) => (id === renewed.id ? root.toString() : pem)).join('')
  return {
    ...entries,
    ...copyKey(hub, hub.extract(issued), '', renewed === active ? '' : NEXT),
    ...(root.validToDate > new X509Certificate(renewed.pem).validToDate && { [hub.bundle]: bundle }),
  }
}

export function toEntries({ authority, certificate, key }: ServerCertificates): Entries {
  return { 'ca.crt': authority, 'tls.crt': certificate, 'tls.key': key }
}

export function decodeSecret(secret: Secret | undefined): Entries {
  const data = Object.entries(secret?.data ?? {})
  return Object.fromEntries(data.map(([name, value]) => [name, Buffer.from(value, 'base64').toString()]))
}
