/* Adds the outputs REACH and OVERSHOOT to the graph of a quantized form. Both read the values before they are rounded. */
import {
  type Attributes,
  floatTensor,
  type Graph,
  int,
  int64Tensor,
  operator,
  type TensorValue,
} from '../../graph/graph.ts'
import { readGrid, toRange } from '../../tflite/file/encoding.ts'
import { isScaled, type Scaled } from '../../tflite/file/model.ts'
import { OVERSHOOT, REACH } from '../../tflite/quantized/form-graph.ts'
import { getWidth } from '../../tflite/quantized/requantize.ts'
import { findScaleGroups } from '../../tflite/quantized/scale-groups.ts'
import { EXACT } from '../../tflite/quantized/simulate.ts'
import type { QuantizedSource } from '../../tflite/quantized/source.ts'
import { translate } from '../../tflite/translate.ts'

export function withProbes(graph: Graph, source: QuantizedSource): Graph {
  const { model, weights } = source.trained
  const { names } = translate(model, weights)
  const computed = new Set(graph.nodes.flatMap(({ outputs }) => outputs))
  const nodes = [...graph.nodes]
  const initializers = new Map(graph.initializers)
  const add = (op: string, inputs: string[], attributes: Attributes = {}): string => {
    const name = `tributary.probe.${nodes.length}`
    nodes.push(operator(op, inputs, name, attributes))
    return name
  }
  const constant = (value: TensorValue): string => {
    const name = `tributary.probe.constant.${initializers.size}`
    initializers.set(name, value)
    return name
  }
  const zero = constant(floatTensor([0], [1]))
  const flat = constant(int64Tensor([-1]))
  // A tensor that the trained output does not depend on reaches 0, and so keeps the source's range.
  const measure = (group: readonly [Scaled, ...Scaled[]]): string => {
    const exact = group.map((member) => `${names.get(member)}${EXACT}`).filter((value) => computed.has(value))
    const values = exact.map((value) => add('Reshape', [value, flat]))
    const ends = ['Min', 'Max'].map((op) =>
      add(op, [zero, ...values.map((value) => add(`Reduce${op}`, [value]))]),
    )
    const width = getWidth(group[0].encoding)
    return add('Div', [add('Concat', ends, { axis: int(0) }), constant(floatTensor([-width, width], [2]))])
  }
  const overshoot = (port: Scaled): string => {
    const covered = toRange(port.encoding, readGrid(port.encoding)).map(
      (end) => Math.abs(end) / getWidth(port.encoding),
    )
    return add('ReduceMax', [add('Sub', [measure([port]), constant(floatTensor(covered, [2]))])])
  }
  // A file with float32 inputs quantizes them in its first operators.
  const entries = model.operators.flatMap(({ name, inputs: [input], outputs }) =>
    name === 'QUANTIZE' && input && model.inputs.includes(input) ? outputs : [],
  )
  const probes = Object.entries({
    [REACH]: findScaleGroups(source).groups.map(measure),
    [OVERSHOOT]: [[...model.inputs, ...entries], model.outputs]
      .map((ports) => ports.filter(isScaled).map(overshoot))
      .flatMap((values, _, both) => (both.flat().length > 0 ? add('Max', [zero, ...values]) : [])),
  }).filter(([, values]) => values.length > 0)
  nodes.push(...probes.map(([name, values]) => operator('Concat', values, name, { axis: int(0) })))
  return { ...graph, initializers, nodes, outputs: [...graph.outputs, ...probes.map(([name]) => ({ name }))] }
}
