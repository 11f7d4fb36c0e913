// Fits columns and a label to the inputs and outputs of the user's model.
import { TensorProto_DataType as DataType, type ValueInfoProto } from 'onnx-buf'
import { ELEMENT } from '#data-readers/cells/table.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import type { OutputKind } from '#training/data/output-kind.ts'
import type { Node, ValueInfo } from '#training/graph/graph.ts'
import { findBatchAxes } from '#training/onnx/batch-axis.ts'
import { ActivationMatcher, isLogarithm, LAYOUT_OPS } from '#training/onnx/final-activation.ts'
import { decodeModel, readModel } from '#training/onnx/read.ts'
import { withDetachedLoss } from '#training/onnx/transforms/detached-loss.ts'
import { product } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { type Decision, note, type Remark, set } from '../decisions.ts'
import { countValues, type Encoding, hasCategories, type Input } from './inputs.ts'
import { formatNames, listNames, type Profile } from './profile.ts'
import type { Target } from './target.ts'

/** A model's input or output, without the batch axis. An axis of unknown size is NaN. */
export interface Port {
  readonly name: string
  readonly shape: readonly number[]
  readonly isInteger: boolean
}

export interface ModelPorts {
  readonly inputs: readonly Port[]
  readonly outputs: readonly (Port & { readonly holds?: OutputKind | undefined })[]
  readonly hasLoss: boolean
}

/** The type of a predicted class, which cannot be trained. */
const INT64: number = DataType.INT64
const LINEAR_OPS = new Set(['Gemm', 'MatMul', 'Conv'])
const LOSSES = {
  Model: 'The model computes its own loss.',
  BinaryCrossEntropy: 'The model returns one score, for the second class.',
}

/** Returns how many values the model returns per sample, or NaN if that is unknown. */
export const countScores = (model?: ModelPorts): number => product(model?.outputs[0]?.shape ?? [NaN])

/** Reads the model's inputs and outputs. If the model computes its own loss, omits that output and the label inputs. */
export function readModelPorts(bytes: Uint8Array): ModelPorts {
  const detached = withDetachedLoss(bytes)
  const { inputs, storedLoss, nodes, initializers } = readModel(detached)
  const matcher = new ActivationMatcher(nodes, initializers)
  const toPort = ({ name, type, shape }: ValueInfo, batchAxis = 0): Port => ({
    name,
    shape: shape.toSpliced(batchAxis, 1).map((size) => (typeof size === 'number' ? size : NaN)),
    isInteger: type.includes('int'),
  })
  const axes = findBatchAxes(inputs)
  return {
    hasLoss: storedLoss !== undefined,
    inputs: inputs.map((input, at) => toPort(input, axes[at])),
    outputs: (decodeModel(detached).graph?.output ?? []).map((output) => ({
      ...toPort(readOutput(output)),
      holds: findScoreKind(output.name, nodes, matcher),
    })),
  }
}

/** Returns undefined unless the graph leaves no doubt, because a declaration replaces the compiler's checks. */
function findScoreKind(
  output: string,
  nodes: readonly Node[],
  matcher: ActivationMatcher,
): OutputKind | undefined {
  const ending = matcher.findFinalActivation(output)
  if (ending && isLogarithm(ending)) return ending.kind === 'Softmax' ? 'Logits' : undefined
  if (ending) return 'Probabilities'
  // No operator bounds what a linear layer returns.
  const unbounded = new Set<string>()
  for (const { op, inputs, outputs } of nodes) {
    const passes = (op === 'Add' || LAYOUT_OPS.has(op)) && inputs.some((name) => unbounded.has(name))
    if (passes || LINEAR_OPS.has(op)) unbounded.add(outputs[0] ?? '')
  }
  return unbounded.has(output) ? 'Logits' : undefined
}

