/*
 * Translates a .tflite model into an ONNX graph. Weights become initializers. All other constants become Constant
 * nodes, which never train. The nodes start with one Identity for each input and end with one for each output, so data
 * settings never touch those in between.
 *
 * form.ts recognizes a stored version by translating it again. A change to the nodes of a model that is already
 * accepted therefore needs a new format version in recipe.ts.
 */
import { ModelError } from '../errors.ts'
import {
  type Attributes,
  type Graph,
  type Node,
  quote,
  type TensorValue,
  type ValueInfo,
} from '../graph/graph.ts'
import { DEFAULT_LIMITS } from '../onnx/read.ts'
import {
  listPorts,
  type Operator,
  type Port,
  readValues,
  type Tensor,
  type TfliteModel,
} from './file/model.ts'
import { damagedError } from './file/table-reader.ts'
import { Context, type NodeSink } from './operators/context.ts'
import { applyFusedActivation, elementwise } from './operators/elementwise.ts'
import { layers } from './operators/layers.ts'
import { movement } from './operators/movement.ts'
import { resizing } from './operators/resize.ts'

export const OPSET = 20
export const TRANSLATIONS = new Map(Object.entries({ ...elementwise, ...layers, ...resizing, ...movement }))

export function isSupported(operator: string): boolean {
  return TRANSLATIONS.has(operator)
}

export interface Translation extends Omit<Graph, 'initializers'> {
  /** The ONNX value of each tensor. */
  readonly names: ReadonlyMap<Tensor, string>
}

/** The graph has no initializers: each of `weights` is read by its name. */
export function translate(model: TfliteModel, weights: ReadonlySet<Tensor>): Translation {
  const inputs = listPorts(model, 'inputs')
  const outputs = listPorts(model, 'outputs')
  if (inputs.length === 0 || outputs.length === 0) throw damagedError('it has no input or no output')
  const builder = new Builder(weights)
  for (const { name, tensor } of inputs) builder.define(tensor, builder.add('Identity', [name], {}, 1)[0])
  for (const operator of model.operators) translateOperator(operator, builder)
  const results = outputs.map(({ name, tensor }) => ({ name, value: builder.valueOf(tensor) }))
  const ends = results.map(({ name, value }) => ({
    op: 'Identity',
    name: '',
    attributes: {},
    inputs: [value],
    outputs: [name],
  }))
  return {
    inputs: inputs.map(describePort),
    outputs: outputs.map(describePort),
    nodes: [...builder.nodes, ...ends],
    names: builder.names,
  }
}

export function toTensorValue(tensor: Tensor): TensorValue {
  return { type: tensor.type, shape: tensor.shape, data: readValues(tensor) }
}

function translateOperator(operator: Operator, builder: Builder): void {
  const context = new Context(operator, builder)
  const values = [TRANSLATIONS.get(operator.name)?.(context) ?? []].flat()
  if (values.length !== operator.outputs.length) context.fail(`it has ${operator.outputs.length} outputs`)
  for (const [index, tensor] of operator.outputs.entries())
    builder.define(tensor, applyFusedActivation(context, values[index] ?? ''))
}

function describePort({ name, tensor: { type, shape } }: Port): ValueInfo {
  const nameAxis = (axis: number): string => (axis === 0 ? 'batch' : `${name}_${axis}`)
  return { name, type, shape: shape.map((size, axis) => (size < 0 ? nameAxis(axis) : size)) }
}

class Builder implements NodeSink {
  readonly nodes: Node[] = []
  readonly names: Map<Tensor, string>

  constructor(weights: ReadonlySet<Tensor>) {
    this.names = new Map([...weights].map((tensor) => [tensor, tensor.name]))
  }

  define(tensor: Tensor, value = ''): void {
    if (this.names.has(tensor) || tensor.data) throw damagedError(`tensor ${quote(tensor.name)} is set twice`)
    this.names.set(tensor, value)
  }

  valueOf(tensor: Tensor): string {
    const known = this.names.get(tensor)
    if (known !== undefined) return known
    if (!tensor.data && (!tensor.shape.includes(0) || tensor.shape.includes(-1)))
      throw damagedError(`tensor ${quote(tensor.name)} is read before it is computed`)
    const [value = ''] = this.add(
      'Constant',
      [],
      { value: { kind: 'tensor', value: toTensorValue(tensor) } },
      1,
    )
    this.names.set(tensor, value)
    return value
  }

  add(op: string, inputs: readonly string[], attributes: Attributes, count: number): string[] {
    if (this.nodes.length >= DEFAULT_LIMITS.nodes)
      throw new ModelError(
        `the .tflite file needs more than ${DEFAULT_LIMITS.nodes} ONNX nodes, which is the limit`,
      )
    const name = `tflite.${this.nodes.length}`
    const outputs = Array.from({ length: count }, (_, index) => (index === 0 ? name : `${name}.${index}`))
    this.nodes.push({ op, name, inputs, outputs, attributes })
    return outputs
  }
}
