/*
 * Decides what happens to nodes without a gradient rule. A node that no gradient passes through runs forward only.
 * Any other is a problem, whose message lists the parameters to freeze.
 */
import { andMore } from '#util/text/shorten.ts'
import { describeNode, type Node, quote } from '../../graph/graph.ts'
import type { FrameworkNames } from '../../onnx/framework-names.ts'
import type { Model } from '../../onnx/read.ts'
import { FOLDABLE_OPERATORS, OPERATORS } from '../../operators/index.ts'
import {
  dataInputs,
  findDifferentiated,
  getFrameworkNames,
  isNonDifferentiable,
  type ModelParameter,
} from './parameters.ts'
import { canRunForward, describeNoGradient } from './unsupported.ts'

interface VaryingGraph {
  /** The live nodes that depend on the inputs or parameters. */
  nodes: readonly Node[]
  parameters: readonly ModelParameter[]
  /** The outputs that send a gradient. Empty if the model is only evaluated. */
  trained: Model['outputs']
}

/** Returns the nodes, with `forwardOnly` set on those that lack a gradient rule and need none. */
export function markForwardOnly({ outputs }: Model, { nodes, parameters, trained }: VaryingGraph): Node[] {
  const used = listUsed(outputs, nodes)
  const differentiated = findDifferentiated({ nodes, outputs: trained })
  const learned = new Set(parameters.filter(({ trainable }) => trainable).map(({ name }) => name))
  return nodes.map((node, index) => {
    const isLearned = !isNonDifferentiable(node) && dataInputs(node).some((name) => learned.has(name))
    if (isLearned) for (const name of node.outputs) learned.add(name)
    const needsGradient = isLearned && differentiated.has(index)
    if (needsGradient || hasRule(node, used) || !canRunForward(node)) return node
    return { ...node, forwardOnly: node.outputs.filter((name) => name !== '' && used.has(name)) }
  })
}

/** `constant` are the live nodes that are evaluated at compile time. */
export function listOperatorProblems(model: Model, graph: VaryingGraph, constant: readonly Node[]): string[] {
  const used = listUsed(model.outputs, graph.nodes)
  const lacking = graph.nodes.filter((node) => !hasRule(node, used) && node.problem === undefined)
  // Without a trainable parameter, these operators probably hold the weights. Their advice is the remedy.
  const lacksParameters = graph.trained.length > 0 && !graph.parameters.some(({ trainable }) => trainable)
  const blocking = lacking.filter(({ forwardOnly }) => !forwardOnly || lacksParameters)
  const unfoldable = constant.filter(({ op, problem }) => problem === undefined && !isFoldable(op))
  const problems = [
    ...describeNoGradient([
      ...blocking.filter(({ op }) => !OPERATORS.has(op)),
      ...unfoldable.filter((node) => !canRunForward(node)),
    ]),
    ...blocking.flatMap((node) => validateNode(node, used)),
  ]
  const remedy = blocking.every(canRunForward) ? suggestFreezing(model, graph, blocking) : ''
  return problems.map((problem, index) => (index === problems.length - 1 ? problem + remedy : problem))
}

function isFoldable(op: string): boolean {
  return OPERATORS.has(op) || FOLDABLE_OPERATORS.has(op)
}

function listUsed(outputs: Model['outputs'], nodes: readonly Node[]): Set<string> {
  return new Set([...nodes.flatMap(({ inputs }) => inputs), ...outputs.map(({ name }) => name)])
}

function hasRule(node: Node, used: ReadonlySet<string>): boolean {
  return OPERATORS.has(node.op) && validateNode(node, used).length === 0
}

function validateNode(node: Node, used: ReadonlySet<string>): string[] {
  const operator = OPERATORS.get(node.op)
  if (!operator) return []
  const rejection = operator.validate?.(node)
  const problems = rejection === undefined ? [] : [`${describeNode(node)}: ${rejection}`]
  const usable = operator.outputs ?? 1
  if (node.outputs.slice(usable).some((name) => name !== '' && used.has(name))) {
    const which = usable === 1 ? 'only its first output' : `only its first ${usable} outputs`
    problems.push(`${describeNode(node)}: ${which} may be used`)
  }
  return problems
}

const MAX_PATTERNS = 20

/** Returns the end of a message, or '' if freezing would leave nothing to train. */
function suggestFreezing(
  model: Model,
  { nodes, parameters }: VaryingGraph,
  blocking: readonly Node[],
): string {
  const outputs = blocking.flatMap(dataInputs).map((name) => ({ name }))
  const before = findDifferentiated({ nodes, outputs })
  const read = listUsed(outputs, [])
  for (const [index, node] of nodes.entries()) {
    if (before.has(index)) for (const name of dataInputs(node)) read.add(name)
  }
  const earlier = parameters.filter(({ name }) => read.has(name))
  const later = parameters.filter(({ name }) => !read.has(name))
  if (![earlier, later].every((each) => each.some(({ trainable }) => trainable))) return ''
  const patterns = toPatterns(getFrameworkNames(model), earlier, later)
  const more = andMore(patterns.length - MAX_PATTERNS)
  const list = patterns.slice(0, MAX_PATTERNS).map(quote).join(', ')
  return `; or run it forward only, by adding [${list}]${more} to frozenParameters`
}

/** Returns the shortest patterns, such as `body.*`, that match all of `wanted` and none of `others`. */
function toPatterns(
  names: FrameworkNames,
  wanted: readonly ModelParameter[],
  others: readonly ModelParameter[],
): string[] {
  const taken = new Set(others.flatMap((parameter) => names.getNames(parameter)).flatMap(listPrefixes))
  const patterns = wanted.map((parameter) => {
    const name = names.getNames(parameter).at(-1) ?? parameter.initializer
    const prefix = listPrefixes(name).find((each) => !taken.has(each))
    return prefix === undefined ? name : `${prefix}*`
  })
  return [...new Set(patterns)]
}

/** `a.b.c` has the prefixes `a.` and `a.b.`. */
function listPrefixes(name: string): string[] {
  return [...name.matchAll(/\./g)].map(({ index }) => name.slice(0, index + 1))
}
