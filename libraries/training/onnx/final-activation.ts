/*
 * Finds a classifier's final activation: a Softmax or Sigmoid, written as one operator or as a formula. Later nodes may
 * only reshape, cast or clamp the probabilities, or take their logarithm.
 */
import { getFloat, getInt, getInts, type Node, type TensorValue } from '../graph/graph.ts'

interface Activation {
  kind: 'Softmax' | 'Sigmoid'
  /** The node that produces the probabilities or log-probabilities. */
  node: Node
  logits: string
  /** The Softmax axis as written in the node; may be negative. */
  axis: number
  form: Form
}

type Form = 'probabilities' | 'logarithms'

export interface FinalActivation extends Activation {
  /** The nodes between the activation and the output, each with the index of its probability input. */
  after: Step[]
}

interface Step {
  node: Node
  input: number
}

export const LAYOUT_OPS: ReadonlySet<string> = new Set(
  'Identity Cast Reshape Flatten Squeeze Unsqueeze Transpose'.split(' '),
)

/** These operators cannot produce logits if all of their non-constant inputs derive from probabilities. */
const COMBINING_OPS: ReadonlySet<string> = new Set(
  (
    'Abs Add Clip Concat Div Dropout Exp Expand Gather Max Mean Min Mul Neg Pad Pow Reciprocal ReduceMax ReduceMean ReduceMin ' +
    'ReduceSum Resize Slice Split Sqrt Sub Sum Tile Where Equal Greater GreaterOrEqual Less LessOrEqual Not And Or'
  ).split(' '),
)

/** A clamp or offset up to this size is treated as a guard against log(0). */
const MAX_EPSILON = 0.01

/** Whether the output, after all later nodes, has logarithms of probabilities. */
export function isLogarithm({ form, after }: FinalActivation): boolean {
  const last = after.findLast(({ node }) => node.op === 'Log' || node.op === 'Exp')?.node.op
  return last === undefined ? form === 'logarithms' : last === 'Log'
}

export class ActivationMatcher {
  private readonly nodes: readonly Node[]
  private readonly producers: ReadonlyMap<string, Node>
  private readonly constants: ReadonlyMap<string, TensorValue>

  constructor(nodes: readonly Node[], constants: ReadonlyMap<string, TensorValue>) {
    this.nodes = nodes
    this.producers = new Map(nodes.map((node) => [node.outputs[0] ?? '', node]))
    this.constants = constants
  }

  findFinalActivation(output: string): FinalActivation | undefined {
    const after: Step[] = []
    let node = this.producers.get(output)
    while (node) {
      const activation = this.matchActivation(node)
      if (activation) return this.keepsForm(activation.form, after) ? { ...activation, after } : undefined
      const step = this.matchStep(node)
      if (!step) return undefined
      after.unshift(step)
      node = this.producers.get(node.inputs[step.input] ?? '')
    }
    return undefined
  }

  /** If `value` is computed only from an activation's probabilities, returns that activation's node. */
  findProbabilitySource(value: string): Node | undefined {
    const sources = new Map<string, Node>()
    for (const node of this.nodes) {
      const source =
        this.matchActivation(node)?.form === 'probabilities' ? node : this.findCommonSource(node, sources)
      if (source) for (const name of node.outputs) sources.set(name, source)
    }
    return sources.get(value)
  }

  private findCommonSource({ op, inputs }: Node, sources: ReadonlyMap<string, Node>): Node | undefined {
    if (!LAYOUT_OPS.has(op) && !COMBINING_OPS.has(op)) return undefined
    const varying = inputs.filter((name) => name !== '' && !this.constants.has(name))
    return varying.every((name) => sources.has(name)) ? sources.get(varying[0] ?? '') : undefined
  }

  private matchStep(node: Node): Step | undefined {
    if (LAYOUT_OPS.has(node.op) || ['Log', 'Exp', 'Clip'].includes(node.op)) return { node, input: 0 }
    if (!['Max', 'Min', 'Add'].includes(node.op) || node.inputs.length !== 2) return undefined
    const constant = node.inputs.findIndex((name) => this.getScalar(name) !== undefined)
    return constant < 0 ? undefined : { node, input: 1 - constant }
  }

  /** Checks that the later nodes leave the probabilities or log-probabilities unchanged. Clamping is allowed. */
  private keepsForm(first: Form, after: readonly Step[]): boolean {
    let form = first
    for (const step of after) {
      const { op } = step.node
      if (op === 'Log' || op === 'Exp') {
        if ((op === 'Log') !== (form === 'probabilities')) return false
        form = op === 'Log' ? 'logarithms' : 'probabilities'
      } else if (!LAYOUT_OPS.has(op) && !this.isEpsilonGuard(step, form)) return false
    }
    return true
  }

