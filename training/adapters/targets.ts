/*
 * Decides which weights get an adapter, and which parameters learn as a whole beside them. Every pattern must name
 * something. Looks at the graph only.
 */
import type { ModelParameter } from '../compiler/parameters.ts'
import type { Prepared } from '../compiler/prepare.ts'
import type { Adapters } from '../configuration.ts'
import { ModelError } from '../errors.ts'
import { briefly, type FrameworkNames } from '../model/framework-names.ts'
import { intOf, intsOf, type Node, quoted } from '../model/graph.ts'

export interface Target {
  weight: ModelParameter
  /** Features that the layer takes and gives. */
  inputs: number
  outputs: number
  /** True if the weight lies as [inputs, outputs], as that of a MatMul does. */
  transposed: boolean
  /** The nodes that multiply by the weight. Undefined if the graph also uses it in another way. */
  products: Node[] | undefined
}

/** One way in which a weight reaches a node that computes with it. */
interface Reading {
  node: Node
  /** Undefined unless the node multiplies by the whole weight, from the right. */
  transposed: boolean | undefined
}

/** Exporters cut the joined projections of an attention apart with these. */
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
      'adapters: the model has no weight of a MatMul, a Gemm or a Conv of 1×1 beside those of alsoTrain; train it without adapters',
    )
  }
  const chosen = matching(
    possible.map(({ weight }) => weight),
    adapters.targets ?? ['*'],
    names,
    { field: 'targets', what: 'weight of a MatMul, a Gemm or a Conv of 1×1' },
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
  // People who come from PEFT write the name of a module alone.
  const wider = [`${idle}.*`, `*.${idle}.*`].find(isFound)
  const remedy =
    wider === undefined
      ? `choose among ${briefly(candidates.flatMap((each) => names.of(each)))}`
      : `write ${quoted(wider)}`
  throw new ModelError(`adapters.${field}: ${quoted(idle)} matches no ${what}; ${remedy}`)
}

/** Empty if the weight can have no adapter. */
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

/** @param turned whether the value is the weight's transpose; undefined if it is neither that nor the weight */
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
