// Reads keys and certificates in PEM. During a rotation, a file holds several of them.
import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { tryCall } from './attempt.ts'

function parseBlocks<T>(pem: string, label: string, parse: (block: string) => T, expected: string): T[] {
  // A block without its end counts too, so that a truncated file is an error and not a shorter list.
  const blocks = pem.match(new RegExp(`-----BEGIN ${label}-----[^-]*(-----END ${label}-----)?`, 'g')) ?? []
  const parsed = blocks.flatMap((block) => tryCall(() => parse(block)) ?? [])
  if (parsed.length > 0 && parsed.length === blocks.length) return parsed
  throw new Error(`expected ${expected} in PEM`)
}

export function parseCertificates(pem: string): X509Certificate[] {
  return parseBlocks(pem, 'CERTIFICATE', (block) => new X509Certificate(block), 'X.509 certificates')
}

export function isRoot(certificate: X509Certificate): boolean {
  return certificate.verify(certificate.publicKey)
}

export function parsePublicKeys(pem: string): KeyObject[] {
  return parseBlocks(
    pem,
    'PUBLIC KEY',
    (block) => requireEd25519(createPublicKey(block)),
    'Ed25519 public keys',
  )
}

export function parseSigningKey(pem: string): KeyObject {
  const key = tryCall(() => requireEd25519(createPrivateKey(pem)))
  if (key) return key
  throw new Error(
    'expected an unencrypted Ed25519 private key in PEM, as from: openssl genpkey -algorithm ed25519',
  )
}

export function requireEd25519(key: KeyObject): KeyObject {
  if (key.asymmetricKeyType === 'ed25519') return key
  throw new TypeError(
    `the key is ${key.asymmetricKeyType ?? key.type}; model versions are signed with ed25519`,
  )
}

/** Throws unless a TLS server can use the certificate with the key. */
export function parseKeyPair(cert: string, key: string): { cert: string; key: string } {
  // createSecureContext() alone accepts empty files and a key of the wrong type.
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw new Error('the key does not match the certificate')
  createSecureContext({ cert, key })
  return { cert, key }
}
