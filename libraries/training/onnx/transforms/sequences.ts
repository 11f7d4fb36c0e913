/*
 * Replaces a SequenceAt with a Slice if its sequence comes from a SplitToSequence with constant sizes (torch.chunk,
 * torch.split). Node indices do not change. The compiler rejects other sequences.
 */
import { collectConstants } from './fixed-batch.ts'
import { int64Tensor, getInt, type Node, type TensorValue } from '../../graph/graph.ts'
import type { Model } from '../read.ts'

export function lowerSequences(
  model: Pick<Model, 'nodes' | 'initializers'>,
  constant: (value: TensorValue) => string,
): Node[] {
  const constants = collectConstants(model)
  const splits = new Map(
    model.nodes.filter(({ op }) => op === 'SplitToSequence').map((node) => [node.outputs[0], node]),
  )
  return model.nodes.map((node) => {
    const split = node.op === 'SequenceAt' ? splits.get(node.inputs[0]) : undefined
    if (!split) return node
    const position = Number(constants.get(node.inputs[1] ?? '')?.data[0] ?? -1)
    const bounds = getChunkBounds(constants.get(split.inputs[1] ?? ''), position)
    if (!bounds) return node
    const axis = getInt(split, 'axis', 0)
    const inputs = [
      split.inputs[0] ?? '',
      ...[...bounds, axis].map((value) => constant(int64Tensor([value]))),
    ]
    return { ...node, op: 'Slice', inputs, attributes: {} }
  })
}

/** Returns the start and end of the chunk at `position`. `sizes` is a scalar chunk size or a list of sizes. */
function getChunkBounds(sizes: TensorValue | undefined, position: number): [number, number] | undefined {
  if (!sizes || position < 0) return undefined
  const numbers = Array.from(sizes.data, Number)
  const [size = 0] = numbers
  if (sizes.shape.length === 0) return [position * size, (position + 1) * size]
  const start = numbers.slice(0, position).reduce((sum, part) => sum + part, 0)
  return [start, start + (numbers[position] ?? 0)]
}
