// Identifies a model by what training leaves unchanged: its graph, its frozen weights and its data description. Owners
// write this digest into their policies, so it must not depend on the compiled graphs, which differ between releases.
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema, type NodeProto } from 'onnx-buf'
import { publishModel } from '#training/onnx/publish.ts'
import { digestValue } from '#federation/sites/documents.ts'
import { computeDigest } from '#util/digest.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import type { TrainingManifest } from '#training/manifest.ts'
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
const SCALING = ['Where', 'Sub', 'Div', 'Mul', 'Add']
const SET_BY_CAMPAIGN = {
  anomaly: undefined,
  threshold: undefined,
  reading: undefined,
  lacksLocalParameters: undefined,
}
/** They hold the .tflite form of each version, which a site never computes with. */
const isOfForm = (key: string): boolean => key.startsWith(FORM_KEY) || key === 'tributary.quantization'

/** @param manifest absent for an Evaluation task, in which all weights are frozen */
export async function identifyModel(
  file: Uint8Array,
  manifest: TrainingManifest | undefined,
): Promise<{ digest: string; formerDigest?: string; operators: string }> {
  if (!manifest)
    return { digest: computeDigest(file), operators: countOperators(decodeModel(file).graph?.node) }
  // Publishing also rewrites the graph, as it has done for every trained version.
  const model = decodeModel(await publishModel(file, manifest, new Uint8Array(4 * manifest.parameterCount)))
  const nodes = model.graph?.node ?? []
  clearScales(nodes, model.graph?.input ?? [])
  const metadata = model.metadataProps
    .filter(({ key }) => key !== DATA_KEY && !isOfForm(key))
    .map(({ key, value }) => [key, value])
  const { classWeights, trainingWeights, roughWeights, nestsWeights, ...stored } = descriptionIn(file) ?? {}
  const description = { ...stored, ...SET_BY_CAMPAIGN }
  const graph = computeDigest(toBinary(ModelProtoSchema, { ...model, metadataProps: [] }))
  const identity = { digest: digestValue([graph, metadata, description]), operators: countOperators(nodes) }
  if (!classWeights || nestsWeights) return identity
  const former = { ...description, classWeights, trainingWeights, roughWeights }
  return { ...identity, formerDigest: digestValue([graph, metadata, former]) }
}

const countOperators = (nodes: readonly { opType: string }[] = []): string =>
  [...Map.groupBy(nodes, ({ opType }) => opType)].map(([type, { length }]) => `${length} ${type}`).join(', ')

function clearScales(nodes: readonly NodeProto[], inputs: readonly { name: string }[]): void {
  const scales = new Set(SCALES.flatMap((scale) => [scale, ...inputs.map(({ name }) => `${scale}.${name}`)]))
  // A frozen weight must not escape the digest by taking the name of a scale.
  for (const { input } of nodes.filter(({ opType }) => !SCALING.includes(opType)))
    for (const name of input) scales.delete(name)
  for (const { output, attribute } of nodes.filter(({ opType }) => opType === 'Constant')) {
    const isScale = scales.has(output.join())
    for (const { t } of isScale ? attribute : []) if (t) t.rawData = new Uint8Array()
  }
}
