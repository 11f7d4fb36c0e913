/*
 * Maps storage URIs to local ONNX files. configmap://NAME/KEY is the file KEY next to the manifests, unless the folder
 * defines that ConfigMap. https://HOST/PATH/FILE is the local file FILE if it exists.
 */
import { existsSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { configMapOf, type EdgeModelSpec } from '#crds/edge-model.ts'
import { readBounded } from '#federation/files.ts'
import type { ConfigMap } from '#operator/kube/resources.ts'
import { keyOf, type KubeObject } from '#operator/kube/types.ts'
import { FolderRefused } from './refused.ts'

type Model = KubeObject & { spec: EdgeModelSpec }

/** The API server's size limit for a ConfigMap. */
const MOST_CONFIG_MAP_BYTES = 2 ** 20

/** @param places directories to search, in order */
export async function configMapsOf(
  models: readonly Model[],
  given: readonly ConfigMap[],
  places: readonly string[],
): Promise<ConfigMap[]> {
  const theirs = new Set(given.map(({ metadata }) => keyOf(metadata)))
  const made = new Map<string, ConfigMap>()
  for (const model of models) {
    const source = configMapOf(model.spec.source.storageUri)
    if (!source) continue
    const { name, key } = source
    const metadata = { namespace: model.metadata.namespace, name }
    if (theirs.has(keyOf(metadata))) continue
    const bytes = await readBounded(fileOf(model, key, places), MOST_CONFIG_MAP_BYTES)
    const binaryData = {
      ...made.get(keyOf(metadata))?.binaryData,
      [key]: Buffer.from(bytes).toString('base64'),
    }
    made.set(keyOf(metadata), { apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData })
  }
  return [...made.values()]
}

function fileOf({ metadata, spec }: Model, key: string, places: readonly string[]): string {
  const { storageUri } = spec.source
  const field = `EdgeModel ${JSON.stringify(metadata.name)}: spec.source.storageUri: ${storageUri}`
  const files = places.map((place) => join(place, key))
  const file = files.find(existsSync)
  if (file === undefined)
    throw new FolderRefused([`${field}: model file not found; expected it at ${files.join(' or ')}`])
  const { size } = statSync(file)
  if (size <= MOST_CONFIG_MAP_BYTES) return file
  const remedy = `use https://HOST/${key} with a digest instead, which a local run still reads from ${file}`
  throw new FolderRefused([
    `${field}: ${file} has ${size} bytes, but a ConfigMap holds at most 1 MiB; ${remedy}`,
  ])
}

/** Returns local model files, keyed by the HTTPS URL that they replace. */
export function downloadsOf(models: readonly Model[], places: readonly string[]): Map<string, string> {
  return new Map(
    models.flatMap(({ spec: { source } }) => {
      if (!source.storageUri.startsWith('https://')) return []
      const name = basename(new URL(source.storageUri).pathname)
      const file = places.map((place) => join(place, name)).find((path) => name !== '' && existsSync(path))
      return file === undefined ? [] : [[source.storageUri, file] as const]
    }),
  )
}
