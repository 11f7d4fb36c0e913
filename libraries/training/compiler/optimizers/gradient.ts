import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import { float, type Node, quote } from '../../graph/graph.ts'

/** A trainable parameter and the name of its gradient in the graph. */
export interface Trainable {
  name: string
  shape: Shape
  gradient: string
}

export function requireGradient(gradients: ReadonlyMap<string, string>, name: string): string {
  const gradient = gradients.get(name)
  if (gradient !== undefined) return gradient
  throw new ModelError(
    `no gradient reaches ${quote(name)}: it is used only in non-differentiable operations; freeze it or remove it`,
  )
}

export interface ScaledTerm {
  value: string
  factor: number
  /** Base name for the result. */
  base?: string
}

/** Emits gradient + factor · value. If a Gemm produces the gradient, fusing saves two passes over memory. */
export function addScaled(
  builder: GraphBuilder,
  gradient: string,
  { value, factor, base }: ScaledTerm,
): string {
  const product = findFusableGemm(builder, gradient)
  if (product) {
    builder.recordFusion('UpdateInProduct')
    const attributes = { ...product.attributes, beta: float(factor) }
    return builder.add('Gemm', [...product.inputs, value], attributes, base)
  }
  const scaled = factor === 1 ? value : builder.add('Mul', [value, builder.scalar(factor)])
  return builder.add('Add', [scaled, gradient], {}, base)
}

/** Returns the Gemm that produces this value, provided that the Gemm has no bias input yet. */
export function findFusableGemm(builder: GraphBuilder, gradient: string): Node | undefined {
  const node = builder.producer(gradient)
  return node?.op === 'Gemm' && node.inputs.length === 2 ? node : undefined
}
