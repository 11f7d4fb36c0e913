/* Constant propagation for scalar integers, just enough for the loop and branch conditions that converters emit. */
import { type NodeProto, type TensorProto, TensorProto_DataType as DataType } from 'onnx-buf'

import { describeTensor, readTensor } from './proto/tensor-proto.ts'

type Rule = (...values: number[]) => number

/** Booleans are represented as 0 and 1. */
const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ['Identity', (a = NaN) => a],
  ['Add', (a = NaN, b = NaN) => a + b],
  ['Sub', (a = NaN, b = NaN) => a - b],
  ['Less', (a = NaN, b = NaN) => Number(a < b)],
  ['LessOrEqual', (a = NaN, b = NaN) => Number(a <= b)],
  ['Greater', (a = NaN, b = NaN) => Number(a > b)],
  ['GreaterOrEqual', (a = NaN, b = NaN) => Number(a >= b)],
  ['And', (a = NaN, b = NaN) => Number(a === 1 && b === 1)],
  ['Or', (a = NaN, b = NaN) => Number(a === 1 || b === 1)],
  ['Equal', (a = NaN, b = NaN) => Number(a === b)],
  ['Not', (a = NaN) => Number(a !== 1)],
])
const LIMITS = { rank: 8, elements: 1 }
/** Integers up to this size are exact even in float32. Larger values might round differently at run time. */
const MAX_EXACT_INTEGER = 2 ** 24
const BOOL: number = DataType.BOOL

export class ScalarConstants {
  readonly #values = new Map<string, number>()

  constructor(initializers: readonly TensorProto[]) {
    for (const tensor of initializers) this.add(tensor.name, tensor)
  }

  get(name: string): number | undefined {
    return this.#values.get(name)
  }

  add(name: string, tensor: TensorProto): void {
    if (tensor.dims.some((size) => size !== 1n)) return
    const value = Number(readTensor(tensor, describeTensor(name), LIMITS).data[0])
    if (Number.isInteger(value)) this.#values.set(name, value)
  }

  propagate({ opType, attribute, input, output: [output = ''] }: NodeProto): void {
    const value = attribute.find(({ name }) => name === 'value')?.t
    if (opType === 'Constant' && value) this.add(output, value)
    const values = input.map((name) => this.#values.get(name))
    const known = values.filter((each) => each !== undefined)
    const rule = opType === 'Cast' ? getCastRule(attribute) : RULES.get(opType)
    if (!rule || known.length < values.length) return
    const result = rule(...known)
    if (Math.abs(result) <= MAX_EXACT_INTEGER) this.#values.set(output, result)
  }
}

function getCastRule(attributes: NodeProto['attribute']): Rule {
  const type = Number(attributes.find(({ name }) => name === 'to')?.i)
  return type === BOOL ? (a = NaN) => Number(a !== 0) : (a = NaN) => a
}
