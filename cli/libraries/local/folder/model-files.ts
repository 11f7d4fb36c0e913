/*
 * Maps storage URIs to local model files. configmap://NAME/KEY is the file KEY next to the manifests, unless the folder
 * defines that ConfigMap; locally, the file may exceed a ConfigMap's size. An https, s3 or hf source with a digest is the
 * local file of the same name, if that exists.
 */
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseConfigMapUri, type EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { readBounded } from '#util/files/bounded.ts'
import type { ConfigMap } from '#operator/kube/resources.ts'
import { toKey, type KubeObject } from '#operator/kube/types.ts'
import { MAX_MODEL_BYTES } from '#training/onnx/max-model-bytes.ts'
import { InvalidFolderError } from './errors.ts'
import { inField } from './finding.ts'
import {
  describeOversizedModel,
  describeTooLarge,
  findLocalDownload,
  MAX_CONFIG_MAP_BYTES,
} from './model-size.ts'
import { describeStandIn, findStandIn, getLocalUri } from './stand-ins.ts'

type Model = KubeObject & { spec: EdgeModelSpec }

export interface ModelFiles {
  /** The given models. Those with a stand-in have its URI as their source. */
  readonly models: readonly Model[]
  /** Includes ConfigMaps generated from model files next to the manifests. */
  readonly configMaps: readonly ConfigMap[]
  /** Local model files, keyed by the storageUri that they replace: a remote one, or a ConfigMap too small for them. */
  readonly downloads: ReadonlyMap<string, string>
  /** One message per model that has a stand-in, or is too large for its ConfigMap. */
  readonly warnings: readonly string[]
}

/** `given` are the ConfigMaps that the folder defines. Throws InvalidFolderError or FileError. */
export async function findModelFiles(
  models: readonly Model[],
  given: readonly ConfigMap[],
  searchDirs: readonly string[],
): Promise<ModelFiles> {
  const userDefined = new Set(given.map(({ metadata }) => toKey(metadata)))
  const generated = new Map<string, ConfigMap>()
  const downloads = findLocalDownloads(models, searchDirs)
  const warnings: string[] = []
  const localModels = models.map((model) => {
    const file = findStandIn(model, searchDirs)
    const storageUri = getLocalUri(model)
    if (file === undefined) return model
    downloads.set(storageUri, file)
    warnings.push(describeStandIn(model, file))
    return { ...model, spec: { ...model.spec, source: { ...model.spec.source, storageUri } } }
  })
  for (const model of models) {
    const storageUri = getLocalUri(model)
    const source = parseConfigMapUri(storageUri)
    if (!source) continue
    const { name, key } = source
    const metadata = { namespace: model.metadata.namespace, name }
    if (userDefined.has(toKey(metadata))) continue
    const file = findModelFile(model, key, searchDirs)
    const warning = await describeOversizedModel(file)
    if (warning === undefined) {
      const content = Buffer.from(await readBounded(file, MAX_CONFIG_MAP_BYTES)).toString('base64')
      const binaryData = { ...generated.get(toKey(metadata))?.binaryData, [key]: content }
      generated.set(toKey(metadata), { apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData })
    } else {
      downloads.set(storageUri, file)
      warnings.push(`EdgeModel ${JSON.stringify(model.metadata.name)}: warning: ${warning}`)
    }
  }
  return { models: localModels, configMaps: [...given, ...generated.values()], downloads, warnings }
}

function findModelFile(model: Model, key: string, searchDirs: readonly string[]): string {
  const toError = (text: string): Error =>
    new InvalidFolderError([inField(model, 'spec.source.storageUri', `${getLocalUri(model)}: ${text}`)])
  const files = searchDirs.map((dir) => join(dir, key))
  const file = files.find(existsSync)
  if (file === undefined) throw toError(`model file not found; expected it at ${files.join(' or ')}`)
  const { size } = statSync(file)
  if (size > MAX_MODEL_BYTES) throw toError(describeTooLarge(file, size))
  return file
}

function findLocalDownloads(models: readonly Model[], searchDirs: readonly string[]): Map<string, string> {
  return new Map(
    models.flatMap(({ spec: { source } }) => {
      const file = findLocalDownload(source, searchDirs)
      return !source || file === undefined ? [] : [[source.storageUri, file] as const]
    }),
  )
}
