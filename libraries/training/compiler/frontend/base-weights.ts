/*
 * The frozen weights of a model with adapters or a media input. They are downloaded once as a separate file, and all
 * graphs and threads on a node share one copy. The file is a sequence of little-endian tensors.
 */
import type { ModelParameter } from './parameters.ts'
import type { Adapters } from '../../configuration.ts'
import type { TensorValue } from '../../graph/graph.ts'
import { type Base, elementCount } from '../../manifest.ts'

export interface BaseWeight extends ModelParameter {
  /** Set only for an int8 weight. `levels` names the input for the integers, and `steps` for the row scales. */
  rounded?: { levels: string; steps: string }
}

/** Quantizing shorter rows saves little, because each row needs a 4-byte scale. */
const MIN_QUANTIZED_ROW = 8
const MAX_LEVEL = 127
/** A cache line. */
const ALIGNMENT = 64

export function toBaseWeight(
  parameter: ModelParameter,
  precision: Adapters['baseWeights'],
  fresh: (name: string) => string,
): BaseWeight {
  const { name, value } = parameter
  if (precision !== 'Int8' || elementCount(value.shape.slice(1)) < MIN_QUANTIZED_ROW) return parameter
  return { ...parameter, rounded: { levels: fresh(`${name}.levels`), steps: fresh(`${name}.steps`) } }
}

export function getWeightInputs({
  name,
  value,
  rounded,
}: BaseWeight): Omit<Base['tensors'][number], 'offset'>[] {
  const shape = [...value.shape]
  if (!rounded) return [{ name, type: 'float32', shape }]
  return [
    { name: rounded.levels, type: 'int8', shape },
    { name: rounded.steps, type: 'float32', shape: shape.slice(0, 1) },
  ]
}

export function computeBaseLayout(weights: readonly BaseWeight[]): Base {
  let bytes = 0
  const tensors = weights.flatMap(getWeightInputs).map((input) => {
    const offset = bytes
    const size = elementCount(input.shape) * (input.type === 'int8' ? 1 : Float32Array.BYTES_PER_ELEMENT)
    bytes += Math.ceil(size / ALIGNMENT) * ALIGNMENT
    return { ...input, offset }
  })
  return { bytes, tensors }
}

export function writeBase(weights: readonly BaseWeight[]): Uint8Array {
  const { bytes, tensors } = computeBaseLayout(weights)
  const file = new Uint8Array(bytes)
  let next = 0
  for (const weight of weights) {
    for (const [, { data }] of getWeightValues(weight))
      file.set(new Uint8Array(data.buffer, data.byteOffset, data.byteLength), tensors[next++]?.offset)
  }
  return file
}

/** The names and values of the inputs that `getWeightInputs` lists. */
export function getWeightValues({ name, value, rounded }: BaseWeight): [string, TensorValue][] {
  if (!rounded) return [[name, value]]
  const [levels, steps] = quantizeToInt8(value.data as Float32Array, value.shape[0] ?? 1)
  return [
    [rounded.levels, { type: 'int8', shape: value.shape, data: levels }],
    [rounded.steps, { type: 'float32', shape: value.shape.slice(0, 1), data: steps }],
  ]
}

/** Rounds to the nearest level. Scales are per row, so an outlier costs precision in its own row only. */
function quantizeToInt8(values: Float32Array, rows: number): [Int8Array, Float32Array] {
  const length = values.length / rows
  const levels = new Int8Array(values.length)
  const steps = Float32Array.from({ length: rows }, (_, row) => {
    const first = row * length
    const end = (row + 1) * length
    let largest = 0
    for (let at = first; at < end; at++) largest = Math.max(largest, Math.abs(values[at] ?? 0))
    const step = largest === 0 ? 1 : largest / MAX_LEVEL
    for (let at = first; at < end; at++) levels[at] = Math.round((values[at] ?? 0) / step)
    return step
  })
  return [levels, steps]
}
