/*
 * Prepares a model for compilation: finds its parameters and live nodes, and separates constant nodes from the rest.
 * Reports all problems that prevent training at once.
 */
import type { BaseWeight } from './base-weights.ts'
import type { AdaptedWeight } from '../../manifest.ts'
import { ModelError } from '../../errors.ts'
import { describeNode, type Node, quote, type ValueInfo } from '../../graph/graph.ts'
import { inputProblems } from './inputs.ts'
import type { Supervision } from '../labels/supervision.ts'
import type { BatchAxes } from '../step/padding.ts'
import type { Model } from '../../onnx/read.ts'
import { listOperatorProblems, markForwardOnly } from './gradient-paths.ts'
import { isRandom } from '../../operators/random.ts'
import {
  findAliases,
  dataInputs,
  findParameters,
  type FoundParameters,
  type FrozenParameter,
  isNonDifferentiable,
  type ModelParameter,
} from './parameters.ts'
import { describeUnreadable } from './unsupported.ts'
import { upgradeOpset } from '../../onnx/transforms/upgrade-opset.ts'

export interface PreparedModel {
  /** The user's model with dead nodes removed. */
  model: Model
  /** At least one. Each has a batch axis. */
  inputs: readonly ValueInfo[]
  output: string
  parameters: ModelParameter[]
  frozen: FrozenParameter[]
  /** `base` lists the frozen weights that are graph inputs, and `adapted` the weights with an adapter. */
  base: BaseWeight[]
  adapted: AdaptedWeight[]
  /** The nodes to compile. If a shared initializer was split, each node refers to its own copy. */
  nodes: Node[]
  /** Constant values read by `nodes`. The discovery run computes their contents. */
  constants: Set<string>
  /** The output's class axis, for classification losses. */
  classAxis?: number
  /** Set if the output holds probabilities, which the loss reads as the result of this activation. */
  probabilities?: 'Softmax' | 'Sigmoid'
  supervision?: Supervision
  /** Decided once, because all graphs of a model must give their input the same name. */
  flattensInput?: boolean
  /** Set if the model's own loss combines rows, and masking these axes keeps padding out of it. */
  maskedAxes?: BatchAxes | undefined
  /** Disables the faster forms for large images, which round differently and can need more memory. */
  plainForms?: boolean
}

export interface PrepareOptions {
  /** Further values to compute. They follow the trained output in `model.outputs`, and send no gradient. */
  readonly alsoCompute?: readonly string[]
  /** Prepares the model for evaluation alone: it has no parameters, and every weight is a constant. */
  readonly forwardOnly?: boolean
  /** With `forwardOnly`, these initializers are parameters all the same, so that each run can set them. */
  readonly fed?: readonly string[] | undefined
}

/** Throws a ModelError that lists all problems if the model cannot be trained. */
export function prepareModel(
  given: Model,
  frozen: readonly string[] = [],
  options: PrepareOptions = {},
): PreparedModel {
  const { model, problems, analysis } = inspectGraph(given, frozen, options)
  const [output] = model.outputs
  if (problems.length > 0 || !output || !analysis) {
    const verb = options.forwardOnly ? 'evaluated' : 'trained'
    throw new ModelError(`the model cannot be ${verb}: ${formatProblems(problems)}`)
  }
  const { live, parameters, nodes } = analysis
  const variables = collectVariables(model, parameters, nodes)
  const read = [...nodes.flatMap(({ inputs }) => inputs), ...model.outputs.map(({ name }) => name)]
  const constants = new Set(read.filter((name) => name !== '' && !variables.has(name)))
  const liveModel = { ...model, nodes: model.nodes.filter((_, index) => live.has(index)) }
  return {
    model: liveModel,
    inputs: model.inputs,
    output: output.name,
    parameters,
    frozen: analysis.frozen,
    base: [],
    adapted: [],
    nodes,
    constants,
  }
}

