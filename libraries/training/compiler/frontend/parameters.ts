/*
 * Finds the trainable parameters: float32 initializers used as weights (roles.ts). Skips those that are frozen, marked
 * as fixed, unbounded or without a gradient. A deduplicated initializer is split again if it is a default fill or if
 * ties.ts can tell its uses apart. Untrained nodes keep the old values. A file that records its tensors has no
 * deduplicated initializers, and may freeze parameters itself.
 */
import { ModelError } from '../../errors.ts'
import { summarizeNames, FrameworkNames, matchesPattern, type Use } from '../../onnx/framework-names.ts'
import { FreshNames } from '../../graph/fresh-names.ts'
import { getInt, MAX_FLOAT32, type Node, quote, type TensorValue, listValueNames } from '../../graph/graph.ts'
import type { Model } from '../../onnx/read.ts'
import { NON_DIFFERENTIABLE } from '../../operators/elementwise/logic.ts'
import { type Role, RoleClassifier } from './roles.ts'
import { toDataType } from '../../onnx/proto/tensor-proto.ts'
import { TieResolver } from './ties.ts'

const FLOAT = toDataType('float32')

export interface ModelParameter {
  name: string
  initializer: string
  value: TensorValue
  trainable: boolean
  /** The uses that belong to this parameter. Set only if it was split from a shared initializer. */
  uses?: Use[]
}

export interface FrozenParameter extends ModelParameter {
  /** The `frozen` patterns that match this parameter. Empty if only the file freezes it. */
  patterns: string[]
}

export interface FoundParameters {
  /** Trainable parameters first, then running state. */
  parameters: ModelParameter[]
  /** Parameters and running state that would change if they were not frozen. */
  frozen: FrozenParameter[]
}

interface Scope {
  /** Indices of the nodes that any output depends on. */
  live: ReadonlySet<number>
  /** The outputs that send a gradient, and the nodes that they depend on. */
  trained: Model['outputs']
  trainedNodes: ReadonlySet<number>
}

export function findParameters(model: Model, scope: Scope, patterns: readonly string[]): FoundParameters {
  const { record, recordProblem } = model.metadata
  if (recordProblem !== undefined) throw new ModelError(recordProblem)
  const uses = findUses(model)
  const names = new FrameworkNames(model, uses)
  const all = [...findCandidates(model, scope, { uses, names })]
  assertMatching(patterns, names, model, all)
  const parameters: ModelParameter[] = []
  const frozen: FrozenParameter[] = []
  for (const { isMixed, ...parameter } of all) {
    const matching = patterns.filter((pattern) => names.matches(pattern, parameter))
    if (matching.length > 0 || record?.frozen.has(parameter.initializer))
      frozen.push({ ...parameter, patterns: matching })
    else if (isMixed) throw mixedUseError(parameter)
    else parameters.push(parameter)
  }
  return {
    parameters: [
      ...parameters.filter(({ trainable }) => trainable),
      ...parameters.filter(({ trainable }) => !trainable),
    ],
    frozen,
  }
}

export function getFrameworkNames(model: Model): FrameworkNames {
  return new FrameworkNames(model, findUses(model))
}

interface Candidate extends ModelParameter {
  /** True if the initializer is used both as a weight and as a running statistic. */
  isMixed: boolean
}

function* findCandidates(
  model: Model,
  { live, trained, trainedNodes }: Scope,
  { uses, names }: { uses: ReadonlyMap<string, Use[]>; names: FrameworkNames },
): Generator<Candidate> {
  const roles = new RoleClassifier(model)
  const fresh = new FreshNames(listValueNames(model))
  const ownValues = [...uses].filter(([name]) => !isDefaultFill(model.initializers.get(name)))
  const ties = new TieResolver(model, names, ownValues)
  const differentiated = findDifferentiated({ nodes: model.nodes, outputs: trained })
  for (const [initializer, value] of model.initializers) {
    if (value.type !== 'float32') continue
    const canTrain = !model.metadata.fixed.has(initializer) && !value.data.some(isUnbounded)
    const found = (uses.get(initializer) ?? []).map((use): InitializerUses['uses'][number] => {
      if (!live.has(use.node)) return { ...use, role: 'constant' }
      const node = model.nodes[use.node]
      const role = node ? roles.classify(node, use.input, initializer) : 'constant'
      const follows = !trainedNodes.has(use.node)
      const isReached = canTrain && (follows || differentiated.has(use.node))
      return { ...use, follows, role: role === 'weight' && !isReached ? 'constant' : role }
    })
    const used = { initializer, value, uses: found, fresh, ties }
    yield* model.metadata.record ? toSingleCandidate(used) : toCandidates(used)
  }
}

/** Maps Identity outputs to their source initializer. Exporters share initializers through Identity nodes. */
export function findAliases(model: Model): Map<string, string> {
  const aliases = new Map<string, string>()
  for (const node of model.nodes) {
    const source = node.inputs[0] ?? ''
    const resolved = aliases.get(source) ?? source
    if (node.op === 'Identity' && model.initializers.has(resolved))
      aliases.set(node.outputs[0] ?? '', resolved)
  }
  return aliases
}

