/* Finds the nodes whose results depend on the sample alone: not on parameters, labels or random numbers. */
import type { Node } from '../../graph/graph.ts'
import { isRandom } from '../../operators/random.ts'
import type { Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { listSampleInputs } from '../frontend/flattened-input.ts'

/**
 * Returns the nodes in execution order. Omits those that read only frozen weights, which any graph can repeat.
 * @param canPass whether a node belongs to the prefix, given that all its other inputs do
 */
export function findPrefix(whole: PreparedModel, canPass: (node: Node) => boolean): Node[] {
  const states = whole.parameters.filter(({ trainable }) => !trainable)
  const fixed = new Set(['', ...whole.constants, ...[...whole.base, ...states].map(({ name }) => name)])
  const fromSample = new Set(listSampleInputs(whole).map(({ name }) => name))
  return whole.nodes.filter((node) => {
    if (!node.inputs.every((name) => fixed.has(name) || fromSample.has(name)) || !canPass(node)) return false
    const readsSample = node.inputs.some((name) => fromSample.has(name))
    for (const name of node.outputs) if (name !== '') (readsSample ? fromSample : fixed).add(name)
    return readsSample
  })
}

/** Returns a test for nodes that compute the same in every training step and in evaluation. */
export function createRepeatabilityTest(
  { parameters }: PreparedModel,
  { constants }: Discovered,
): (node: Node) => boolean {
  const changing = new Set(parameters.map(({ name }) => name))
  const dropsOut = ({ op, inputs }: Node): boolean =>
    op === 'Dropout' && constants.get(inputs[1] ?? '')?.data[0] !== 0
  return (node) => !isRandom(node) && !dropsOut(node) && !node.inputs.some((name) => changing.has(name))
}

/** Returns the nodes that `wanted` depends on, in their order, without going past the values in `given`. */
export function selectNodes(
  nodes: readonly Node[],
  wanted: readonly string[],
  given: ReadonlySet<string> = new Set(),
): Node[] {
  const needed = new Set(wanted)
  const selected: Node[] = []
  for (const node of nodes.toReversed()) {
    if (!node.outputs.some((name) => name !== '' && needed.has(name) && !given.has(name))) continue
    selected.push(node)
    for (const name of node.inputs) needed.add(name)
  }
  return selected.reverse()
}

/** The values that the loss and the metrics read. */
export function listResults({ model, supervision }: PreparedModel): string[] {
  const target = supervision?.reconstruction?.target
  return [...model.outputs.map(({ name }) => name), ...(target === undefined ? [] : [target])]
}
