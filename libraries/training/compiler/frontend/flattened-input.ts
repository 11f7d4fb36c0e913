/*
 * Finds models that only flatten their input. They can learn from values in any fixed order, so nodes accept arrays
 * whose axes are in another order. The input's name in the graph descriptor carries this fact to the nodes.
 */
import { getValuesRead, type Node, type ValueInfo } from '../../graph/graph.ts'
import { FLATTENED_INPUT } from '../../flattened-name.ts'
import { elementCount } from '../../manifest.ts'
import type { Discovered } from './discover.ts'
import type { PreparedModel } from './prepare.ts'

const RESHAPING = new Set(['Flatten', 'Reshape', 'Squeeze', 'Unsqueeze'])
const ELEMENTWISE = new Set(
  (
    'Identity Cast Dropout Add Sub Mul Div Pow Min Max Clip IsNaN Where Abs Neg Exp Log Sqrt Relu LeakyRelu ' +
    'Sigmoid Tanh'
  ).split(' '),
)

/** Whether the only input has several axes, and every operator that combines its values reads them as one row. */
export function onlyFlattensInput(prepared: PreparedModel, { shapes }: Discovered): boolean {
  const [input, other] = listSampleInputs(prepared)
  if (!input || other || shapes.has(FLATTENED_INPUT)) return false
  const sample = shapes.get(input.name)?.slice(1) ?? []
  const size = elementCount(sample)
  return size > 1 && !sample.includes(size) && isReadAsRow(input.name, size, prepared.nodes, shapes)
}

function isReadAsRow(
  input: string,
  size: number,
  nodes: readonly Node[],
  shapes: Discovered['shapes'],
): boolean {
  // An operand with one value per channel depends on the axes. A scalar does not, nor does one value per element.
  const isUniform = (name: string): boolean => {
    const count = elementCount(shapes.get(name) ?? [])
    return count === 1 || count % size === 0
  }
  const samples = new Set([input])
  for (const node of nodes) {
    const read = [...getValuesRead(node)].filter((name) => samples.has(name))
    if (read.length === 0) continue
    if (RESHAPING.has(node.op) || (ELEMENTWISE.has(node.op) && node.inputs.every(isUniform)))
      samples.add(node.outputs[0] ?? '')
    else if (read.some((name) => shapes.get(name)?.at(-1) !== size)) return false
  }
  return true
}

/** Renames such an input to FLATTENED_INPUT. It adds no node, so the results keep their bits. */
export function markFlattenedInput(
  prepared: PreparedModel,
  discovered: Discovered,
): { prepared: PreparedModel; discovered: Discovered } {
  if (!prepared.flattensInput) return { prepared, discovered }
  const [input] = listSampleInputs(prepared)
  const rename = (name: string): string => (name === input?.name ? FLATTENED_INPUT : name)
  const renameKeys = <Value>(map: Map<string, Value>): Map<string, Value> =>
    new Map([...map].map(([name, value]) => [rename(name), value]))
  const inputs = prepared.inputs.map((each) => ({ ...each, name: rename(each.name) }))
  const nodes = prepared.nodes.map((node) => ({ ...node, inputs: node.inputs.map(rename) }))
  return {
    prepared: { ...prepared, inputs, nodes },
    discovered: { ...discovered, shapes: renameKeys(discovered.shapes), types: renameKeys(discovered.types) },
  }
}

export function listSampleInputs({ inputs, supervision }: PreparedModel): ValueInfo[] {
  return inputs.filter(({ name }) => !supervision?.ownLoss?.labels.includes(name))
}
