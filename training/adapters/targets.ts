/*
 * Selects, from the graph structure alone, the weights that get an adapter and the parameters that are trained in full.
 * Every pattern must match at least one parameter.
 */
import type { ModelParameter } from '../compiler/parameters.ts'
import type { Prepared } from '../compiler/prepare.ts'
import type { Adapters } from '../configuration.ts'
import { ModelError } from '../errors.ts'
import { briefly, type FrameworkNames } from '../model/framework-names.ts'
import { intOf, intsOf, type Node, quoted } from '../model/graph.ts'

export interface Target {
  weight: ModelParameter
  /** Number of input and output features of the layer. */
  inputs: number
  outputs: number
  /** True if the weight is stored as [inputs, outputs], as for MatMul. */
  transposed: boolean
  /** The nodes that multiply by the weight. Undefined if the graph also uses it in another way. */
  products: Node[] | undefined
}

/** One use of a weight by a node that computes with it. */
interface Reading {
  node: Node
  /** Undefined unless the whole weight is the right operand of a product. */
  transposed: boolean | undefined
}

/** Exporters use these operators to split the fused projections of an attention layer. */
const CUTTING = new Set(['Split', 'Slice', 'Reshape', 'Squeeze', 'Unsqueeze'])
const PRODUCTS = new Set(['MatMul', 'Gemm', 'Einsum'])

export function chooseTargets(
  { parameters, nodes }: Prepared,
  adapters: Adapters,
  names: FrameworkNames,
): { targets: Target[]; whole: ModelParameter[] } {
  const whole = matching(parameters, adapters.alsoTrain ?? [], names, {
    field: 'alsoTrain',
    what: 'parameter',
  })
  const possible = parameters.flatMap((weight) => (whole.includes(weight) ? [] : targetOf(weight, nodes)))
  if (possible.length === 0) {
    throw new ModelError(
      'adapters: the model has no weight of a MatMul, Gemm or 1×1 Conv outside alsoTrain; train it without adapters',
    )
  }
  const chosen = matching(
    possible.map(({ weight }) => weight),
    adapters.targets ?? ['*'],
    names,
    { field: 'targets', what: 'weight of a MatMul, Gemm or 1×1 Conv' },
  )
  return { targets: possible.filter(({ weight }) => chosen.includes(weight)), whole }
}

function matching(
  candidates: readonly ModelParameter[],
  patterns: readonly string[],
  names: FrameworkNames,
  { field, what }: { field: string; what: string },
): ModelParameter[] {
  const isFound = (pattern: string): boolean => candidates.some((each) => names.matches(pattern, each))
  const idle = patterns.find((pattern) => !isFound(pattern))
  if (idle === undefined)
    return candidates.filter((each) => patterns.some((pattern) => names.matches(pattern, each)))
  // PEFT users tend to write just the module name, so suggest the matching pattern.
  const wider = [`${idle}.*`, `*.${idle}.*`].find(isFound)
  const remedy =
    wider === undefined
      ? `choose among ${briefly(candidates.flatMap((each) => names.of(each)))}`
      : `write ${quoted(wider)}`
  throw new ModelError(`adapters.${field}: ${quoted(idle)} matches no ${what}; ${remedy}`)
}

/** Returns an empty array if the weight cannot have an adapter. */
function targetOf(weight: ModelParameter, nodes: readonly Node[]): Target[] {
  const [rows, columns, ...kernel] = weight.value.shape
  if (rows === undefined || columns === undefined || kernel.some((size) => size !== 1)) return []
  const readings = readingsOf(weight.name, nodes, false)
  const multiplies = ({ node }: Reading): boolean =>
    kernel.length === 0 ? PRODUCTS.has(node.op) : node.op === 'Conv'
  const first = readings.find(multiplies)
  if (!first) return []
  const { transposed = false } = first
  const isPlain = readings.every((reading) => multiplies(reading) && reading.transposed === transposed)
  const [inputs, outputs] = transposed ? [rows, columns] : [columns, rows]
  return [
    { weight, inputs, outputs, transposed, products: isPlain ? readings.map(({ node }) => node) : undefined },
  ]
}

/** @param isTransposed whether the value is the weight's transpose; undefined if it is neither that nor the weight */
function readingsOf(value: string, nodes: readonly Node[], turned: boolean | undefined): Reading[] {
  return nodes
    .filter(({ inputs }) => inputs.includes(value))
    .flatMap((node) => {
      if (node.op !== 'Transpose' && node.op !== 'Identity' && !CUTTING.has(node.op))
        return [{ node, transposed: layoutIn(node, value, turned) }]
      return node.outputs.flatMap((output) => readingsOf(output, nodes, turnedBy(node, turned)))
    })
}

function turnedBy(node: Node, turned: boolean | undefined): boolean | undefined {
  if (node.op === 'Identity' || turned === undefined) return turned
  const swaps = node.op === 'Transpose' && (intsOf(node, 'perm') ?? [1, 0]).join() === '1,0'
  return swaps ? !turned : undefined
}

function layoutIn(node: Node, value: string, turned: boolean | undefined): Reading['transposed'] {
  const isRight = node.inputs.every((name, index) => (name === value) === (index === 1))
  if (!isRight || turned === undefined) return undefined
  if (node.op === 'MatMul') return !turned
  if (node.op === 'Gemm') return turned === (intOf(node, 'transB', 0) === 1)
  return node.op === 'Conv' && !turned && intOf(node, 'group', 1) === 1 ? false : undefined
}
