// The signed version manifest binds a model version's identity to its file digest, provenance and metrics.
import type { KeyObject } from 'node:crypto'
import * as z from 'zod'
import { Coverage } from '../wire/reports/coverage.ts'
import { QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'
import { parsePayload, signEnvelope, verifyEnvelope } from './dsse.ts'
import { ModelFormat } from './model-format.ts'
import { ImportEntry, VersionOrigin } from './origin.ts'
import { VersionPrivacy } from './privacy.ts'
import { UntrainedParts } from './untrained.ts'

export const MANIFEST_PAYLOAD_TYPE = 'application/vnd.tributary.model-version+json'

const digest = z.string().regex(/^sha256:[0-9a-f]{64}$/, 'is not sha256:<64 hex>')
const count = z.int().min(0)

export const ModelVersionManifest = z.object({
  namespace: z.string().min(1).max(253),
  name: z.string().min(1).max(253),
  version: z.int().min(1),
  /** The EdgeModel's UID, as a recreated EdgeModel restarts at version 1. Builds up to commit 9a42cf6 omit it. */
  uid: z.string().min(1).max(64).optional(),
  /** The self-contained model file. */
  model: z.object({ digest, size: z.int().min(1) }),
  /** Absent for ONNX. */
  format: ModelFormat.optional(),
  /** The TensorFlow Lite form, which `extractTflite` derives from the model file. Absent if there is none. */
  tflite: z.object({ digest, size: z.int().min(1) }).optional(),
  /** Only for a quantized source. Unless the version's form is offered, `tflite` is that of an earlier version. */
  quantization: QuantizationVerdict.optional().catch(undefined),
  /** Digest of the version that training started from. Absent for a user-supplied version. */
  parent: digest.optional(),
  created: z.iso.datetime(),
  /** Sample-weighted mean over the participants' held-out samples. */
  metrics: z.record(z.string().max(128), z.number()),
  /** Absent if the metrics cover all eligible nodes, and in manifests of 0.4.0 and older. */
  coverage: Coverage.optional().catch(undefined),
  /** Number of contributing participants. Their identities are never recorded. */
  participants: count,
  samples: count,
  /** The campaign's UID and the round. Absent for a user-supplied version. */
  campaign: z.string().min(1).max(64).optional(),
  round: z.int().min(1).optional(),
  /** Absent for a trained version, and in manifests of 0.2.0 and older. */
  origin: VersionOrigin.optional(),
  /** The model's earlier imports, so that a hub that recovers from the nodes does not repeat one. */
  imports: z.array(ImportEntry).optional(),
  parameterCount: count.optional(),
  /** Unless it is empty, agents refuse requests. Absent if a campaign trained everything, and in manifests of 0.6.0. */
  untrained: UntrainedParts.optional(),
  /** Absent if no campaign in the ancestry had a guarantee. A later format must not keep an agent from serving. */
  privacy: VersionPrivacy.optional().catch(undefined),
})
export type ModelVersionManifest = z.infer<typeof ModelVersionManifest>

/** Signs a manifest and returns the envelope as JSON. */
export function signManifest(manifest: ModelVersionManifest, privateKey: KeyObject): Buffer {
  const payload = Buffer.from(JSON.stringify(ModelVersionManifest.parse(manifest)))
  return signEnvelope(MANIFEST_PAYLOAD_TYPE, payload, privateKey)
}

/** Verifies the signature and validates the manifest. Throws EnvelopeError on failure. */
export function verifyManifest(envelope: Uint8Array, trusted: readonly KeyObject[]): ModelVersionManifest {
  return parsePayload(
    verifyEnvelope(envelope, MANIFEST_PAYLOAD_TYPE, trusted),
    ModelVersionManifest,
    'manifest',
  )
}
