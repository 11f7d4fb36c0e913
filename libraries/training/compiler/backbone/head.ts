/* Builds the model that remains after a cut. Its inputs are the features, so compiling it never runs the backbone. */
import { GraphBuilder } from '../../graph/builder.ts'
import { int, listValueNames, type ValueInfo } from '../../graph/graph.ts'
import { findBatchAxes } from '../../onnx/batch-axis.ts'
import { toDataType } from '../../onnx/proto/tensor-proto.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { type Cut, PROBED_ROWS, type Probes } from './cut-point.ts'
import { listResults, selectNodes } from './prefix.ts'

export function buildHead(whole: PreparedModel, cut: Cut, probes: Probes): PreparedModel {
  const results = listResults(whole)
  const kept = selectNodes(whole.model.nodes, results, cut.values)
  const computed = new Set(kept.flatMap(({ outputs }) => outputs.filter((name) => name !== '')))
  const nodes = whole.nodes.filter(({ outputs }) => outputs.some((name) => computed.has(name)))
  const read = new Set([...results, ...nodes.flatMap(({ inputs }) => inputs)])
  const readInModel = new Set(kept.flatMap(({ inputs }) => inputs))
  const builder = new GraphBuilder(listValueNames(whole.model))
  for (const name of readInModel.intersection(cut.values).difference(new Set(cut.features)))
    emitStandIn(builder, name, { feature: cut.features[0] ?? '', probes })
  const inputs = [
    ...describeFeatures(whole, cut, probes),
    ...whole.inputs.filter(({ name }) => !cut.values.has(name)),
  ]
  const initializers = [...whole.model.initializers].filter(
    ([name]) => readInModel.has(name) || read.has(name),
  )
  return {
    ...whole,
    model: {
      ...whole.model,
      inputs,
      nodes: [...builder.nodes, ...kept],
      initializers: new Map([...initializers, ...builder.initializers]),
    },
    inputs,
    nodes,
    constants: whole.constants.intersection(read),
    base: whole.base.filter(({ name }) => read.has(name)),
  }
}

function describeFeatures(
  { inputs }: PreparedModel,
  { features }: Cut,
  [{ shapes, types }]: Probes,
): ValueInfo[] {
  const batch = inputs[0]?.shape[findBatchAxes(inputs)[0] ?? 0] ?? ''
  return features.map((name) => ({
    name,
    type: types.get(name) ?? 'float32',
    shape: [batch, ...(shapes.get(name) ?? []).slice(1)],
  }))
}

/**
 * The head may read the shape of a value inside the backbone, as in `x.view(x.size(0), -1)`. This defines that value as
 * zeros of the right shape for any batch size. Only discovery computes them.
 */
function emitStandIn(
  builder: GraphBuilder,
  name: string,
  { feature, probes }: { feature: string; probes: Probes },
): void {
  const [smaller = [], larger = []] = probes.map(({ shapes }) => shapes.get(name))
  const perRow = smaller.map((size, axis) => (larger[axis] ?? size) - size)
  const fixed = smaller.map((size, axis) => size - PROBED_ROWS[0] * (perRow[axis] ?? 0))
  const first = builder.constant({ type: 'int64', shape: [], data: BigInt64Array.of(0n) })
  const rows = builder.add('Gather', [builder.add('Shape', [feature]), first])
  const shape = builder.add('Add', [builder.add('Mul', [rows, builder.int64(perRow)]), builder.int64(fixed)])
  const to = int(toDataType(probes[0].types.get(name) ?? 'float32'))
  const inputs = [builder.add('ConstantOfShape', [shape])]
  builder.append({ op: 'Cast', name: '', inputs, outputs: [name], attributes: { to } })
}
