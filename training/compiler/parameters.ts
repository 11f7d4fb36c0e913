/*
 * Decides what learns: float32 initializers that are used as weights (roles.ts). Not those that the configuration
 * freezes, that the exporter notes as fixed, that hold an infinity or the lowest float32, or that no gradient reaches.
 *
 * Exporters merge initializers with equal values, which ties parameters that only start out equal. They are separated
 * where the file tells them apart (ties.ts), or where all elements are the same. Uses by nodes that are not trained
 * count, too, and keep the old values.
 */
import { ModelError } from '../errors.ts'
import { briefly, FrameworkNames, matchesPattern, type Use } from '../model/framework-names.ts'
import { FreshNames } from '../model/fresh-names.ts'
import { intOf, LARGEST_FLOAT32, type Node, quoted, type TensorValue } from '../model/graph.ts'
import type { Model } from '../model/model.ts'
import { WITHOUT_GRADIENT } from '../operators/logic.ts'
import { type Role, Roles } from './roles.ts'
import { dataTypeOf } from '../model/tensor-proto.ts'
import { Ties } from './ties.ts'

const FLOAT = dataTypeOf('float32')

export interface ModelParameter {
  name: string
  initializer: string
  value: TensorValue
  trainable: boolean
  /** Present if the parameter was separated from its initializer: the uses that it takes over. */
  uses?: Use[]
}

export interface FrozenParameter extends ModelParameter {
  /** The patterns that name it. */
  patterns: string[]
}

export interface FoundParameters {
  /** What learns comes first, then running state. */
  parameters: ModelParameter[]
  /** Parameters and running state that would change if they were not frozen. */
  frozen: FrozenParameter[]
}

