/*
 * The base of a model with adapters: the weights that do not learn. They travel once, in a file of their own, and
 * all graphs and threads of a node read the same copy. The file holds tensors one after another, little-endian.
 */
import type { ModelParameter } from '../compiler/parameters.ts'
import type { Adapters } from '../configuration.ts'
import { type Base, elementCount } from '../manifest.ts'

export interface BaseWeight extends ModelParameter {
  /** Present if it is held in 8 bits: the graph inputs with its whole numbers, and with the step of each row. */
  rounded?: { levels: string; steps: string }
}

/** Shorter rows save little, as each has a step of four bytes. */
const SHORTEST_ROUNDED_ROW = 8
const LARGEST_LEVEL = 127
/** A cache line. */
const ALIGNMENT = 64

export function baseWeight(
  parameter: ModelParameter,
  precision: Adapters['baseWeights'],
  fresh: (name: string) => string,
): BaseWeight {
  const { name, value } = parameter
  if (precision !== 'Int8' || elementCount(value.shape.slice(1)) < SHORTEST_ROUNDED_ROW) return parameter
  return { ...parameter, rounded: { levels: fresh(`${name}.levels`), steps: fresh(`${name}.steps`) } }
}

/** The graph inputs that hold a weight. */
export function inputsOf({ name, value, rounded }: BaseWeight): Omit<Base['tensors'][number], 'offset'>[] {
  const shape = [...value.shape]
  if (!rounded) return [{ name, type: 'float32', shape }]
  return [
    { name: rounded.levels, type: 'int8', shape },
    { name: rounded.steps, type: 'float32', shape: shape.slice(0, 1) },
  ]
}

export function layoutOf(weights: readonly BaseWeight[]): Base {
  let bytes = 0
  const tensors = weights.flatMap(inputsOf).map((input) => {
    const offset = bytes
    const size = elementCount(input.shape) * (input.type === 'int8' ? 1 : Float32Array.BYTES_PER_ELEMENT)
    bytes += Math.ceil(size / ALIGNMENT) * ALIGNMENT
    return { ...input, offset }
  })
  return { bytes, tensors }
}

export function writeBase(weights: readonly BaseWeight[]): Uint8Array {
  const { bytes, tensors } = layoutOf(weights)
  const file = new Uint8Array(bytes)
  let next = 0
  for (const { value, rounded } of weights) {
    const values = value.data as Float32Array
    for (const part of rounded ? inEightBits(values, value.shape[0] ?? 1) : [values])
      file.set(new Uint8Array(part.buffer, part.byteOffset, part.byteLength), tensors[next++]?.offset)
  }
  return file
}

/** Rounds to the nearest level. Each row has a step of its own, so that one large value spoils one row only. */
function inEightBits(values: Float32Array, rows: number): [Int8Array, Float32Array] {
  const length = values.length / rows
  const levels = new Int8Array(values.length)
  const steps = Float32Array.from({ length: rows }, (_, row) => {
    const [first, end] = [row * length, (row + 1) * length]
    let largest = 0
    for (let at = first; at < end; at++) largest = Math.max(largest, Math.abs(values[at] ?? 0))
    const step = largest === 0 ? 1 : largest / LARGEST_LEVEL
    for (let at = first; at < end; at++) levels[at] = Math.round((values[at] ?? 0) / step)
    return step
  })
  return [levels, steps]
}
