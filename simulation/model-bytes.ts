// Loads an EdgeModel's local ONNX file and prepares it as the hub's admission would. Never downloads anything.
import { parseConfigMapUri, type EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { readBounded } from '#lib/files/bounded.ts'
import { DEFAULT_LIMITS } from '#training/onnx/read.ts'
import { prepareForServing } from '#training/data/data.ts'
import { computeDigest } from '#lib/digest.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { getConfigMapBytes } from '#operator/kube/config-map.ts'

type Sources = Pick<CampaignFolder, 'configMaps' | 'downloads'>

export async function loadModelBytes(sources: Sources, model: Manifest<EdgeModelSpec>): Promise<Uint8Array> {
  return prepareForServing(await loadSourceBytes(sources, model), serializeDataSpec(model.spec))
}

/** Returns the file as it is, in any format. */
export async function loadSourceBytes(
  { configMaps, downloads }: Sources,
  { metadata, spec }: Manifest<EdgeModelSpec>,
): Promise<Uint8Array> {
  const { storageUri, digest } = spec.source
  const fail = (field: string, text: string): never => {
    throw new InvalidFolderError([
      `EdgeModel ${JSON.stringify(metadata.name)}: spec.source.${field}: ${text}`,
    ])
  }
  const source = parseConfigMapUri(storageUri)
  const map = configMaps.find(
    (entry) => entry.metadata.name === source?.name && entry.metadata.namespace === metadata.namespace,
  )
  const file = downloads.get(storageUri)
  const bytes =
    getConfigMapBytes(map, source?.key ?? '') ?? (file && (await readBounded(file, DEFAULT_LIMITS.bytes)))
  if (!bytes)
    return fail('storageUri', `${storageUri}: no local copy found; put the file next to the manifests`)
  const found = computeDigest(bytes)
  if (digest !== undefined && found !== digest)
    fail('digest', `expected ${digest}, but the local file has ${found}`)
  return bytes
}
