/* Turns large frozen weights into base weights, so that all graphs and threads of a node read one copy. */
import type { Node } from '../../graph/graph.ts'
import { dataInputs, findAliases } from '../frontend/parameters.ts'
import type { PreparedModel } from '../frontend/prepare.ts'

/** Smaller weights stay in the graphs, because every input adds to the cost of a call. */
const MIN_SHARED_ELEMENTS = 1024

/** A weight stays constant if anything but its transpose is computed from it at compile time. */
export function shareFrozenWeights(whole: PreparedModel): PreparedModel {
  const constantNodes = listConstantNodes(whole)
  const read = new Set(constantNodes.flatMap(dataInputs))
  const isLastTranspose = ({ op, outputs }: Node): boolean =>
    op === 'Transpose' && !outputs.some((name) => read.has(name))
  const folded = new Set(constantNodes.filter((node) => !isLastTranspose(node)).flatMap(dataInputs))
  const shared = whole.frozen.filter(
    ({ name, uses, value }) => !uses && value.data.length >= MIN_SHARED_ELEMENTS && !folded.has(name),
  )
  const names = new Set(shared.map(({ name }) => name))
  const transposes = constantNodes.filter((node) => dataInputs(node).some((name) => names.has(name)))
  const varying = new Set([...names, ...transposes.flatMap(({ outputs }) => outputs)])
  return {
    ...whole,
    base: [...whole.base, ...shared],
    nodes: [...transposes, ...whole.nodes],
    constants: whole.constants.difference(varying),
  }
}

/** The nodes that run at compile time. They read initializers directly instead of through Identity. */
function listConstantNodes({ model, nodes }: PreparedModel): Node[] {
  const aliases = findAliases(model)
  const skipped = new Set([...nodes.flatMap(({ outputs }) => outputs), ...aliases.keys()])
  skipped.delete('')
  return model.nodes
    .filter(({ outputs }) => !outputs.some((name) => skipped.has(name)))
    .map((node) => ({ ...node, inputs: node.inputs.map((name) => aliases.get(name) ?? name) }))
}
