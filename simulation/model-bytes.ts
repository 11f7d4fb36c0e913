// Loads an EdgeModel's local ONNX file and prepares it as the hub's admission would. Never downloads anything.
import { configMapOf, type EdgeModelSpec } from '#crds/edge-model.ts'
import { readBounded } from '#federation/files.ts'
import { DEFAULT_LIMITS } from '#training/model/model.ts'
import { describedModel } from '#training/data/described-model.ts'
import { digestOf } from '#federation/wire/digest.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { FolderRefused } from '#local/folder/refused.ts'
import { dataOf } from '#operator/edge-model/data.ts'
import { bytesIn } from '#operator/kube/config-map.ts'

export async function modelBytes(
  { configMaps, downloads }: Pick<CampaignFolder, 'configMaps' | 'downloads'>,
  { metadata, spec }: Manifest<EdgeModelSpec>,
): Promise<Uint8Array> {
  const { storageUri, digest } = spec.source
  const refuse = (field: string, text: string): never => {
    throw new FolderRefused([`EdgeModel ${JSON.stringify(metadata.name)}: spec.source.${field}: ${text}`])
  }
  const source = configMapOf(storageUri)
  const map = configMaps.find(
    (entry) => entry.metadata.name === source?.name && entry.metadata.namespace === metadata.namespace,
  )
  const file = downloads.get(storageUri)
  const bytes = bytesIn(map, source?.key ?? '') ?? (file && (await readBounded(file, DEFAULT_LIMITS.bytes)))
  if (!bytes)
    return refuse('storageUri', `${storageUri}: no local copy found; put the file next to the manifests`)
  const found = digestOf(bytes)
  if (digest !== undefined && found !== digest)
    refuse('digest', `expected ${digest}, but the local file has ${found}`)
  const data = dataOf(spec)
  return data === '' ? bytes : describedModel(bytes, data)
}
