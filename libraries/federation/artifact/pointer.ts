// The signed pointer names the version of an exported model that its readers should serve. Version numbers cannot order
// pointers, because a rollback lowers them, so each pointer has a sequence number that only grows.
import type { KeyObject } from 'node:crypto'
import * as z from 'zod'
import { parsePayload, signEnvelope, verifyEnvelope } from './dsse.ts'

export const POINTER_PAYLOAD_TYPE = 'application/vnd.tributary.model-pointer+json'

const FORMAT_VERSION = 1

const File = z.object({
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/, 'is not sha256:<64 hex>'),
  size: z.int().min(1),
})

const ModelPointer = z.object({
  formatVersion: z.literal(FORMAT_VERSION, `is not ${FORMAT_VERSION}: upgrade this program`),
  namespace: z.string().min(1).max(253),
  name: z.string().min(1).max(253),
  /** At least the Unix time of signing, in milliseconds, so that it grows even if the hub loses its volume. */
  sequence: z.int().min(1),
  version: z.int().min(1),
  /** The version's signed manifest. */
  manifest: File,
  model: File,
  created: z.iso.datetime(),
})
export type ModelPointer = z.infer<typeof ModelPointer>

/** Signs a pointer and returns the envelope as JSON. The output is deterministic. */
export function signPointer(pointer: Omit<ModelPointer, 'formatVersion'>, privateKey: KeyObject): Buffer {
  const payload = JSON.stringify(ModelPointer.parse({ formatVersion: FORMAT_VERSION, ...pointer }))
  return signEnvelope(POINTER_PAYLOAD_TYPE, Buffer.from(payload), privateKey)
}

/**
 * Verifies the signature and validates the pointer. Throws EnvelopeError on failure. One key signs all models, so the
 * caller must also check the namespace and the name.
 */
export function verifyPointer(envelope: Uint8Array, trusted: readonly KeyObject[]): ModelPointer {
  return parsePayload(verifyEnvelope(envelope, POINTER_PAYLOAD_TYPE, trusted), ModelPointer, 'pointer')
}
