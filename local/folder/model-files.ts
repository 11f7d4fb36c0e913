/*
 * Maps storage URIs to local ONNX files. configmap://NAME/KEY is the file KEY next to the manifests, unless the folder
 * defines that ConfigMap. https://HOST/PATH/FILE is the local file FILE if it exists.
 */
import { existsSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { parseConfigMapUri, type EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { readBounded } from '#lib/files/bounded.ts'
import type { ConfigMap } from '#operator/kube/resources.ts'
import { toKey, type KubeObject } from '#operator/kube/types.ts'
import { InvalidFolderError } from './errors.ts'

type Model = KubeObject & { spec: EdgeModelSpec }

const MAX_CONFIG_MAP_BYTES = 2 ** 20

export async function buildModelConfigMaps(
  models: readonly Model[],
  given: readonly ConfigMap[],
  searchDirs: readonly string[],
): Promise<ConfigMap[]> {
  const userDefined = new Set(given.map(({ metadata }) => toKey(metadata)))
  const generated = new Map<string, ConfigMap>()
  for (const model of models) {
    const source = parseConfigMapUri(model.spec.source.storageUri)
    if (!source) continue
    const { name, key } = source
    const metadata = { namespace: model.metadata.namespace, name }
    if (userDefined.has(toKey(metadata))) continue
    const bytes = await readBounded(findModelFile(model, key, searchDirs), MAX_CONFIG_MAP_BYTES)
    const binaryData = {
      ...generated.get(toKey(metadata))?.binaryData,
      [key]: Buffer.from(bytes).toString('base64'),
    }
    generated.set(toKey(metadata), { apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData })
  }
  return [...generated.values()]
}

function findModelFile({ metadata, spec }: Model, key: string, searchDirs: readonly string[]): string {
  const { storageUri } = spec.source
  const field = `EdgeModel ${JSON.stringify(metadata.name)}: spec.source.storageUri: ${storageUri}`
  const files = searchDirs.map((dir) => join(dir, key))
  const file = files.find(existsSync)
  if (file === undefined)
    throw new InvalidFolderError([`${field}: model file not found; expected it at ${files.join(' or ')}`])
  const { size } = statSync(file)
  if (size <= MAX_CONFIG_MAP_BYTES) return file
  const remedy = `use https://HOST/${key} with a digest instead, which a local run still reads from ${file}`
  throw new InvalidFolderError([
    `${field}: ${file} has ${size} bytes, but a ConfigMap holds at most 1 MiB; ${remedy}`,
  ])
}

/** Returns local model files, keyed by the HTTPS URL that they replace. */
export function findLocalDownloads(
  models: readonly Model[],
  searchDirs: readonly string[],
): Map<string, string> {
  return new Map(
    models.flatMap(({ spec: { source } }) => {
      if (!source.storageUri.startsWith('https://')) return []
      const name = basename(new URL(source.storageUri).pathname)
      const file = searchDirs.map((dir) => join(dir, name)).find((path) => name !== '' && existsSync(path))
      return file === undefined ? [] : [[source.storageUri, file] as const]
    }),
  )
}
