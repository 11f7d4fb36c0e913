/*
 * Measures whether a classifier without a final Softmax or Sigmoid outputs probabilities, as tree ensembles do. A class
 * loss would otherwise normalize them a second time.
 */
import { getLossActivation, type Loss } from '../../configuration.ts'
import { contradictionError } from '../../data/declared-output.ts'
import { quote } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { ActivationMatcher, LAYOUT_OPS } from '../../onnx/final-activation.ts'
import { Random } from '../../random.ts'
import { drawSamples, type Probe, withProbe } from '../probe.ts'
import type { Discovered } from './discover.ts'
import { DECLARE_PROBABILITIES, type Head } from './head.ts'
import type { PreparedModel } from './prepare.ts'

/** The scale of the real samples is unknown. Logits leave the range from 0 to 1 at one of these. */
const DEVIATIONS = [1, 30, 1000]
/** Allows for probabilities that were rounded to 8 bits. */
const TOLERANCE = 0.02
/** The votes of a random forest can add up to slightly more than 1, which leaves the other class below 0. */
const ROUNDING = 1e-4
/** A trainable model normalizes with one of these. Other trained models are spared the cost of the probe. */
const NORMALIZING = ['Div', 'Exp']
const LINEAR = ['Gemm', 'MatMul', 'Conv', 'ConvTranspose', 'Add']

/** Converts probabilities to logits. If they are not declared, training only warns, to keep its released results. */
export async function checkProbabilities(
  head: Head,
  whole: PreparedModel,
  loss: Loss,
  discovered: Discovered,
): Promise<Head> {
  const activation = getLossActivation(loss)
  if (!activation || endsInActivation(whole, discovered)) return head
  const converted = { ...head.prepared, probabilities: activation }
  if (whole.supervision?.holds === 'Probabilities') return { prepared: converted }
  return mayHoldProbabilities(whole, discovered)
    ? await probeOutput(head, whole, converted, discovered)
    : head
}

async function probeOutput(
  head: Head,
  whole: PreparedModel,
  converted: PreparedModel,
  discovered: Discovered,
): Promise<Head> {
  const outputs = await withProbe(whole, discovered, drawOutputs)
  if (!areInRange(outputs.flat())) return head
  const { classAxis } = head.prepared
  const shape = discovered.shapes.get(whole.output) ?? []
  const isCertain = classAxis !== undefined && sumToOne(outputs[0] ?? [], shape, classAxis)
  const output = `output ${quote(whole.output)}`
  const remedy = `let the model end in ${converted.probabilities}`
  if (whole.supervision?.holds) {
    if (!isCertain) return head
    throw contradictionError('Logits', `${output} sums to 1 on test values`, 'declare Probabilities')
  }
  if (whole.parameters.length > 0) {
    const warning = describeUndeclared(output, remedy, isCertain)
    return isCertain || outputs.flat().some((value) => value > 0) ? { warning, ...head } : head
  }
  if (isCertain) return { prepared: converted }
  if (LINEAR.includes(findLastOperator(whole))) return head
  const warning = `${output} is read as probabilities, because it stays between 0 and 1 on test values; if it holds logits, ${remedy}`
  return { prepared: converted, warning }
}

function describeUndeclared(output: string, remedy: string, isCertain: boolean): string {
  const fact = isCertain ? 'holds probabilities' : 'stays between 0 and 1 on test values'
  return `${output} ${fact}, but training treats it as logits: ${remedy}, or before it, or ${DECLARE_PROBABILITIES}`
}

export async function leavesUnitRange(whole: PreparedModel, discovered: Discovered): Promise<boolean> {
  const values = (await withProbe(whole, discovered, drawOutputs)).flat()
  return values.length > 0 && !areInRange(values)
}

function endsInActivation({ nodes, output }: PreparedModel, { constants }: Discovered): boolean {
  return new ActivationMatcher(nodes, constants).findFinalActivation(output) !== undefined
}

function mayHoldProbabilities(whole: PreparedModel, { types }: Discovered): boolean {
  if (types.get(whole.output) !== 'float32') return false
  if (whole.supervision?.holds && !LINEAR.includes(findLastOperator(whole))) return true
  return whole.parameters.length === 0 || NORMALIZING.includes(findLastOperator(whole))
}

function findLastOperator({ nodes, output }: PreparedModel): string {
  let value = output
  for (const { op, inputs, outputs } of nodes.toReversed()) {
    if (!outputs.includes(value)) continue
    if (!LAYOUT_OPS.has(op)) return op
    value = inputs[0] ?? ''
  }
  return ''
}

/** Skips the samples that the model rejects, for example as indices. Zeros are rarely rejected. */
async function drawOutputs({ run, input }: Probe): Promise<number[][]> {
  const random = new Random(1)
  const outputs: number[][] = []
  for (const deviation of [...DEVIATIONS, 0])
    outputs.push(await run({ samples: drawSamples(input, random, deviation) }).catch(() => []))
  return outputs.filter((values) => values.some(Number.isFinite))
}

function areInRange(values: readonly number[]): boolean {
  return values.length > 0 && !values.some((value) => value < -ROUNDING || value > 1 + TOLERANCE)
}

function sumToOne(values: readonly number[], shape: readonly number[], axis: number): boolean {
  const classes = shape[axis] ?? 1
  const inner = elementCount(shape.slice(axis + 1))
  const sums = new Float64Array(values.length / classes)
  for (const [at, value] of values.entries()) {
    const position = Math.floor(at / (classes * inner)) * inner + (at % inner)
    sums[position] = (sums[position] ?? 0) + value
  }
  return !sums.some((sum) => Math.abs(sum - 1) > TOLERANCE)
}
