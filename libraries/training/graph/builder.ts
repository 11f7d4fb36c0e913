/* Builds a graph node by node, generating unique names and deduplicating small constants. */
import { FreshNames } from './fresh-names.ts'
import {
  type Attributes,
  floatTensor,
  int,
  int64Tensor,
  type Node,
  type TensorValue,
  type ValueInfo,
} from './graph.ts'
import { elementCount } from '../manifest.ts'

export type Shape = readonly number[]

/**
 * Fusions and rewrites that speed up a step. ONNX Runtime applies none of them by itself.
 * - ActivationInLoss: the model's final Softmax, LogSoftmax or Sigmoid is fused into the loss.
 * - UpdateInProduct: an optimizer step or objective term is fused into the Gemm that produces a gradient.
 * - WinogradConvolution: a convolution uses Winograd's algorithm to save multiplications.
 * - ConvolutionAsProduct: a convolution with few channels, or whose kernel spans an axis, becomes a matrix product.
 * - ReluAfterPooling: Relu is moved after MaxPool.
 * - LastStepAsState: the last time step of a recurrent layer is read from its final state.
 */
export type Fusion =
  | 'ActivationInLoss'
  | 'UpdateInProduct'
  | 'WinogradConvolution'
  | 'ConvolutionAsProduct'
  | 'ReluAfterPooling'
  | 'LastStepAsState'

export class GraphBuilder {
  readonly inputs: ValueInfo[] = []
  readonly nodes: Node[] = []
  readonly initializers = new Map<string, TensorValue>()
  readonly fusions: Map<Fusion, number>
  private names: FreshNames
  private readonly constants = new Map<string, string>()
  private readonly producers = new Map<string, Node>()
  private readonly shapes = new Map<string, Shape>()

  /** `fusions` counts the fusions that were applied so far. This builder adds to those counts. */
  constructor(taken: Iterable<string>, fusions = new Map<Fusion, number>()) {
    this.names = new FreshNames(taken)
    this.fusions = fusions
  }

  /** Counts an applied fusion for the compile report. */
  recordFusion(fusion: Fusion, count = 1): void {
    if (count > 0) this.fusions.set(fusion, (this.fusions.get(fusion) ?? 0) + count)
  }

  /** Returns a builder for a Loop or Scan body. It shares this builder's namespace, so names stay unique in both. */
  body(): GraphBuilder {
    const body = new GraphBuilder([], this.fusions)
    body.names = this.names
    return body
  }

  fresh(base: string): string {
    return this.names.from(base)
  }

  input(base: string, shape: Shape, type: ValueInfo['type'] = 'float32'): string {
    const name = this.fresh(base)
    this.declareInput({ name, type, shape: [...shape] })
    return name
  }

  /** Declares an input under its given name instead of a generated one. */
  declareInput(info: ValueInfo & { shape: number[] }): void {
    this.inputs.push(info)
    this.setShape(info.name, info.shape)
  }

  /** Adds a node with one output. The output is named after `base`, which defaults to the operator. */
  add(op: string, inputs: readonly string[], attributes: Attributes = {}, base = op): string {
    const output = this.fresh(base)
    const node = { op, name: output, inputs, outputs: [output], attributes }
    this.nodes.push(node)
    this.producers.set(output, node)
    return output
  }

  addMultiOutput(
    op: string,
    inputs: readonly string[],
    count: number,
    attributes: Attributes = {},
  ): string[] {
    const outputs = Array.from({ length: count }, () => this.fresh(op))
    this.nodes.push({ op, name: outputs[0] ?? '', inputs, outputs, attributes })
    return outputs
  }

  /** Appends the node unchanged, keeping its names. */
  append(node: Node): void {
    this.nodes.push(node)
  }

  /** Returns the node that produces this value, if it was created by `add`. */
  producer(name: string): Node | undefined {
    return this.producers.get(name)
  }

  constant(value: TensorValue): string {
    const key =
      elementCount(value.shape) <= 64 ? `${value.type} ${value.shape.join()}: ${value.data.join()}` : ''
    const known = this.constants.get(key)
    if (known !== undefined) return known
    const name = this.fresh('constant')
    this.initializers.set(name, value)
    this.setShape(name, value.shape)
    if (key !== '') this.constants.set(key, name)
    return name
  }

  scalar(value: number): string {
    return this.constant(floatTensor([value], []))
  }

  int64(values: readonly number[]): string {
    return this.constant(int64Tensor(values))
  }

  setShape(name: string, shape: Shape): void {
    this.shapes.set(name, shape)
  }

  /** Shapes are known for inputs, constants and the values of the user's graph. */
  shape(name: string): Shape {
    const shape = this.shapes.get(name)
    if (!shape) throw new Error(`unreachable: the shape of ${name} is not known`)
    return shape
  }

  reshape(value: string, shape: Shape): string {
    return this.add('Reshape', [value, this.int64(shape)])
  }

  reduceSum(value: string, axes: readonly number[], keepdims: boolean): string {
    return this.add('ReduceSum', [value, this.int64(axes)], { keepdims: int(keepdims ? 1 : 0) })
  }

  sumAll(value: string): string {
    return this.add('ReduceSum', [value], { keepdims: int(0) })
  }

  sum(values: readonly string[]): string {
    const [only] = values
    return values.length === 1 && only !== undefined ? only : this.add('Sum', values)
  }

  cast(value: string, type: 'float32' | 'int64'): string {
    return this.add('Cast', [value], { to: int(type === 'float32' ? 1 : 7) })
  }
}
