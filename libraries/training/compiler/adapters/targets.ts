/* Selects which weights get an adapter and which are trained in full. Every pattern must match a parameter. */
import type { ModelParameter } from '../frontend/parameters.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import type { Adapters } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import { summarizeNames, type FrameworkNames } from '../../onnx/framework-names.ts'
import { getInt, getInts, type Node, quote } from '../../graph/graph.ts'

export interface Target {
  weight: ModelParameter
  /** Number of input and output features of the layer. */
  inputs: number
  outputs: number
  /** True if the weight is stored as [inputs, outputs], as for MatMul. */
  transposed: boolean
  /** The nodes that multiply by the weight. Undefined if the graph also uses the weight in another way. */
  products: Node[] | undefined
}

interface WeightUse {
  node: Node
  /** Undefined unless the whole weight is the right operand of a product. */
  transposed: boolean | undefined
}

/** Exporters use these operators to split the fused projections of an attention layer. */
const SPLITTING_OPS = new Set(['Split', 'Slice', 'Reshape', 'Squeeze', 'Unsqueeze'])
const PRODUCTS = new Set(['MatMul', 'Gemm', 'Einsum'])

export function chooseTargets(
  { parameters, nodes }: PreparedModel,
  adapters: Adapters,
  names: FrameworkNames,
): { targets: Target[]; whole: ModelParameter[] } {
  const whole = matchPatterns(parameters, adapters.alsoTrain ?? [], names, {
    field: 'alsoTrain',
    what: 'parameter',
  })
  const possible = parameters.flatMap((weight) => (whole.includes(weight) ? [] : toTarget(weight, nodes)))
  if (possible.length === 0) {
    throw new ModelError(
      'adapters: the model has no weight of a MatMul, Gemm or 1×1 Conv outside alsoTrain; train it without adapters',
    )
  }
  const chosen = matchPatterns(
    possible.map(({ weight }) => weight),
    adapters.targets ?? ['*'],
    names,
    { field: 'targets', what: 'weight of a MatMul, Gemm or 1×1 Conv' },
  )
  return { targets: possible.filter(({ weight }) => chosen.includes(weight)), whole }
}

function matchPatterns(
  candidates: readonly ModelParameter[],
  patterns: readonly string[],
  names: FrameworkNames,
  { field, what }: { field: string; what: string },
): ModelParameter[] {
  const isFound = (pattern: string): boolean => candidates.some((each) => names.matches(pattern, each))
  const unmatched = patterns.find((pattern) => !isFound(pattern))
  if (unmatched === undefined)
    return candidates.filter((each) => patterns.some((pattern) => names.matches(pattern, each)))
  // PEFT users tend to write just the module name, so suggest the matching pattern.
  const wider = [`${unmatched}.*`, `*.${unmatched}.*`].find(isFound)
  const remedy =
    wider === undefined
      ? `choose among ${summarizeNames(candidates.flatMap((each) => names.getNames(each)))}`
      : `write ${quote(wider)}`
  throw new ModelError(`adapters.${field}: ${quote(unmatched)} matches no ${what}; ${remedy}`)
}

/** Returns an empty array if the weight cannot have an adapter. */
function toTarget(weight: ModelParameter, nodes: readonly Node[]): Target[] {
  const [rows, columns, ...kernel] = weight.value.shape
  if (rows === undefined || columns === undefined || kernel.some((size) => size !== 1)) return []
  const uses = findUses(weight.name, nodes, false)
  const multiplies = ({ node }: WeightUse): boolean =>
    kernel.length === 0 ? PRODUCTS.has(node.op) : node.op === 'Conv'
  const first = uses.find(multiplies)
  if (!first) return []
  const { transposed = false } = first
  const isPlain = uses.every((reading) => multiplies(reading) && reading.transposed === transposed)
  const [inputs, outputs] = transposed ? [rows, columns] : [columns, rows]
  return [
    { weight, inputs, outputs, transposed, products: isPlain ? uses.map(({ node }) => node) : undefined },
  ]
}

/** `isTransposed` is true for the weight's transpose, false for the weight itself, and undefined otherwise. */
function findUses(value: string, nodes: readonly Node[], isTransposed: boolean | undefined): WeightUse[] {
  return nodes
    .filter(({ inputs }) => inputs.includes(value))
    .flatMap((node) => {
      if (node.op !== 'Transpose' && node.op !== 'Identity' && !SPLITTING_OPS.has(node.op))
        return [{ node, transposed: getLayout(node, value, isTransposed) }]
      return node.outputs.flatMap((output) => findUses(output, nodes, propagateTranspose(node, isTransposed)))
    })
}

function propagateTranspose(node: Node, isTransposed: boolean | undefined): boolean | undefined {
  if (node.op === 'Identity' || isTransposed === undefined) return isTransposed
  const swaps = node.op === 'Transpose' && (getInts(node, 'perm') ?? [1, 0]).join() === '1,0'
  return swaps ? !isTransposed : undefined
}

function getLayout(node: Node, value: string, isTransposed: boolean | undefined): WeightUse['transposed'] {
  const isRight = node.inputs.every((name, index) => (name === value) === (index === 1))
  if (!isRight || isTransposed === undefined) return undefined
  if (node.op === 'MatMul') return !isTransposed
  if (node.op === 'Gemm') return isTransposed === (getInt(node, 'transB', 0) === 1)
  return node.op === 'Conv' && !isTransposed && getInt(node, 'group', 1) === 1 ? false : undefined
}