  private isEpsilonGuard({ node, input }: Step, form: Form): boolean {
    const [lowest, highest] =
      form === 'probabilities' ? [MAX_EPSILON, 1 - MAX_EPSILON] : [Math.log(MAX_EPSILON), -MAX_EPSILON]
    const other = this.getScalar(node.inputs[1 - input]) ?? NaN
    if (node.op === 'Add') return Math.abs(other) <= MAX_EPSILON
    if (node.op === 'Max') return other <= lowest
    if (node.op === 'Min') return other >= highest
    const [, low, high] = node.inputs
    return (
      (low ? (this.getScalar(low) ?? NaN) : getFloat(node, 'min', -Infinity)) <= lowest &&
      (high ? (this.getScalar(high) ?? NaN) : getFloat(node, 'max', Infinity)) >= highest
    )
  }

  private matchActivation(node: Node): Activation | undefined {
    const [logits = ''] = node.inputs
    if (node.op === 'Sigmoid') return { kind: 'Sigmoid', node, logits, axis: 0, form: 'probabilities' }
    if (node.op !== 'Softmax' && node.op !== 'LogSoftmax') return this.matchDecomposed(node)
    const form = node.op === 'Softmax' ? 'probabilities' : 'logarithms'
    return { kind: 'Softmax', node, logits, axis: getInt(node, 'axis', -1), form }
  }

  /** Matches the decomposed forms 1 / (1 + exp(-x)) and exp(x) / sum(exp(x)). */
  private matchDecomposed(node: Node): Activation | undefined {
    const quotient = this.matchQuotient(node)
    if (!quotient) return undefined
    const { numerator, denominator } = quotient
    const found = { node, form: 'probabilities' as const }
    if (numerator === '' || this.getScalar(numerator) === 1) {
      const logits = this.matchSigmoidDenominator(denominator)
      return logits === undefined ? undefined : { ...found, kind: 'Sigmoid', logits, axis: 0 }
    }
    const exponential = this.producers.get(numerator)
    const axis = exponential?.op === 'Exp' ? this.matchSumAxis(denominator, numerator) : undefined
    return axis === undefined
      ? undefined
      : { ...found, kind: 'Softmax', logits: exponential?.inputs[0] ?? '', axis }
  }

  /** Matches a / b, a · (1/b) and 1/b. For 1/b, the numerator is ''. */
  private matchQuotient({ op, inputs }: Node): { numerator: string; denominator: string } | undefined {
    const [first = '', second = ''] = inputs
    if (op === 'Div') return { numerator: first, denominator: second }
    if (op === 'Reciprocal') return { numerator: '', denominator: first }
    if (op !== 'Mul') return undefined
    const right = this.producers.get(second)
    const left = this.producers.get(first)
    if (right?.op === 'Reciprocal') return { numerator: first, denominator: right.inputs[0] ?? '' }
    return left?.op === 'Reciprocal' ? { numerator: second, denominator: left.inputs[0] ?? '' } : undefined
  }

  /** Matches 1 + exp(-x) and returns x. */
  private matchSigmoidDenominator(value: string): string | undefined {
    const sum = this.producers.get(value)
    if (sum?.op !== 'Add' || !sum.inputs.some((name) => this.getScalar(name) === 1)) return undefined
    const power = this.producers.get(sum.inputs.find((name) => this.getScalar(name) === undefined) ?? '')
    return power?.op === 'Exp' ? this.matchNegation(this.producers.get(power.inputs[0] ?? '')) : undefined
  }

  /** Matches -x or x · -1 and returns x. */
  private matchNegation(node: Node | undefined): string | undefined {
    if (node?.op === 'Neg') return node.inputs[0]
    const isNegative = node?.op === 'Mul' && node.inputs.some((name) => this.getScalar(name) === -1)
    return isNegative ? node.inputs.find((name) => this.getScalar(name) === undefined) : undefined
  }

  /** Matches a ReduceSum of `summands` over one axis with keepdims, and returns that axis. */
  private matchSumAxis(value: string, summands: string): number | undefined {
    let sum = this.producers.get(value)
    while (sum && ['Identity', 'Expand', 'Cast'].includes(sum.op))
      sum = this.producers.get(sum.inputs[0] ?? '')
    if (sum?.op !== 'ReduceSum' || sum.inputs[0] !== summands || getInt(sum, 'keepdims', 1) !== 1)
      return undefined
    const given = this.constants.get(sum.inputs[1] ?? '')?.data
    const axes = given ? Array.from(given, Number) : (getInts(sum, 'axes') ?? [])
    return axes.length === 1 ? axes[0] : undefined
  }

  /** Returns the value of a single-element constant of any rank. */
  private getScalar(name = ''): number | undefined {
    const data = this.constants.get(name)?.data
    return data?.length === 1 ? Number(data[0]) : undefined
  }
}