export function formatProblems(problems: readonly string[]): string {
  return problems.slice(0, 20).join('. ')
}

/** Restricts the model to the named output. Returns it unchanged if no name is given. */
export function selectOutput(model: Model, name: string | undefined): Model {
  if (name === undefined) return model
  assertInferable(model)
  const outputs = model.outputs.filter((output) => output.name === name)
  if (outputs.length === 1) return { ...model, outputs }
  throw new ModelError(`output is ${quote(name)}; the model has ${formatList(model.outputs, 'output')}`)
}

/** Rejects a model that uses the training-only outputs of a BatchNormalization, even in an untrained branch. */
function assertInferable({ nodes, outputs }: Model): void {
  const used = new Set([...nodes.flatMap(({ inputs }) => inputs), ...outputs.map(({ name }) => name)])
  for (const node of nodes) {
    const further = node.op === 'BatchNormalization' ? node.outputs.slice(1) : []
    const found = further.find((name) => name !== '' && used.has(name))
    if (found === undefined) continue
    throw new ModelError(
      `${describeNode(node)}: its output ${quote(found)} exists only during training; only its first output may be used`,
    )
  }
}

/** Returns one message per problem that prevents training. This is a static check and runs nothing. */
export function findProblems(given: Model, frozen: readonly string[] = []): string[] {
  return inspectGraph(given, frozen, {}).problems
}

/** If the analysis fails, the result has no `analysis`, and the error is added to `problems`. */
function inspectGraph(
  given: Model,
  frozen: readonly string[],
  { alsoCompute = [], forwardOnly = false, fed }: PrepareOptions,
): { model: Model; problems: string[]; analysis?: Analysis } {
  const further = [...new Set(alsoCompute)].filter((name) => name !== given.outputs[0]?.name)
  const model = upgradeOpset({ ...given, outputs: [...given.outputs, ...further.map((name) => ({ name }))] })
  const problems = [...inputProblems(model), ...outputProblems(given), ...describeUnreadable(model.nodes)]
  try {
    const analysis = analyzeGraph(model, frozen, forwardOnly ? [] : given.outputs, fed)
    return { model, analysis, problems: [...problems, ...graphProblems(model, analysis)] }
  } catch (error) {
    if (!(error instanceof ModelError)) throw error
    return { model, problems: [...problems, error.message] }
  }
}

/** Returns the trainable, state and frozen parameters, or empty lists if the analysis fails. */
export function listParameters(model: Model, frozen: readonly string[] = []): FoundParameters {
  try {
    return analyzeGraph(upgradeOpset(model), frozen, model.outputs)
  } catch (error) {
    if (error instanceof ModelError) return { parameters: [], frozen: [] }
    throw error
  }
}

interface Analysis extends FoundParameters {
  /** Indices of the nodes that the outputs depend on. */
  live: Set<number>
  /** The live nodes that depend on the inputs or parameters. */
  nodes: Node[]
  /** The outputs that send a gradient. */
  trained: Model['outputs']
}

function analyzeGraph(
  model: Model,
  frozen: readonly string[],
  trained: Model['outputs'],
  fed: readonly string[] = [],
): Analysis {
  const live = liveNodes(model)
  const scope = { live, trained, trainedNodes: liveNodes({ ...model, outputs: trained }) }
  const isEvaluated = trained.length === 0
  const found = isEvaluated
    ? { parameters: toParameters(model, fed), frozen: [] }
    : findParameters(model, scope, frozen)
  const nodes = varyingNodes(model, live, found.parameters)
  return { live, trained, ...found, nodes: markForwardOnly(model, { ...found, trained, nodes }) }
}

function toParameters({ initializers }: Model, names: readonly string[]): ModelParameter[] {
  return names.flatMap((name) => {
    const value = initializers.get(name)
    return value ? { name, initializer: name, value, trainable: true } : []
  })
}

