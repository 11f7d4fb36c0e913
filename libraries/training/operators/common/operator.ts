/* A trainable operator emits its forward pass and returns a backward function, which training calls afterwards. */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import type { ElementType, Node, TensorValue } from '../../graph/graph.ts'

/** One function per input that emits its gradient, or undefined if it has none. Called only for float32 inputs. */
export type InputGradients = readonly ((() => string) | undefined)[]

/**
 * The function form takes the first output's gradient. `ofOutputs` takes one gradient per output, and at least one of
 * those gradients is defined.
 */
export type Backward =
  | ((dy: string) => InputGradients)
  | { ofOutputs: (dys: readonly (string | undefined)[]) => InputGradients }

export interface Emitter {
  builder: GraphBuilder
  mode: 'training' | 'evaluation'
  batchSize: number
  /** [batch]: 1 for a sample, 0 for padding. */
  rowMask: () => string
  /** Returns the shape of a value in the user's graph. */
  shape: (name: string) => Shape
  /** Returns the element type of a value in the user's graph. */
  type: (name: string) => ElementType
  /** Returns the value of a constant input, for inputs that act as attributes. */
  constant: (name: string) => TensorValue | undefined
  /** Whether the value is running state, such as BatchNormalization's mean. */
  isState: (name: string) => boolean
  updateState: (name: string, value: string) => void
  /** Declares a graph input of this shape that the host fills with uniform random numbers. */
  uniform: (shape: Shape) => string
  /** Set if the batch is a lockstep shard. Joins a float32 value of rank 3 from all shards along axis 0. */
  gather?: ((value: string) => string) | undefined
  /** Enables faster forms that round differently. See `isLargeImage`. */
  hasLargeImages?: boolean
}

export interface Operator {
  /** Returns why this node cannot be trained. The message names the unsupported setting and the alternatives. */
  validate?: (node: Node) => string | undefined
  /** Number of leading outputs that the graph may use. Defaults to 1. */
  outputs?: number
  /** Emits the node for the emitter's mode. Outputs that are used must keep their names. */
  emit: (node: Node, emitter: Emitter) => Backward
}

export function emitAsIs(node: Node, { builder }: Emitter): string {
  builder.append(node)
  return output(node)
}

/** Emits a replacement node that produces the original's first output. */
export function emitReplacement(
  node: Node,
  { builder }: Emitter,
  other: Pick<Node, 'op' | 'inputs'> & Partial<Pick<Node, 'attributes'>>,
): void {
  builder.append({ attributes: {}, ...other, name: node.name, outputs: [output(node)] })
}

export function input(node: Node, index: number): string {
  return node.inputs[index] ?? ''
}

export function output(node: Node): string {
  return node.outputs[0] ?? ''
}

export function positiveAxis(axis: number, rank: number): number {
  return axis < 0 ? axis + rank : axis
}
