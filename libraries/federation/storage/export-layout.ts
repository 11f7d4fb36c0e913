// Where an export keeps its parts. The hub writes this layout, and `tributary serve` reads it.
import * as z from 'zod'
import { tryParseJson } from '#util/attempt.ts'

export const SIGNED_MANIFEST_FILE = 'manifest.dsse.json'
export const TFLITE_FILE = 'model.tflite'
/** In a bucket, the pointer is beside the version directories. Model servers ignore files there. */
export const POINTER_FILE = 'current.dsse.json'
export const POINTER_TAG = 'current'

/** The layer's descriptor embeds the pointer, so one request reads it, without the registry's storage backend. */
const PointerArtifact = z.object({ layers: z.tuple([z.object({ data: z.string() })]) })

/** Returns the unverified envelope in the OCI manifest of a pointer, or undefined if the manifest is something else. */
export function extractPointer(manifest: Buffer): Buffer | undefined {
  const artifact = PointerArtifact.safeParse(tryParseJson(manifest))
  return artifact.success ? Buffer.from(artifact.data.layers[0].data, 'base64') : undefined
}

export interface StorageLocation {
  readonly scheme: 'oci' | 's3'
  /** A registry's host and port, or a bucket. */
  readonly host: string
  readonly segments: readonly string[]
}

export function parseLocation(uri: string): StorageLocation | undefined {
  const [, scheme, host = '', path = ''] = /^(oci|s3):\/\/([^/]+)\/?(.*)$/.exec(uri) ?? []
  if (scheme !== 'oci' && scheme !== 's3') return undefined
  return { scheme, host, segments: path.split('/').filter((segment) => segment !== '') }
}