/** An output need not declare its shape. */
function readOutput({ name, type }: ValueInfoProto): ValueInfo {
  const tensor = type?.value.case === 'tensorType' ? type.value.value : undefined
  const shape = tensor?.shape?.dim.map(({ value }) =>
    value.case === 'dimValue' && value.value > 0 ? Number(value.value) : '',
  )
  return { name, type: tensor?.elemType === INT64 ? 'int64' : 'float32', shape: shape ?? ['', ''] }
}

/** Returns the inputs for the first of `choices` that fits. Throws if none does. */
export function matchInputs(
  ports: readonly Port[],
  choices: readonly (readonly Profile[])[],
  needsWindow: boolean,
): Input[] {
  const [only, ...others] = ports
  for (const columns of choices) {
    const found =
      only && others.length === 0 ? matchOne(only, columns, needsWindow) : matchSeveral(ports, columns)
    if (found) return found
  }
  const [columns = []] = choices
  const plain = countValues(columns, 'index')
  const encoded = countValues(columns, 'oneHot')
  const names = formatList(listNames(columns), 20)
  const lists = columns.some(({ name, size }) => ELEMENT.test(name) || size !== undefined)
    ? '. Lists of different lengths and their masks need manifests written by hand: see docs/kinds/edgemodel.md#padding'
    : ''
  const oneHot = encoded === plain ? '' : `, or ${encoded} with one-hot categories`
  throw new Error(
    `--model takes ${ports.map(formatPort).join(' and ')}, but a row has ${plain} values${oneHot} (${names}); export the model with that size${lists}`,
  )
}

function matchOne(port: Port, columns: readonly Profile[], needsWindow: boolean): Input[] | undefined {
  const numbers = columns.filter((column) => !hasCategories(column))
  const window = findWindow(port.shape, countValues(numbers, 'index'), needsWindow)
  if (window) return [{ columns: numbers, encoding: port.isInteger ? 'integer' : 'index', window }]
  const encoding = listEncodings(port).find((each) => countValues(columns, each) === product(port.shape))
  return encoding && [{ columns, encoding }]
}

/**
 * Infers the window from an input's shape: [24, 3] with 3 values per row (`width`) means 24 rows. A flat [72] may be
 * a multiple of 3 by chance, so it counts only with `needsWindow`.
 */
function findWindow(shape: readonly number[], width: number, needsWindow: boolean): Input['window'] {
  const rows = product(shape) / width
  const fits = shape.length === 2 ? shape.includes(width) : needsWindow
  if (!fits || !Number.isInteger(rows) || (rows === 1 && !needsWindow)) return undefined
  return { rows, order: shape.length === 2 && shape[1] !== width ? 'ColumnsFirst' : 'RowsFirst' }
}

function listEncodings({ isInteger }: Port): Encoding[] {
  return isInteger ? ['integer'] : ['oneHot', 'index']
}

/**
 * An input takes the columns that are named like it, or else whose name is a part of its own, such as region for
 * region_idx. Then integer inputs take the categories, and if those are too few, the integers with the fewest values. The
 * other inputs take the remaining columns in file order.
 */
function matchSeveral(ports: readonly Port[], columns: readonly Profile[]): Input[] | undefined {
  const left = new Set(columns)
  const integers = columns.filter((column) => column.isInteger && column.missing.size === 0)
  const indices = new Set([
    ...columns.filter(hasCategories),
    ...integers.sort((one, other) => one.values.size - other.values.size),
  ])
  const inputs = new Map<Port, Input>()
  const assign = (select: (port: Port) => readonly Profile[], isGuessed: boolean): void => {
    for (const port of ports.filter((each) => !inputs.has(each))) {
      const pool = select(port).filter((column) => left.has(column))
      const taken = takeFitting(port, pool)
      if (!taken) continue
      const chosen = new Set(taken.columns)
      for (const column of chosen) left.delete(column)
      const own = columns.filter((column) => chosen.has(column))
      inputs.set(port, {
        ...taken,
        name: port.name,
        columns: own,
        isGuessed: isGuessed || pool.length > own.length,
      })
    }
  }
  assign(
    (port) => columns.filter(({ name }) => toLooseName(toWords(name)) === toLooseName(toWords(port.name))),
    false,
  )
  assign((port) => columns.filter(({ name }) => toWords(port.name).includes(toWords(name))), false)
  assign((port) => (port.isInteger ? [...indices] : []), true)
  assign((port) => (port.isInteger ? [] : columns), true)
  return left.size === 0 && inputs.size === ports.length
    ? ports.flatMap((port) => inputs.get(port) ?? [])
    : undefined
}

