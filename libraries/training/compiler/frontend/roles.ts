/*
 * Classifies an initializer by how it is used. Data-movement and conversion operators are followed to their consumers:
 * a class token that is expanded and concatenated is trainable, but an LSTM's expanded initial state is not.
 * - weight: an operand of MatMul, Gemm, Einsum, Attention or a convolution; a Gather table; a PRelu slope; the scale
 * and bias of a normalization; recurrent weights and biases; an arithmetic operand other than a formula's scalar
 * - state: BatchNormalization's running mean and variance
 * - constant: everything else, such as bounds, exponents, padding, masks, fill values and initial states
 */
import { isGeneratedName } from '../../onnx/exporter-metadata.ts'
import type { Node } from '../../graph/graph.ts'
import type { Model } from '../../onnx/read.ts'
import { FOLDABLE_OPERATORS, OPERATORS } from '../../operators/index.ts'

export type Role = 'weight' | 'state' | 'constant'

/** Input positions that are weights regardless of shape. 'all' means every input. */
const WEIGHTS: Readonly<Record<string, readonly number[] | 'all'>> = {
  MatMul: 'all',
  Gemm: 'all',
  Einsum: 'all',
  // Covers learned queries and positional biases.
  Attention: 'all',
  Conv: 'all',
  ConvTranspose: 'all',
  // These two have no gradient rule. Their weights must be frozen explicitly, instead of silently staying fixed.
  DeformConv: [1, 3],
  QuantizeLinear: [0],
  Gather: [0],
  PRelu: [1],
  BatchNormalization: [0, 1, 2],
  InstanceNormalization: [1, 2],
  GroupNormalization: [1, 2],
  LayerNormalization: [1, 2],
  RMSNormalization: [1],
  // W, R and B, but not the initial states.
  LSTM: [1, 2, 3],
  GRU: [1, 2, 3],
  RNN: [1, 2, 3],
}

const ARITHMETIC: ReadonlySet<string> = new Set(['Add', 'Sub', 'Mul', 'Div', 'Sum', 'Mean'])

interface InitializerInfo {
  shape: readonly number[]
  /** Where the initializer comes from, according to the exporter's metadata. */
  origin: 'parameter' | 'exporter' | 'unknown'
}

/** Operators that forward their first input, or a function of it. Concat forwards all of its inputs. */
const PASS_THROUGH: ReadonlySet<string> = new Set(
  (
    'Abs Cast CastLike Concat Exp Expand Flatten GatherElements GatherND Identity Neg Pad Reciprocal Reshape ' +
    'ReduceL2 ReduceSum Sigmoid Slice Softmax Softplus Split Sqrt Squeeze Tanh Tile Transpose Trilu Unsqueeze'
  ).split(' '),
)

export class RoleClassifier {
  private readonly users = new Map<string, { node: Node; index: number }[]>()
  private readonly producers = new Map<string, Node>()
  private readonly outputs: ReadonlySet<string>
  private readonly initializers: Model['initializers']
  private readonly notes: Model['metadata']

  constructor(model: Model) {
    this.notes = model.metadata
    this.outputs = new Set(model.outputs.map(({ name }) => name))
    this.initializers = model.initializers
    for (const node of model.nodes) {
      for (const name of node.outputs) this.producers.set(name, node)
      for (const [index, name] of node.inputs.entries()) {
        const known = this.users.get(name)
        if (known) known.push({ node, index })
        else this.users.set(name, [{ node, index }])
      }
    }
  }

  classify(node: Node, index: number, initializer: string): Role {
    const shape = this.initializers.get(initializer)?.shape ?? []
    const subject = { shape, origin: this.getOrigin(initializer) }
    const role = this.getDirectRole(node, index, subject)
    if (role !== 'passed on') return role
    return this.isWeightDownstream(node, subject) ? 'weight' : 'constant'
  }

  private getOrigin(initializer: string): InitializerInfo['origin'] {
    const { parameters, foldedFrom } = this.notes
    if (parameters.has(initializer)) return 'parameter'
    const sources = foldedFrom.get(initializer) ?? []
    if (sources.some((name) => parameters.has(name) || name.includes('.'))) return 'parameter'
    return isGeneratedName(initializer) ? 'exporter' : 'unknown'
  }

  private getDirectRole(node: Node, index: number, subject: InitializerInfo): Role | 'passed on' {
    if (isWeightIn(node, index, subject)) return 'weight'
    if (node.op === 'BatchNormalization') return 'state'
    if (this.isLearnedWithoutRule(node, subject)) return 'weight'
    if (ARITHMETIC.has(node.op)) return this.isArithmeticWeight(node, index, subject) ? 'weight' : 'constant'
    if (!PASS_THROUGH.has(node.op) || (index > 0 && node.op !== 'Concat')) return 'constant'
    return subject.shape.length > 0 || subject.origin === 'parameter' ? 'passed on' : 'constant'
  }

  /** Covers a learned STFT window, for example. The older exporter is excluded, as it lists buffers as parameters. */
  private isLearnedWithoutRule({ op }: Node, { origin }: InitializerInfo): boolean {
    return (
      origin === 'parameter' && !this.notes.keepsNames && !OPERATORS.has(op) && !FOLDABLE_OPERATORS.has(op)
    )
  }

  /**
   * A single-element tensor may be a formula constant, such as the 3 in HardSwish. It is trainable if it is a module
   * parameter or the bias of a width-1 product. scikit-learn's converter writes such a bias with rank 2.
   */
  private isArithmeticWeight(
    { op, inputs }: Node,
    index: number,
    { shape, origin }: InitializerInfo,
  ): boolean {
    if (origin === 'parameter' || shape.some((size) => size !== 1)) return true
    if (shape.length === 0) return false
    if (shape.length === 1 && origin === 'unknown') return true
    const product = this.producers.get(inputs[1 - index] ?? '')
    const isOfWidth1 = this.initializers.get(product?.inputs[1] ?? '')?.shape.at(-1) === 1
    return op === 'Add' && product?.op === 'MatMul' && isOfWidth1
  }

  /** Whether a later node uses this node's output as a weight, directly or through pass-through nodes. */
  private isWeightDownstream(first: Node, subject: InitializerInfo): boolean {
    const reached = new Set([first])
    for (const node of reached) {
      if (node.outputs.some((name) => this.outputs.has(name))) return true
      for (const user of node.outputs.flatMap((name) => this.users.get(name) ?? [])) {
        const role = this.getDirectRole(user.node, user.index, subject)
        if (role === 'weight') return true
        // The set grows during iteration. Each node is visited once, however many paths lead to it.
        if (role === 'passed on') reached.add(user.node)
      }
    }
    return false
  }
}

function isWeightIn({ op }: Node, index: number, { origin }: InitializerInfo): boolean {
  const weights = WEIGHTS[op]
  if (weights === 'all' || weights?.includes(index)) return true
  // A learned exponent, as in generalized mean pooling.
  return op === 'Pow' && index === 1 && origin === 'parameter'
}
