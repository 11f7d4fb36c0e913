// Identifies a model by what training leaves unchanged: its graph, its frozen weights and its data description. Owners
// write this digest into their policies, so it must not depend on the compiled graphs, which differ between releases.
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { publishModel } from '#training/onnx/publish.ts'
import { digestValue } from '#federation/sites/documents.ts'
import { computeDigest } from '#lib/digest.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { TrainingManifest } from '#training/manifest.ts'
import { DATA_KEY } from '#training/onnx/proto/metadata.ts'
import {
  CENTERS,
  LABEL_CENTERS,
  LABEL_WIDTHS,
  SUBSTITUTES,
  WIDTHS,
} from '#training/onnx/proto/scale-names.ts'
import { decodeModel } from '#training/onnx/read.ts'
import { FORM_KEY } from '#training/tflite/recipe.ts'

const SCALES = [CENTERS, WIDTHS, SUBSTITUTES, LABEL_CENTERS, LABEL_WIDTHS]
/** They hold the .tflite form of each version, which a site never computes with. */
const isOfForm = (key: string): boolean => key.startsWith(FORM_KEY) || key === 'tributary.quantization'

/** @param manifest absent for an Evaluation task, in which all weights are frozen */
export async function identifyModel(
  file: Uint8Array,
  manifest: TrainingManifest | undefined,
): Promise<{ digest: string; operators: string }> {
  if (!manifest)
    return { digest: computeDigest(file), operators: countOperators(decodeModel(file).graph?.node) }
  // Publishing also rewrites the graph, as it has done for every trained version.
  const model = decodeModel(await publishModel(file, manifest, new Uint8Array(4 * manifest.parameterCount)))
  const nodes = model.graph?.node ?? []
  for (const { opType, output, attribute } of nodes) {
    const isScale = opType === 'Constant' && SCALES.some((name) => output[0]?.startsWith(name))
    for (const { t } of isScale ? attribute : []) if (t) t.rawData = new Uint8Array()
  }
  const metadata = model.metadataProps
    .filter(({ key }) => key !== DATA_KEY && !isOfForm(key))
    .map(({ key, value }) => [key, value])
  const description = { ...descriptionIn(file), anomaly: undefined, threshold: undefined }
  const graph = computeDigest(toBinary(ModelProtoSchema, { ...model, metadataProps: [] }))
  return { digest: digestValue([graph, metadata, description]), operators: countOperators(nodes) }
}

const countOperators = (nodes: readonly { opType: string }[] = []): string =>
  [...Map.groupBy(nodes, ({ opType }) => opType)].map(([type, { length }]) => `${length} ${type}`).join(', ')
