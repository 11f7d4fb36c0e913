// Serves a version's signed manifest, or a range of one of its files. Files are named by version and never by digest,
// so a request cannot reach a blob of another model.
import { createPublicKey, type KeyObject } from 'node:crypto'
import { open } from 'node:fs/promises'
import * as z from 'zod'
import { type Live, resolveLive } from '#util/live.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { MAX_TRANSFER_BYTES, type SignedVersion } from '#federation/wire/subresources.ts'
import { readExactly } from '#util/safetensors/file.ts'
import type { Model } from '../../models/stored-model.ts'
import { integer, parseParameters } from './parameters.ts'

export interface PullContext {
  readonly blobs: BlobStore
  readonly signingKey: Live<KeyObject>
}

const Parameters = z.strictObject({
  version: integer.optional(),
  file: z.enum(['model', 'tflite']).optional(),
  offset: integer.default(0),
  length: integer.pipe(z.int().min(1).max(MAX_TRANSFER_BYTES)).default(MAX_TRANSFER_BYTES),
})

export async function pull(
  { blobs, signingKey }: PullContext,
  model: Model,
  parameters: Record<string, string>,
): Promise<SignedVersion | Buffer> {
  const { version, file, ...range } = parseParameters(Parameters, parameters)
  const record = findVersion(model, version ?? getStableVersion(model))
  if (file === 'model') return readRange(blobs, record, range)
  if (file === 'tflite') {
    if (record.tflite) return readRange(blobs, record.tflite, range)
    throw new RequestError('missing', 'FormatMissing', `version ${record.version} has no .tflite file`)
  }
  return {
    uid: model.plan.uid,
    signedUid: model.signedUid,
    version: record.version,
    manifest: (await blobs.read(record.manifest.digest)).toString('base64'),
    publicKey: createPublicKey(resolveLive(signingKey)).export({ type: 'spki', format: 'pem' }),
    tfliteOmission: record.tfliteOmission,
  }
}

/** The version on nodes that no rollout step has reached; 0 if the model has none. */
export function getStableVersion({ rollout, latest }: Model): number {
  const stable = rollout?.state?.stable ?? 0
  return stable > 0 ? stable : (latest?.version ?? 0)
}

function findVersion(model: Model, version: number): VersionRecord {
  const matches = (each: { version: number }): boolean => each.version === version
  const record = model.versions.find(matches)
  if (record) return record
  if (model.pruned.some(matches)) {
    const detail = `version ${version} was pruned; spec.revisionHistoryLimit sets how many versions are kept`
    throw new RequestError('gone', 'VersionPruned', detail)
  }
  if (model.history.record.lost.some(matches))
    throw new RequestError('gone', 'VersionLost', `the hub has lost version ${version}`)
  const detail = model.latest
    ? `there is no version ${version}; the newest is ${model.latest.version}`
    : 'the model has no version yet; its conditions tell why'
  throw new RequestError('missing', 'VersionUnknown', detail)
}

async function readRange(
  blobs: BlobStore,
  { digest, size }: BlobReference,
  { offset, length }: { offset: number; length: number },
): Promise<Buffer> {
  if (offset >= size)
    throw new RequestError('invalid', 'BadRequest', `offset is ${offset}, but the file has ${size} bytes`)
  await using file = await open(blobs.path(digest))
  const bytes = Buffer.alloc(Math.min(length, size - offset))
  await readExactly(file, bytes, offset)
  return bytes
}
