// Verifies what the cluster says about a version, and picks the file to download from the signed manifest alone.
import { createPublicKey, type KeyObject } from 'node:crypto'
import { parsePublicKeys } from '#util/pem.ts'
import { EnvelopeError, keyId } from '#federation/artifact/dsse.ts'
import { type ModelVersionManifest, verifyManifest } from '#federation/artifact/manifest.ts'
import type { SignedVersion } from '#federation/wire/subresources.ts'
import { tryCall } from '#util/attempt.ts'
import { type Format, FORMATS } from './formats.ts'
import { describeUntrained, isUntrained } from '#federation/artifact/untrained.ts'

export interface Download {
  readonly file: 'model' | 'tflite'
  readonly digest: string
  readonly size: number
  readonly format: Format
  /** The file is ONNX, and the output is its weights. */
  readonly extractsWeights: boolean
}

/** @param source names the key in the error */
export function parseKeys(pem: string, source: string): KeyObject[] {
  const keys = tryCall(() => parsePublicKeys(pem))
  if (keys) return keys
  // OpenSSL's message does not help.
  const key = tryCall(() => createPublicKey(pem))
  if (key?.asymmetricKeyType === 'ed25519') return [key]
  throw new Error(`${source} is not an Ed25519 public key in PEM format`)
}

/** One key signs all models, so the signature alone does not show that this is the requested version. */
export function verifyVersion(
  signed: SignedVersion,
  keys: readonly KeyObject[],
  wanted: { namespace: string; name: string; version: number | undefined },
): ModelVersionManifest {
  const manifest = verifySignature(signed, keys)
  const describe = ({ namespace, name, version = signed.version }: typeof wanted, uid?: string): string =>
    `version ${version} of ${namespace}/${name} (UID ${uid ?? signed.signedUid})`
  const found = describe(manifest, manifest.uid)
  const expected = describe(wanted)
  if (found !== expected) throw new Error(`the signed manifest is for ${found}; expected ${expected}`)
  // The file itself cannot tell `predict` or another server that its scales are placeholders.
  if (wanted.version === undefined && isUntrained(manifest))
    throw new Error(
      `version ${manifest.version} of ${manifest.name} ${describeUntrained(manifest.untrained ?? [])}. To pull it all the same, add --version ${manifest.version}`,
    )
  return manifest
}

function verifySignature(
  { manifest, version }: SignedVersion,
  keys: readonly KeyObject[],
): ModelVersionManifest {
  try {
    return verifyManifest(Buffer.from(manifest, 'base64'), keys)
  } catch (error) {
    if (!(error instanceof EnvelopeError)) throw error
    throw new Error(
      `version ${version} failed verification with key ${keys.map(keyId).join(' or ')}: ${error.message}`,
      {
        cause: error,
      },
    )
  }
}

/** Returns undefined if neither flag names a format. */
export function chooseFormat({ format, out }: { format?: Format; out?: string }): Format | undefined {
  const implied = FORMATS.find((each) => out?.toLowerCase().endsWith(`.${each}`))
  if (format !== undefined && implied !== undefined && format !== implied)
    throw new Error(`--out ${out} does not fit --format ${format}; change the extension to .${format}`)
  return format ?? implied
}

/** @param omission why the version has no TensorFlow Lite form */
export function chooseDownload(
  { version, model, tflite, format: own }: ModelVersionManifest,
  format: Format = own ?? 'onnx',
  omission = 'only models that start from a .tflite file have one',
): Download {
  if (format === 'tflite') {
    if (tflite) return { file: 'tflite', ...tflite, format, extractsWeights: false }
    throw new Error(`version ${version} has no TensorFlow Lite form: ${omission}`)
  }
  if (format === 'onnx' && own !== undefined)
    throw new Error(`version ${version} has only weights and no graph; use --format ${own}`)
  return { file: 'model', ...model, format, extractsWeights: format === 'safetensors' && own === undefined }
}
