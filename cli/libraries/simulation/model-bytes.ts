// Loads an EdgeModel's local ONNX file and prepares it as the hub's admission would. Never downloads anything.
import { parseConfigMapUri, type EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { readBounded } from '#util/files/bounded.ts'
import { DEFAULT_LIMITS } from '#training/onnx/read.ts'
import { prepareForServing } from '#training/data/data.ts'
import { toOnnx } from '#training/tflite/import.ts'
import { computeDigest } from '#util/digest.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { inField } from '#local/folder/finding.ts'
import { getLocalUri } from '#local/folder/stand-ins.ts'
import { toPublicUri } from '#federation/artifact/origin.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { getConfigMapBytes } from '#operator/kube/config-map.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'

type Sources = Pick<CampaignFolder, 'configMaps' | 'downloads'>

export async function loadModelBytes(sources: Sources, model: Manifest<EdgeModelSpec>): Promise<Uint8Array> {
  const data = serializeDataSpec(model.spec)
  return prepareForServing(toOnnx(await loadSourceBytes(sources, model), data), data)
}

/** Returns the file as it is, in any format. */
export async function loadSourceBytes(
  { configMaps, downloads }: Sources,
  model: Manifest<EdgeModelSpec>,
): Promise<Uint8Array> {
  const { metadata, spec } = model
  const storageUri = getLocalUri(model)
  const digest = spec.source?.digest
  const fail = (field: string, text: string): never => {
    throw new InvalidFolderError([inField(model, `spec.source.${field}`, text)])
  }
  const source = parseConfigMapUri(storageUri)
  const map = configMaps.find(
    (entry) => entry.metadata.name === source?.name && entry.metadata.namespace === metadata.namespace,
  )
  const file = downloads.get(storageUri)
  const bytes =
    getConfigMapBytes(map, source?.key ?? '') ?? (file && (await readBounded(file, DEFAULT_LIMITS.bytes)))
  if (!bytes)
    return fail(
      'storageUri',
      `${toPublicUri(storageUri)}: no local copy found; put the file next to the manifests, and set spec.source.digest if the source is remote`,
    )
  const found = computeDigest(bytes)
  if (digest !== undefined && found !== digest)
    fail('digest', `expected ${digest}, but the local file has ${found}`)
  return bytes
}

/** Returns undefined unless the ONNX file descends from a quantized source. */
export function getQuantization(
  onnx: Uint8Array,
  model: Manifest<EdgeModelSpec> | undefined,
): EdgeModelSpec['quantization'] {
  return readRecord(onnx) && (model?.spec.quantization ?? {})
}
