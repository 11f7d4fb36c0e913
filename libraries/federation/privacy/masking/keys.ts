// Ed25519 signatures and X25519 key agreement on raw 32-byte keys in base64url.
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hkdfSync,
  type KeyObject,
  randomBytes,
  sign,
  verify,
} from 'node:crypto'

import { MaskingError } from './messages.ts'

type Curve = 'Ed25519' | 'X25519'

/** What a signature, digest or derived key is for, and what it is bound to. */
export type Context = readonly [purpose: string, ...fields: unknown[]]

/** The PKCS #8 bytes that precede a raw private key (RFC 8410). */
const PKCS8_PREFIX: Record<Curve, Buffer> = {
  Ed25519: Buffer.from('302e020100300506032b657004220420', 'hex'),
  X25519: Buffer.from('302e020100300506032b656e04220420', 'hex'),
}

/** Any 32 bytes are a valid seed, and a valid private key on both curves. */
export function generateSecret(): string {
  return randomBytes(32).toString('base64url')
}

export function getPublicKey(curve: Curve, secret: string): string {
  return createPublicKey(importSecret(curve, secret)).export({ format: 'jwk' }).x ?? ''
}

/** Parses the secret once, which costs more than a signature. */
export function createSigner(secret: string): (context: Context) => string {
  const key = importSecret('Ed25519', secret)
  return (context) => sign(null, encode(context), key).toString('base64url')
}

export function isSignedBy(publicKey: string, context: Context, signature: string): boolean {
  try {
    return verify(null, encode(context), importPublic('Ed25519', publicKey), fromText(signature))
  } catch {
    return false
  }
}

/** Returns a function that gives the owners of two key pairs the same secret. */
export function createAgreement(secret: string): (publicKey: string) => Buffer {
  const privateKey = importSecret('X25519', secret)
  return (peer) => {
    try {
      return diffieHellman({ privateKey, publicKey: importPublic('X25519', peer) })
    } catch {
      // OpenSSL rejects points of small order, whose shared secret is known to everyone.
      throw new MaskingError(`${peer} is not a usable X25519 key`)
    }
  }
}

export function deriveKey(secret: Uint8Array, context: Context): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, '', hashContext(context), 32))
}

export function hashContext(context: Context): Buffer {
  return createHash('sha256').update(encode(context)).digest()
}

export function fromText(text: string): Buffer {
  return Buffer.from(text, 'base64url')
}

/** JSON keeps fields apart, and the prefix keeps this protocol apart from others and from its next version. */
function encode(context: Context): Buffer {
  return Buffer.from(JSON.stringify(['tributary-masking-v1', ...context]))
}

function importSecret(curve: Curve, secret: string): KeyObject {
  const key = Buffer.concat([PKCS8_PREFIX[curve], fromText(secret)])
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' })
}

function importPublic(crv: Curve, x: string): KeyObject {
  return createPublicKey({ key: { kty: 'OKP', crv, x }, format: 'jwk' })
}
