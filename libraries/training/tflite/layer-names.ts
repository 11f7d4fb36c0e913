/*
 * Finds the Keras layer that each operator came from. The converter names a tensor after all operations that it fused,
 * as in `model/relu/Relu;model/conv3/Conv2D;model/conv1/Conv2D`. That list can include unrelated layers, in any position:
 * layers of one width share a constant of zeros, which carries the name of one of them.
 */
import type { Operator, Tensor } from './file/model.ts'

/** One entry of a tensor's name, such as the operation `Conv2D` of the layer `conv1`. */
interface Origin {
  readonly layer: string
  readonly operation: string
}

const MAX_LAYER_NAME = 200
const PRODUCT = /^(conv|depthwise|separable|matmul|einsum)/i
const FUSED_ACTIVATION = /^(relu|tanh)/i

export function nameLayers(
  operators: readonly Operator[],
  hasKernel: (operator: Operator) => boolean,
): { operator: Operator; name: string }[] {
  const listed = operators.map((operator) => {
    const tensors = listOrigins(operator)
    const products = hasKernel(operator) ? tensors.map(listProductLayers) : []
    return { operator, origins: tensors.flat(), products }
  })
  const mentions = Map.groupBy(
    listed.flatMap(({ products }) => [...new Set(products.flat())]),
    (layer) => layer,
  )
  const countMentions = (layer: string): number => mentions.get(layer)?.length ?? 0
  return listed.map(({ operator, origins, products }, index) => {
    const candidates = products.find((layers) => layers.length > 0) ?? []
    // An unrelated layer is also mentioned by its own operator, so the rarest candidate is the right one.
    const rarest = candidates.toSorted((a, b) => countMentions(b) - countMentions(a)).at(-1)
    const first = candidates[0] ?? origins[0]?.layer ?? ''
    const layer = rarest ?? origins.find(({ operation }) => !FUSED_ACTIVATION.test(operation))?.layer ?? first
    return { operator, name: layer || `layer_${index}` }
  })
}

/** Returns one list for the operator's output, and one for each of its float constants. */
function listOrigins({ inputs, outputs }: Operator): Origin[][] {
  const constants = inputs.filter((tensor) => tensor?.data && tensor.type === 'float32')
  return [outputs[0], ...constants].map(parseName)
}

function parseName(tensor: Tensor | undefined): Origin[] {
  return (tensor?.name.slice(0, 10 * MAX_LAYER_NAME).split(';') ?? [])
    .map((path) => path.trim().split('/'))
    .filter((path) => path.length > 2)
    .map((path) => {
      const scopes = path.slice(1, -1).filter((scope) => !/^(Tensordot|batchnorm|einsum)$/.test(scope))
      return { layer: scopes.join('.').slice(0, MAX_LAYER_NAME), operation: path.at(-1) ?? '' }
    })
}

function listProductLayers(origins: readonly Origin[]): string[] {
  return origins.filter(({ operation }) => PRODUCT.test(operation)).map(({ layer }) => layer)
}
