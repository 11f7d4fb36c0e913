/* Small image and audio models whose layers named `backbone.*` can be frozen. */
import { withDescription } from '../../../data/data-description.ts'
import { ImageSettings, resolveMedia } from '../../../data/media.ts'
import { floatTensor, int, int64Tensor, ints, type Node, type TensorValue } from '../../../graph/graph.ts'
import { elementCount } from '../../../manifest.ts'
import { filled, modelBytes, type ModelParts, node, someNumbers, x } from '../../../testdata/models.ts'

export const IMAGE = x('batch', 3, 8, 8)
export const CLASSES = 3

export function smallWeight(...shape: number[]): TensorValue {
  const numbers = someNumbers(elementCount(shape), shape.length).map((value) => value / 4)
  return floatTensor(numbers, shape)
}

const PADDED = { pads: ints([1, 1, 1, 1]) }
const STATISTICS = ['weight', 'bias', 'running_mean', 'running_var'].map((name) => `backbone.norm.${name}`)

export const WEIGHTS: Record<string, TensorValue> = {
  'backbone.first.weight': smallWeight(16, 3, 3, 3),
  'backbone.norm.weight': smallWeight(16),
  'backbone.norm.bias': floatTensor(someNumbers(16, 2), [16]),
  'backbone.norm.running_mean': floatTensor(someNumbers(16, 3), [16]),
  'backbone.norm.running_var': filled(2, 16),
  'backbone.second.weight': smallWeight(16, 16, 3, 3),
  'head.weight': smallWeight(16, CLASSES),
  half: floatTensor([0.5], []),
  zero: floatTensor([0], []),
  first: int64Tensor([0]),
  rest: int64Tensor([-1]),
}

/** x → `early` [batch, 16, 4, 4] */
export const STEM: Node[] = [
  node('Conv', ['x', 'backbone.first.weight'], 'convolved', { ...PADDED, strides: ints([2, 2]) }),
  node('BatchNormalization', ['convolved', ...STATISTICS], 'normalized'),
  node('Relu', ['normalized'], 'early'),
]

/** `from` → `pooled` [batch, 16, 1, 1] */
export function secondLayer(from = 'early'): Node[] {
  return [
    node('Conv', [from, 'backbone.second.weight'], 'late', PADDED),
    node('GlobalAveragePool', ['late'], 'pooled'),
  ]
}

export const FLATTEN = node('Flatten', ['pooled'], 'flat', { axis: int(1) })
export const HEAD = node('MatMul', ['flat', 'head.weight'], 'y')

/** Adds those of `WEIGHTS` and `initializers` that the nodes read. */
export function buildParts(
  nodes: readonly Node[],
  { initializers, ...others }: Partial<ModelParts> = {},
): ModelParts {
  const read = new Set(nodes.flatMap(({ inputs }) => inputs))
  const used = Object.entries({ ...WEIGHTS, ...initializers }).filter(([name]) => read.has(name))
  return { nodes, inputs: [IMAGE], initializers: Object.fromEntries(used), ...others }
}

export const CLASSIFIER = buildParts([...STEM, ...secondLayer(), FLATTEN, HEAD])

/** The classifier as the hub stores it for an EdgeModel with `image: {}`. */
export function buildImageModel(): Uint8Array {
  return withDescription(
    modelBytes(CLASSIFIER),
    resolveMedia({ image: ImageSettings.parse({}) }, [1, 3, 8, 8]),
  )
}