function collectVariables(
  model: Model,
  parameters: readonly ModelParameter[],
  nodes: readonly Node[],
): Set<string> {
  return new Set([
    ...model.inputs.map(({ name }) => name),
    ...parameters.map(({ name }) => name),
    ...nodes.flatMap(({ outputs }) => outputs),
  ])
}

function graphProblems(model: Model, analysis: Analysis): string[] {
  const { parameters, nodes, trained } = analysis
  const problems = operatorProblems(model, analysis)
  if (trained.length > 0 && !parameters.some(({ trainable }) => trainable)) {
    problems.push(`the model has no parameter to train: ${explainNoParameter(analysis)}`)
  }
  const variables = collectVariables(model, parameters, nodes)
  for (const { name } of trained.length > 0 ? trained : model.outputs.slice(0, 1)) {
    if (!variables.has(name)) problems.push(`graph output ${quote(name)} does not depend on the input`)
  }
  return problems
}

function explainNoParameter({ frozen, nodes }: Analysis): string {
  const weights = frozen.filter(({ trainable }) => trainable)
  if (weights.some(({ patterns }) => patterns.length === 0))
    return 'all of its weights are frozen, by `frozen` or by requires_grad=False when it was exported'
  if (weights.length > 0) return '`frozen` matches all of its weights'
  const blocking = nodes.findLast(isNonDifferentiable)
  if (!blocking) return 'no float32 initializer is used as a weight'
  return (
    `no gradient reaches a weight, as ${describeNode(blocking)} is not differentiable; export the value before it as ` +
    'an output, and train that'
  )
}

function liveNodes(model: Model): Set<number> {
  const needed = new Set(model.outputs.map(({ name }) => name))
  const live = new Set<number>()
  for (let index = model.nodes.length - 1; index >= 0; index--) {
    const node = model.nodes[index]
    if (!node?.outputs.some((name) => needed.has(name))) continue
    live.add(index)
    for (const name of node.inputs) needed.add(name)
  }
  return live
}

/** Returns all nodes, rewired to read initializers and split parameters directly instead of via Identity. */
function resolveAliases(model: Model, parameters: readonly ModelParameter[]): Node[] {
  const aliases = findAliases(model)
  const separated = new Map<string, string>()
  for (const { name, uses } of parameters) {
    for (const use of uses ?? []) separated.set(`${use.node} ${use.input}`, name)
  }
  return model.nodes.map((node, index) => ({
    ...node,
    inputs: node.inputs.map((name, input) => separated.get(`${index} ${input}`) ?? aliases.get(name) ?? name),
  }))
}

function varyingNodes(
  model: Model,
  live: ReadonlySet<number>,
  parameters: readonly ModelParameter[],
): Node[] {
  const varying = collectVariables(model, parameters, [])
  const found: Node[] = []
  for (const [index, node] of resolveAliases(model, parameters).entries()) {
    const varies = isRandom(node) || dataInputs(node).some((name) => varying.has(name))
    if (!live.has(index) || !varies) continue
    found.push(node)
    for (const name of node.outputs) varying.add(name)
  }
  return found
}

function operatorProblems(model: Model, analysis: Analysis): string[] {
  const varying = new Set(analysis.nodes.flatMap(({ outputs }) => outputs.filter((name) => name !== '')))
  const constant = model.nodes.filter(
    ({ outputs }, index) => analysis.live.has(index) && !outputs.some((name) => varying.has(name)),
  )
  return listOperatorProblems(model, analysis, constant)
}

function outputProblems({ outputs }: Model): string[] {
  if (outputs.length === 1) return []
  return [`the model has ${formatList(outputs, 'output')}; \`output\` must name the one that is trained`]
}

function formatList(values: readonly { name: string }[], what: string): string {
  const names = values.slice(0, 10).map(({ name }) => quote(name))
  return `${values.length} ${what}s${names.length === 0 ? '' : ` (${names.join(', ')})`}`
}