/** Returns " region idx " for regionIdx and for the element region_idx.0. */
function toWords(name: string): string {
  const spaced = name.replace(ELEMENT, '').replaceAll(/(?<=\p{Ll})(?=\p{Lu})|[^\p{L}\p{N}]+/gu, ' ')
  return ` ${spaced.trim().toLowerCase()} `
}

/** Shows the assignments that no name supports. */
export function noteGuesses(inputs: readonly Input[]): Remark[] {
  return inputs.flatMap(({ name, columns, isGuessed }) => {
    const evidence = `check inputs: ${JSON.stringify(name)} takes ${formatNames(columns)}, which is guessed from the order of the columns`
    return isGuessed ? note('inputs', evidence) : []
  })
}

/** Takes the first columns that fill the input. */
function takeFitting(port: Port, pool: readonly Profile[]): Input | undefined {
  for (const encoding of listEncodings(port)) {
    let values = 0
    const end = pool.findIndex(
      (column) => (values += countValues([column], encoding)) === product(port.shape),
    )
    if (end >= 0) return { columns: pool.slice(0, end + 1), encoding }
  }
  return undefined
}

/** Adapts the label and the loss to the model's output. */
export function fitOutput({ outputs, hasLoss }: ModelPorts, target: Target): Decision[] {
  const port = matchOutput(outputs, target)
  const loss: keyof typeof LOSSES | false | undefined = hasLoss
    ? 'Model'
    : target.classes && product(port.shape) === 1 && 'BinaryCrossEntropy'
  const chosen = set('campaign.training.output', port.name, 'This is the first output that fits the label.')
  return [
    ...(loss ? [set('campaign.training.loss', { type: loss }, LOSSES[loss])] : []),
    ...(outputs.length > 1 ? [chosen] : []),
    ...describeOutput(port, target),
  ]
}

function describeOutput(
  { shape, holds }: ModelPorts['outputs'][number],
  { task, classes }: Target,
): Decision[] {
  if (classes)
    return holds ? [set('model.outputs.0.holds', holds, "This follows from the model's last operators.")] : []
  const steps = product(shape)
  const ahead = set('model.outputs.0.steps', steps, `The model returns ${steps} numbers.`)
  return [set('model.outputs.0.holds', 'Values'), ...(task === 'forecast' && steps > 1 ? [ahead] : [])]
}

/** Returns the first output that fits the label. Throws if none does. */
function matchOutput(ports: ModelPorts['outputs'], { task, output, label, classes }: Target) {
  const fits = (size: number): boolean => {
    if (Number.isNaN(size) || task === 'anomalies') return true
    if (classes) return size === classes.length || (size === 1 && classes.length === 2)
    return task === 'forecast' || size === 1
  }
  const found = ports.find(({ shape, isInteger }) => !isInteger && fits(product(shape)))
  if (found) return found
  const needs = classes ? `has ${classes.length} classes (${formatList(classes, 10)})` : 'is one number'
  throw new Error(
    `--model returns ${ports.map(formatPort).join(' and ')}, but the label ${JSON.stringify(label?.name ?? output.column ?? 'of --events')} ${needs}; export the model with that size`,
  )
}

function formatPort({ name, shape, isInteger }: Port): string {
  const sizes = ['batch', ...shape.map((size) => (Number.isNaN(size) ? '?' : size))]
  return `${isInteger ? 'integers ' : ''}${JSON.stringify(name)} [${sizes.join(', ')}]`
}
