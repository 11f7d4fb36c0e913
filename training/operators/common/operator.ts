/*
 * The interface of a trainable operator: `emit` adds its forward pass to the graph and returns its backward function.
 * Backward functions run only for training, after the whole forward pass has been emitted.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import type { ElementType, Node, TensorValue } from '../../graph/graph.ts'

/**
 * Input gradients, in the order of the node's inputs. Each is lazy, so that only the needed ones are emitted. undefined
 * means that the input has no gradient. Gradients of non-float32 inputs are never requested.
 */
export type InputGradients = readonly ((() => string) | undefined)[]

/**
 * A node's backward function. The plain form takes the gradient of the first output, for operators with no other
 * differentiable output. `ofOutputs` takes the gradients of all outputs in order: at least one is defined, and
 * undefined marks an output that no gradient reaches.
 */
export type Backward =
  ((dy: string) => InputGradients) | { ofOutputs: (dys: readonly (string | undefined)[]) => InputGradients }

export interface Emitter {
  builder: GraphBuilder
  mode: 'training' | 'evaluation'
  /** Number of rows in a batch. */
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
}

export interface Operator {
  /** Returns why this node cannot be trained, naming the unsupported setting and the supported ones. */
  validate?: (node: Node) => string | undefined
  /** Number of leading outputs that the graph may use. Defaults to 1. */
  outputs?: number
  /** Emits the node for the emitter's mode. Outputs that are used must keep their names. */
  emit: (node: Node, emitter: Emitter) => Backward
}

/** Emits the node unchanged. */
export function emitAsIs(node: Node, { builder }: Emitter): string {
  builder.append(node)
  return output(node)
}

/** Emits a replacement node that produces the original's first output. */
export function emitReplacement(
  node: Node,
  { builder }: Emitter,
  other: Pick<Node, 'op' | 'inputs' | 'attributes'>,
): void {
  builder.append({ ...other, name: node.name, outputs: [output(node)] })
}

export function input(node: Node, index: number): string {
  return node.inputs[index] ?? ''
}

export function output(node: Node): string {
  return node.outputs[0] ?? ''
}

/** Converts a negative axis to its non-negative equivalent. */
export function positiveAxis(axis: number, rank: number): number {
  return axis < 0 ? axis + rank : axis
}
