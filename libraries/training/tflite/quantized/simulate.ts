/*
 * Makes an imported ONNX graph compute like its quantized form: each quantized activation passes QuantizeLinear and
 * DequantizeLinear. Weights, scales and zero points are fed, so one graph serves all rounds.
 */
import { floatTensor, int, int64Tensor, type Node, operator, type TensorValue } from '../../graph/graph.ts'
import { toDataType } from '../../onnx/proto/tensor-proto.ts'
import type { Model } from '../../onnx/read.ts'
import { decodeValues, readGrid, STORED_RANGES } from '../file/encoding.ts'
import { isScaled, listTensors, readValues, type Scaled, type Tensor } from '../file/model.ts'
import { RESCALING_FACTOR } from '../rescaling.ts'
import { translate } from '../translate.ts'
import { LAYERS } from '../weights.ts'
import type { QuantizedSource } from './source.ts'

/** If this input is 0, the graph skips all rounding. */
export const ROUNDS = 'tributary.rounds'
/** The suffix of an activation's name before it is rounded. */
export const EXACT = '.exact'
const IS_ROUNDING = 'tributary.is_rounding'

const CONSTANTS = {
  'tributary.zero': floatTensor([0], []),
  'tributary.steps': floatTensor([255], []),
  'tributary.tiny': floatTensor([1e-30], []),
  'tributary.image_axes': int64Tensor([1, 2, 3]),
  'tributary.row_axes': int64Tensor([-1]),
}
/** The axes over which a layer of a dynamic-range file measures its input. */
const DYNAMIC_AXES: Readonly<Record<string, keyof typeof CONSTANTS>> = {
  Conv: 'tributary.image_axes',
  ConvTranspose: 'tributary.image_axes',
  Gemm: 'tributary.row_axes',
  MatMul: 'tributary.row_axes',
}

/** Names the input that takes each activation's scale. */
function nameScales({ stored }: QuantizedSource): Map<Scaled, string> {
  const activations = listTensors(stored.model)
    .filter(isScaled)
    .filter(({ data }) => !data)
  return new Map(activations.map((tensor, index) => [tensor, `tributary.grid.${index}`]))
}

/** Returns the values that make the graph compute like `form.file`. They are decoded from that file's bytes. */
export function listFeeds(form: QuantizedSource): Map<string, Float32Array> {
  const feeds = new Map<string, Float32Array>([[ROUNDS, Float32Array.of(1)]])
  for (const weight of form.stored.weights) {
    const values = weight.encoding ? decodeValues(weight.encoding) : (readValues(weight) as Float32Array)
    const isRescaled = form.trained.rescaled.includes(weight.name)
    feeds.set(weight.name, isRescaled ? values.map((value) => value * RESCALING_FACTOR) : values)
  }
  for (const [{ encoding }, name] of nameScales(form)) {
    const { scale, zeroPoint } = readGrid(encoding)
    feeds.set(name, Float32Array.of(scale))
    feeds.set(`${name}.zero`, Float32Array.of(zeroPoint - STORED_RANGES[encoding.type][0]))
  }
  return feeds
}

/** `fed` names the initializers that stand for the values of `listFeeds`. */
export function withRounding(model: Model, source: QuantizedSource): { model: Model; fed: string[] } {
  const { names } = translate(source.trained.model, source.trained.weights)
  const scales = new Map([...nameScales(source)].map(([tensor, name]) => [names.get(tensor), name]))
  const dynamic = new Set(listDynamicKernels(source).map((kernel) => names.get(kernel) ?? kernel.name))
  const nodes = model.nodes.flatMap((node) => {
    if (node.op === 'Transpose' && dynamic.has(node.inputs[0] ?? '')) dynamic.add(node.outputs[0] ?? '')
    const axes = dynamic.has(node.inputs[1] ?? '') ? DYNAMIC_AXES[node.op] : undefined
    return axes === undefined ? roundOutputs(node, scales) : roundInput(node, axes)
  })
  const feeds = listFeeds(source)
  const added = [...feeds]
    .filter(([name]) => !model.initializers.has(name))
    .map(([name, values]): [string, TensorValue] => [name, floatTensor(values, [])])
  const initializers = new Map([...model.initializers, ...added, ...Object.entries(CONSTANTS)])
  const test = operator('Greater', [ROUNDS, 'tributary.zero'], IS_ROUNDING)
  return { model: { ...model, initializers, nodes: [test, ...nodes] }, fed: [...feeds.keys()] }
}

function listDynamicKernels({ stored }: QuantizedSource): Tensor[] {
  return stored.model.operators.flatMap(({ name, inputs }) => {
    const data = name === 'BATCH_MATMUL' ? 0 : LAYERS[name]?.data
    return data !== undefined && isScaled(inputs[1]) && !isScaled(inputs[data]) ? inputs[1] : []
  })
}

function roundOutputs(node: Node, scales: ReadonlyMap<string | undefined, string>): Node[] {
  const toExact = (value: string): string => (scales.has(value) ? value + EXACT : value)
  const rounding = node.outputs.flatMap((value) => {
    const scale = scales.get(value)
    if (scale === undefined) return []
    const zero = `${value}.zero`
    const stored = `${value}.stored`
    const rounded = `${value}.rounded`
    return [
      operator('Cast', [`${scale}.zero`], zero, { to: int(toDataType('uint8')) }),
      operator('QuantizeLinear', [toExact(value), scale, zero], stored),
      operator('DequantizeLinear', [stored, scale, zero], rounded),
      operator('Where', [IS_ROUNDING, rounded, toExact(value)], value),
    ]
  })
  return [{ ...node, outputs: node.outputs.map(toExact) }, ...rounding]
}

/** With dynamic-range quantization, the runtime rounds each sample to 256 levels between its own extremes. */
function roundInput(node: Node, axes: string): Node[] {
  const nodes: Node[] = []
  const add = (op: string, ...inputs: string[]): string => {
    const name = `${node.outputs[0]}.dynamic.${nodes.length}`
    nodes.push(operator(op, inputs, name))
    return name
  }
  const [exact = '', ...others] = node.inputs
  const high = add('Max', add('ReduceMax', exact, axes), 'tributary.tiny')
  const low = add('Min', add('ReduceMin', exact, axes), 'tributary.zero')
  const scale = add('Div', add('Sub', high, low), 'tributary.steps')
  const input = add('Where', IS_ROUNDING, add('Mul', add('Round', add('Div', exact, scale)), scale), exact)
  return [...nodes, { ...node, inputs: [input, ...others] }]
}
