// The job that writes a forest as an ONNX file, with the input, output and data description of the campaign's model.
import { readFile } from 'node:fs/promises'
import type { OutputFile, PublishParts } from '#federation/coordinator/compiler.ts'
import { readTreeDescriptor, type TreeDescriptor } from '#federation/trees/descriptor.ts'
import { buildEnsemble } from '#federation/trees/ensemble.ts'
import { decodeForest, type Forest } from '#federation/trees/forest.ts'
import { withClassWeights } from '#training/data/stored-weights.ts'
import { withScaledOutput } from '#training/data/scaled-output.ts'
import { readStoredScales } from '#training/data/stored-scales.ts'
import { GraphBuilder } from '#training/graph/builder.ts'
import { int, operator } from '#training/graph/graph.ts'
import { DATA_KEY, readMetadata, TREES_KEY, withMetadata } from '#training/onnx/proto/metadata.ts'
import { ML_DOMAIN } from '#training/onnx/proto/node-proto.ts'
import { readModel } from '#training/onnx/read.ts'
import { COMPILED_OPSET, writeModel } from '#training/onnx/write.ts'
import type { WriteOutput } from '../output.ts'
import { readTreeSignature, type TreeSignature } from './signature.ts'
import { withCampaignSettings } from '#training/data/data.ts'

export async function publishTrees(parts: PublishParts, output: WriteOutput): Promise<OutputFile> {
  const descriptor = await readTreeDescriptor(parts.manifest)
  const forest = decodeForest(descriptor.trees, await readFile(parts.parameters))
  const model = withCampaignSettings(writeTrees(await readFile(parts.model), descriptor, forest), parts)
  return output(
    withClassWeights(model, {
      trained: forest.classWeights,
      measured: parts.classWeights,
      continues: false,
      nestsWeights: parts.nestsWeights,
    }),
  )
}

/** @param base the version that the campaign started from */
function writeTrees(base: Uint8Array, descriptor: TreeDescriptor, forest: Forest): Uint8Array {
  const plain = writeGraph(readTreeSignature(base, readModel(base)), descriptor, forest)
  const [center = 0, width = 1] = forest.labelScale
  const scaled = readStoredScales(base).label ? withScaledOutput(plain, { center, width }) : plain
  const marked = withMetadata(scaled, TREES_KEY, JSON.stringify({ formatVersion: 1 }))
  return withMetadata(marked, DATA_KEY, readMetadata(base, DATA_KEY) ?? '')
}

function writeGraph(
  { input, output, form }: TreeSignature,
  { trees, samples }: TreeDescriptor,
  forest: Forest,
) {
  const { classes, shape: labelShape } = samples.label
  const graph = new GraphBuilder([input.name, output.name])
  const rows = samples.input.shape.length === 2 ? input.name : graph.add('Flatten', [input.name])
  // Two classes share one tree, and the first has the logit 0.
  const attributes = buildEnsemble(trees, forest, classes === 2 ? 1 : 0)
  let result = graph.add(`${ML_DOMAIN}.TreeEnsembleRegressor`, [rows], attributes)
  if (trees.loss !== 'Squared' && form !== 'Logits') {
    const softmax = form === 'Logarithms' ? 'LogSoftmax' : 'Softmax'
    result =
      classes === undefined ? graph.add('Sigmoid', [result]) : graph.add(softmax, [result], { axis: int(1) })
  }
  const declared = output.shape?.slice(1)
  const isKnown = declared?.every((size) => typeof size === 'number')
  const sample = declared && isKnown ? declared : classes ? [classes] : labelShape.slice(1)
  graph.append(
    operator(
      'Identity',
      [sample.length === 1 ? result : graph.reshape(result, [-1, ...sample])],
      output.name,
    ),
  )
  const outputs = [
    { name: output.name, type: 'float32' as const, shape: output.shape ?? [input.shape[0] ?? '', ...sample] },
  ]
  const model = { inputs: [input], outputs, initializers: graph.initializers, nodes: graph.nodes }
  return writeModel(model, 'trees', COMPILED_OPSET)
}
