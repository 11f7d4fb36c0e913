// Finds a model's local file, and describes one that is too large. `check` loads this module, so it must not import the operator.
import { existsSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { computeFileDigest } from '#util/digest.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import { MAX_MODEL_BYTES } from '#training/onnx/max-model-bytes.ts'

export const MAX_CONFIG_MAP_BYTES = 2 ** 20

/** Returns the local file that replaces a download. Without a digest, nothing would show that it is the same file. */
export function findLocalDownload(
  source: EdgeModelSpec['source'],
  searchDirs: readonly string[],
): string | undefined {
  const { storageUri = '', digest } = source ?? {}
  if (digest === undefined || !/^(https|s3|hf):/.test(storageUri)) return undefined
  const name = basename(
    storageUri.startsWith('https:') ? (URL.parse(storageUri)?.pathname ?? '') : storageUri,
  )
  return searchDirs.map((dir) => join(dir, name)).find((path) => name !== '' && existsSync(path))
}

/** Returns what a cluster needs instead of a ConfigMap for this model file, or undefined if the file fits into one. */
export async function describeOversizedModel(file: string): Promise<string | undefined> {
  const { size } = statSync(file)
  if (size <= MAX_CONFIG_MAP_BYTES) return undefined
  if (size > MAX_MODEL_BYTES) return describeTooLarge(file, size)
  const digest = await withFileErrors(file, 'read', () => computeFileDigest(file))
  const source = `{ storageUri: "https://HOST/${basename(file)}", digest: "${digest}" }`
  const problem = `${file} has ${size} bytes, but a ConfigMap holds at most 1 MiB, so this source works only locally`
  return `spec.source.storageUri: ${problem}; for a cluster, put the file on an HTTPS server and set spec.source to ${source}, or use a registry, a bucket or kubectl tributary push (docs/kinds/edgemodel.md#source)`
}

export function describeTooLarge(file: string, size: number): string {
  return `${file} has ${size} bytes, but a model may have at most ${MAX_MODEL_BYTES}; use a smaller model`
}
