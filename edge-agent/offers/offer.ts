// An offer is the .tflite file and the signed manifest of the version that a node serves. The file always matches the
// digest in the manifest. The agent has verified the signature, and each device verifies it again.
import * as z from 'zod'

import type { OFFER_PROBLEMS } from '#federation/wire/reports/collector-problems.ts'
import { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { computeDigest, digestHex } from '#util/digest.ts'

import { ReasonedError } from '#util/errors.ts'
import type { ModelName } from '../model-server/store/verify.ts'

type OfferReason = (typeof OFFER_PROBLEMS)[number]

export class OfferError extends ReasonedError<OfferReason> {
  override readonly name = 'OfferError'
}

/** The node's agent. Only AgentUnreachable leaves an existing offer in place. */
export interface OfferSource {
  /** Returns the signed manifest of the active version. */
  readManifest(model: ModelName): Promise<Uint8Array>
  readFile(model: ModelName, file: { readonly digest: string; readonly size: number }): Promise<Uint8Array>
}

export interface OfferedFile {
  readonly digest: string
  readonly bytes: Uint8Array
  readonly isJson: boolean
}

/** Looks up a file by the path of its URL, without the leading slash. */
export type FindFile = (path: string) => OfferedFile | undefined

export interface Offer extends ModelName {
  readonly version: number
  readonly manifest: OfferedFile
  readonly tflite: OfferedFile
}

export const FILES_PATH = 'sha256/'

export const getPath = ({ digest }: OfferedFile): string => FILES_PATH + digestHex(digest)

const Envelope = z.object({ payload: z.string() })

/** Returns `last` if the agent still serves the same manifest. */
export async function readOffer(source: OfferSource, model: ModelName, last?: Offer): Promise<Offer> {
  const envelope = await source.readManifest(model)
  const manifest = { digest: computeDigest(envelope), bytes: envelope, isJson: true }
  if (manifest.digest === last?.manifest.digest) return last
  const { namespace, name, version, tflite } = parseManifest(envelope)
  if (namespace !== model.namespace || name !== model.name)
    throw new OfferError('ModelNotServed', 'the agent does not serve the model')
  if (!tflite) throw new OfferError('NoTfliteForm', `version ${version} has no .tflite form`)
  const bytes =
    tflite.digest === last?.tflite.digest ? last.tflite.bytes : await source.readFile(model, tflite)
  if (computeDigest(bytes) !== tflite.digest)
    throw new OfferError(
      'AgentUnreachable',
      `the .tflite file of version ${version} does not have its signed digest`,
    )
  return { namespace, name, version, manifest, tflite: { digest: tflite.digest, bytes, isJson: false } }
}

function parseManifest(envelope: Uint8Array): ModelVersionManifest {
  try {
    const { payload } = Envelope.parse(JSON.parse(Buffer.from(envelope).toString()))
    return ModelVersionManifest.parse(JSON.parse(Buffer.from(payload, 'base64').toString()))
  } catch {
    throw new OfferError('AgentUnreachable', 'the agent returned no valid manifest')
  }
}

/** @param urls each is followed by the hexadecimal digest of a file to form its URL */
export function formatAnnouncement(offer: Offer, urls: readonly string[]): string {
  const { namespace, name, version } = offer
  const describe = ({ digest, bytes }: OfferedFile) => ({ digest, size: bytes.byteLength })
  const files = { manifest: describe(offer.manifest), tflite: describe(offer.tflite) }
  return JSON.stringify({ formatVersion: 1, namespace, name, version, ...files, urls })
}