function findUses(model: Model): Map<string, Use[]> {
  const aliases = findAliases(model)
  const uses = new Map<string, Use[]>()
  for (const [index, node] of model.nodes.entries()) {
    if (aliases.has(node.outputs[0] ?? '')) continue
    for (const [position, name] of dataInputs(node).entries()) {
      const initializer = aliases.get(name) ?? name
      const known = uses.get(initializer)
      if (known) known.push({ node: index, input: position })
      else uses.set(initializer, [{ node: index, input: position }])
    }
  }
  return uses
}

/** Returns the nodes that gradients flow through. Non-differentiable nodes, such as masks, block the flow. */
export function findDifferentiated({ nodes, outputs }: Pick<Model, 'nodes' | 'outputs'>): Set<number> {
  const reached = new Set(outputs.map(({ name }) => name))
  const found = new Set<number>()
  for (const [index, node] of [...nodes.entries()].toReversed()) {
    const carrying = node.op === 'TopK' ? node.outputs.slice(0, 1) : node.outputs
    if (!carrying.some((name) => name !== '' && reached.has(name)) || isNonDifferentiable(node)) continue
    found.add(index)
    for (const name of dataInputs(node)) reached.add(name)
  }
  return found
}

export function isNonDifferentiable(node: Node): boolean {
  if (node.op === 'Cast') return getInt(node, 'to', FLOAT) !== FLOAT
  return NON_DIFFERENTIABLE.has(node.op)
}

/** Returns the inputs whose values affect the output, excluding those read only for their shape or type. */
export function dataInputs({ op, inputs }: Node): readonly string[] {
  if (['Shape', 'Size', 'EyeLike', 'RandomNormalLike', 'RandomUniformLike'].includes(op)) return []
  return op === 'CastLike' ? inputs.slice(0, 1) : inputs
}

interface InitializerUses {
  initializer: string
  value: TensorValue
  /** A use `follows` if only an untrained output needs it. It reads a parameter, but does not make one. */
  uses: (Use & { role: Role; follows?: boolean })[]
  fresh: FreshNames
  ties: TieResolver
}

function toSingleCandidate({
  initializer,
  value,
  uses,
}: Omit<InitializerUses, 'fresh' | 'ties'>): Candidate[] {
  const found = uses.filter(({ role }) => role !== 'constant')
  const first = found.find(({ follows }) => !follows)
  if (!first) return []
  const isMixed = found.some(({ role }) => role !== first.role)
  return [{ initializer, name: initializer, value, trainable: first.role === 'weight', isMixed }]
}

function toCandidates({ initializer, value, uses, fresh, ties }: InitializerUses): Candidate[] {
  const isScalar = value.data.length === 1
  const found = uses.filter(({ role }) => role !== 'constant')
  const variableUses = isScalar ? ties.filterParameterUses(initializer, found) : found
  const first = variableUses.find(({ follows }) => !follows)
  if (!first) return []
  const parts =
    ties.groupByParameter(initializer, variableUses) ??
    (isDefaultFill(value) ? joinFollowers(ties.splitUses(variableUses)) : [variableUses])
  const isAlone =
    parts.length === 1 && (variableUses.length === uses.length || !(isScalar || isDefaultFill(value)))
  if (isAlone) return toSingleCandidate({ initializer, value, uses: [...variableUses] })
  return parts.filter(isLeading).map((part) => {
    const [{ node, input, role } = first] = part
    const name = fresh.from(`${initializer}.${node}.${input}`)
    const own = part.map((use) => ({ node: use.node, input: use.input }))
    return { initializer, name, value, trainable: role === 'weight', uses: own, isMixed: false }
  })
}

function isLeading(part: readonly InitializerUses['uses'][number][]): boolean {
  return part.some(({ follows }) => !follows)
}

/** If the trained output has one parameter in an initializer, the untrained outputs read that parameter. */
function joinFollowers(parts: InitializerUses['uses'][]): InitializerUses['uses'][] {
  return parts.filter(isLeading).length === 1 ? [parts.flat()] : parts
}

function mixedUseError({ initializer }: ModelParameter): ModelError {
  return new ModelError(
    `initializer ${quote(initializer)} is both a weight and a running statistic; export them separately`,
  )
}

/** Infinities and the float32 extremes indicate an additive attention mask. */
function isUnbounded(element: number | bigint): boolean {
  return Math.abs(Number(element)) >= MAX_FLOAT32
}

/**
 * Whether unrelated tensors may share this initial value. That is the case if all elements are equal (biases, scales)
 * or are all 0 or 1 (an LSTM bias with open forget gates). A scalar qualifies only if it is 0 or 1.
 */
function isDefaultFill(value: TensorValue | undefined): boolean {
  const { data = [] } = value ?? {}
  const [first] = data
  const isUniform = data.length > 1 && data.every((element: number | bigint) => element === first)
  return isUniform || data.every((element: number | bigint) => element === 0 || element === 1)
}

/** Throws if a `frozen` pattern matches nothing. Matching a constant is allowed. */
function assertMatching(
  patterns: readonly string[],
  names: FrameworkNames,
  model: Model,
  all: readonly ModelParameter[],
): void {
  for (const pattern of patterns) {
    if ([...model.initializers.keys()].some((name) => matchesPattern(name, pattern))) continue
    if (all.some((parameter) => names.matches(pattern, parameter))) continue
    const known = summarizeNames(all.flatMap((parameter) => names.getNames(parameter)))
    throw new ModelError(`frozen: ${quote(pattern)} matches no initializer; the model has ${known}`)
  }
}
