// DSSE 1.0 (Dead Simple Signing Envelope) with Ed25519. The signature covers the payload type and the exact payload
// bytes. This prevents type confusion and needs no canonicalization. Key IDs are OpenSSH fingerprints, as in the Go
// library that cosign and in-toto use.
import { createHash, createPublicKey, sign, verify, type KeyObject } from 'node:crypto'
import * as z from 'zod'
import { tryCall, tryParseJson } from '#util/attempt.ts'
import { requireEd25519 } from '#util/pem.ts'

/** A typical manifest is a few hundred bytes, and its metrics are bounded. */
export const MAX_ENVELOPE_BYTES = 256 * 1024
const MAX_SIGNATURES = 8

/** DSSE requires accepting both the standard and the URL-safe alphabet. Buffer decodes both. */
const base64 = z.string().regex(/^(?:[\w+/-]{4})*(?:[\w+/-]{2}==|[\w+/-]{3}=)?$/, 'is not base64')

const Envelope = z.object({
  payloadType: z.string().min(1).max(255),
  payload: base64,
  signatures: z
    .array(z.object({ keyid: z.string().max(128).optional(), sig: base64 }))
    .min(1, 'holds no signature')
    .max(MAX_SIGNATURES),
})

/** The envelope is malformed or its signature does not verify. */
export class EnvelopeError extends Error {
  override name = 'EnvelopeError'
}

/** Returns the bytes that DSSE signs. */
export function preAuthenticationEncoding(payloadType: string, payload: Uint8Array): Buffer {
  const type = Buffer.from(payloadType, 'utf8')
  return Buffer.concat([
    Buffer.from(`DSSEv1 ${type.byteLength} `),
    type,
    Buffer.from(` ${payload.byteLength} `),
    payload,
  ])
}

/** Returns the key's OpenSSH SHA-256 fingerprint. Go verifiers need this exact key ID; Tributary ignores it. */
export function keyId(key: KeyObject): string {
  const publicKey = key.type === 'public' ? key : createPublicKey(key)
  const { x = '' } = publicKey.export({ format: 'jwk' })
  const fields = [Buffer.from('ssh-ed25519'), Buffer.from(x, 'base64url')]
  const hash = createHash('sha256')
  for (const field of fields) hash.update(lengthPrefix(field)).update(field)
  return `SHA256:${hash.digest('base64').replace(/=+$/, '')}`
}

function lengthPrefix(field: Uint8Array): Buffer {
  const length = Buffer.alloc(4)
  length.writeUInt32BE(field.byteLength)
  return length
}

/** Signs a payload and returns the envelope as JSON. The output is deterministic. */
export function signEnvelope(payloadType: string, payload: Uint8Array, privateKey: KeyObject): Buffer {
  requireEd25519(privateKey)
  const sig = sign(null, preAuthenticationEncoding(payloadType, payload), privateKey).toString('base64')
  const envelope = {
    payloadType,
    payload: Buffer.from(payload).toString('base64'),
    signatures: [{ keyid: keyId(privateKey), sig }],
  }
  return Buffer.from(JSON.stringify(envelope))
}

/** Returns the payload when one of the trusted keys signed it; throws EnvelopeError otherwise. */
export function verifyEnvelope(
  bytes: Uint8Array,
  payloadType: string,
  trusted: readonly KeyObject[],
): Buffer {
  const envelope = parseEnvelope(bytes)
  if (envelope.payloadType !== payloadType) {
    throw new EnvelopeError(
      `the envelope's payloadType is "${envelope.payloadType}"; expected "${payloadType}"`,
    )
  }
  const payload = Buffer.from(envelope.payload, 'base64')
  if (trusted.some((key) => hasSigned(key, envelope))) return payload
  const signers = envelope.signatures.map((signature) => signature.keyid ?? 'unnamed').join(', ')
  throw new EnvelopeError(
    `no signature (by ${signers}) verifies with a trusted key (${trusted.map(keyId).join(', ') || 'none'})`,
  )
}

/** Does not verify a signature. Throws EnvelopeError if the envelope is malformed. */
export const peekPayload = (bytes: Uint8Array): Buffer => Buffer.from(parseEnvelope(bytes).payload, 'base64')

/** Returns the first of the keys that signed the envelope, if any. */
export function findSigner(bytes: Uint8Array, keys: readonly KeyObject[]): KeyObject | undefined {
  const envelope = tryCall(() => parseEnvelope(bytes))
  return envelope && keys.find((key) => hasSigned(key, envelope))
}

/** Ignores the key IDs, which DSSE does not authenticate. */
function hasSigned(key: KeyObject, { payloadType, payload, signatures }: z.infer<typeof Envelope>): boolean {
  requireEd25519(key)
  const signed = preAuthenticationEncoding(payloadType, Buffer.from(payload, 'base64'))
  return signatures.some(({ sig }) => verify(null, signed, key, Buffer.from(sig, 'base64')))
}

function parseEnvelope(bytes: Uint8Array): z.infer<typeof Envelope> {
  if (bytes.byteLength > MAX_ENVELOPE_BYTES) {
    throw new EnvelopeError(
      `the envelope has ${bytes.byteLength} bytes; at most ${MAX_ENVELOPE_BYTES} are read`,
    )
  }
  let json: unknown
  try {
    json = JSON.parse(Buffer.from(bytes).toString('utf8'))
  } catch {
    throw new EnvelopeError('the envelope is not JSON')
  }
  const result = Envelope.safeParse(json)
  if (!result.success) throw new EnvelopeError(`the envelope is malformed: ${formatFirstIssue(result.error)}`)
  return result.data
}

export function formatFirstIssue(error: z.ZodError): string {
  const issue = error.issues[0]
  return issue ? `${issue.path.join('.') || 'the document'}: ${issue.message}` : 'unknown'
}

/** Validates a verified JSON payload. Throws EnvelopeError on failure. */
export function parsePayload<Value>(payload: Buffer, schema: z.ZodType<Value>, what: string): Value {
  const json = tryParseJson(payload)
  if (json === undefined) throw new EnvelopeError(`the signed ${what} is not JSON`)
  const result = schema.safeParse(json)
  if (!result.success)
    throw new EnvelopeError(`the signed ${what} is malformed: ${formatFirstIssue(result.error)}`)
  return result.data
}