export function findParameters(
  model: Model,
  live: ReadonlySet<number>,
  patterns: readonly string[],
): FoundParameters {
  const uses = usesOf(model)
  const names = new FrameworkNames(model, uses)
  const all = [...candidates(model, live, { uses, names })]
  assertMatching(patterns, names, model, all)
  const parameters: ModelParameter[] = []
  const frozen: FrozenParameter[] = []
  for (const { isMixed, ...parameter } of all) {
    const matching = patterns.filter((pattern) => names.matches(pattern, parameter))
    if (matching.length > 0) frozen.push({ ...parameter, patterns: matching })
    else if (isMixed) throw mixed(parameter)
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

export function frameworkNamesOf(model: Model): FrameworkNames {
  return new FrameworkNames(model, usesOf(model))
}

interface Candidate extends ModelParameter {
  /** True if one use takes it for a weight, and another for a running statistic. */
  isMixed: boolean
}

function* candidates(
  model: Model,
  live: ReadonlySet<number>,
  { uses, names }: { uses: ReadonlyMap<string, Use[]>; names: FrameworkNames },
): Generator<Candidate> {
  const roles = new Roles(model)
  const fresh = new FreshNames(namesOf(model))
  const ownValues = [...uses].filter(([name]) => !isFilled(model.initializers.get(name)))
  const ties = new Ties(model, names, ownValues)
  const differentiated = differentiatedNodes(model)
  for (const [initializer, value] of model.initializers) {
    if (value.type !== 'float32') continue
    const learns = !model.notes.fixed.has(initializer) && !value.data.some(isUnbounded)
    const found = (uses.get(initializer) ?? []).map((use): Found['uses'][number] => {
      if (!live.has(use.node)) return { ...use, role: 'constant' }
      const node = model.nodes[use.node]
      const role = node ? roles.of(node, use.input, initializer) : 'constant'
      const isReached = learns && differentiated.has(use.node)
      return { ...use, role: role === 'weight' && !isReached ? 'constant' : role }
    })
    yield* parametersOf({ initializer, value, uses: found, fresh, ties })
  }
}

/** Follows Identity nodes back: exporters share an initializer through them. */
export function aliasesOf(model: Model): Map<string, string> {
  const aliases = new Map<string, string>()
  for (const node of model.nodes) {
    const source = node.inputs[0] ?? ''
    const resolved = aliases.get(source) ?? source
    if (node.op === 'Identity' && model.initializers.has(resolved))
      aliases.set(node.outputs[0] ?? '', resolved)
  }
  return aliases
}

export function namesOf(model: Model): string[] {
  return [
    ...model.inputs.map(({ name }) => name),
    ...model.initializers.keys(),
    ...model.nodes.flatMap(({ outputs }) => outputs),
  ]
}

function usesOf(model: Model): Map<string, Use[]> {
  const aliases = aliasesOf(model)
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

/**
 * The nodes that gradients pass on their way back from the outputs. Nodes that only decide, such as those of masks, are
 * not among them.
 */
function differentiatedNodes({ nodes, outputs }: Model): Set<number> {
  const reached = new Set(outputs.map(({ name }) => name))
  const found = new Set<number>()
  for (const [index, node] of [...nodes.entries()].toReversed()) {
    const carrying = node.op === 'TopK' ? node.outputs.slice(0, 1) : node.outputs
    if (!carrying.some((name) => name !== '' && reached.has(name)) || isWithoutGradient(node)) continue
    found.add(index)
    for (const name of dataInputs(node)) reached.add(name)
  }
  return found
}

export function isWithoutGradient(node: Node): boolean {
  if (node.op === 'Cast') return intOf(node, 'to', FLOAT) !== FLOAT
  return WITHOUT_GRADIENT.has(node.op)
}

/**
 * The inputs whose elements the output depends on. Inputs of which a node reads only size or type are constant in a
 * compiled graph.
 */
export function dataInputs({ op, inputs }: Node): readonly string[] {
  if (['Shape', 'Size', 'EyeLike', 'RandomNormalLike', 'RandomUniformLike'].includes(op)) return []
  return op === 'CastLike' ? inputs.slice(0, 1) : inputs
}

interface Found {
  initializer: string
  value: TensorValue
  uses: (Use & { role: Role })[]
  fresh: FreshNames
  ties: Ties
}

function parametersOf({ initializer, value, uses, fresh, ties }: Found): Candidate[] {
  const isNumber = value.data.length === 1
  const found = uses.filter(({ role }) => role !== 'constant')
  const learning = isNumber ? ties.ofParameters(initializer, found) : found
  const [first] = learning
  if (!first) return []
  const parts = ties.apart(initializer, learning) ?? (isFilled(value) ? ties.eachApart(learning) : [learning])
  const isAlone = parts.length === 1 && (learning.length === uses.length || !(isNumber || isFilled(value)))
  if (isAlone) {
    const isMixed = learning.some(({ role }) => role !== first.role)
    return [{ initializer, name: initializer, value, trainable: first.role === 'weight', isMixed }]
  }
  return parts.map((part) => {
    const [{ node, input, role } = first] = part
    const name = fresh.from(`${initializer}.${node}.${input}`)
    const own = part.map((use) => ({ node: use.node, input: use.input }))
    return { initializer, name, value, trainable: role === 'weight', uses: own, isMixed: false }
  })
}

function mixed({ initializer }: ModelParameter): ModelError {
  return new ModelError(
    `initializer ${quoted(initializer)} is both a weight and a running statistic; export them separately`,
  )
}

/** As in masks that are added to the scores of an attention. */
function isUnbounded(element: number | bigint): boolean {
  return Math.abs(Number(element)) >= LARGEST_FLOAT32
}

/**
 * Whether values are equal by chance: all elements are the same, as in fresh biases and scales, or 0 and 1, as in a
 * fresh LSTM with open forget gates. A single number other than 0 and 1 is not.
 */
function isFilled(value: TensorValue | undefined): boolean {
  const { data = [] } = value ?? {}
  const [first] = data
  const isUniform = data.length > 1 && data.every((element: number | bigint) => element === first)
  return isUniform || data.every((element: number | bigint) => element === 0 || element === 1)
}

/** Throws if a pattern of `frozen` names nothing. It may name constants. */
function assertMatching(
  patterns: readonly string[],
  names: FrameworkNames,
  model: Model,
  all: readonly ModelParameter[],
): void {
  for (const pattern of patterns) {
    if ([...model.initializers.keys()].some((name) => matchesPattern(name, pattern))) continue
    if (all.some((parameter) => names.matches(pattern, parameter))) continue
    const known = briefly(all.flatMap((parameter) => names.of(parameter)))
    throw new ModelError(`frozen: ${quoted(pattern)} matches no initializer; the model has ${known}`)
  }
}
