/* What the translation of one operator needs: its operands and options, and a way to add ONNX nodes. */
import { ModelError } from '../../errors.ts'
import { type Attributes, floatTensor, int, int64Tensor, quote, type TensorValue } from '../../graph/graph.ts'
import { toDataType } from '../../onnx/proto/tensor-proto.ts'
import { type Operator, readValues, type Tensor } from '../file/model.ts'
import { OPTIONS, type TensorType } from '../file/schema.ts'

/** Returns the ONNX value of each output. A fused activation is added afterwards. */
export type Translate = (context: Context) => string | string[]
export type Translations = Readonly<Record<string, Translate>>

export interface NodeSink {
  /** Throws unless the tensor is an input, a constant or an earlier operator's output. */
  valueOf(tensor: Tensor): string
  add(op: string, inputs: readonly string[], attributes: Attributes, outputs: number): string[]
}

/** Bounds the constants that are read as lists: axes, sizes and paddings. */
const MAX_LIST = 1_024

export const TO_CHANNELS_FIRST = [0, 3, 1, 2]
export const TO_CHANNELS_LAST = [0, 2, 3, 1]

export const text = (value: string): Attributes[string] => ({ kind: 'string', value })

export class Context {
  readonly operator: Operator
  readonly #sink: NodeSink

  constructor(operator: Operator, sink: NodeSink) {
    this.operator = operator
    this.#sink = sink
  }

  get output(): Tensor {
    return this.operator.outputs[0] ?? this.fail('it has no output')
  }

  tensor(index: number): Tensor {
    return this.operator.inputs[index] ?? this.fail(`it lacks input ${index}`)
  }

  input(index: number): string {
    return this.#sink.valueOf(this.tensor(index))
  }

  inputs(): string[] {
    return this.operator.inputs.map((_, index) => this.input(index))
  }

  /** Returns no value if the input is omitted. */
  optional(index: number): string[] {
    return this.operator.inputs[index] ? [this.input(index)] : []
  }

  /** Reads an input that must be a constant list of integers. */
  integers(index: number): number[] {
    const tensor = this.tensor(index)
    const isList = tensor.data ? tensor.data.length <= 8 * MAX_LIST : tensor.shape.includes(0)
    if (!isList || !tensor.type.startsWith('int'))
      this.fail(
        `input ${index} must be a short constant list of integers; give the model's input fixed sizes`,
      )
    return Array.from<number | bigint, number>(readValues(tensor), Number)
  }

  /** Returns an input of indices or sizes, constant or not, as int64. */
  indices(index: number): string {
    const { data, shape } = this.tensor(index)
    // The compiler can change a fixed batch size only in a shape that is stored as such.
    return data && shape.length === 1
      ? this.list(this.integers(index))
      : this.cast(this.input(index), 'int64')
  }

  option(name: string): number {
    const value = this.operator.options?.[name]
    if (typeof value === 'number') return value
    return OPTIONS[this.operator.name]?.fields.find((field) => field.name === name)?.fallback ?? 0
  }

  listOption(name: string): readonly number[] {
    const value = this.operator.options?.[name]
    return typeof value === 'object' ? value : []
  }

  add(op: string, inputs: readonly string[], attributes: Attributes = {}): string {
    return this.#sink.add(op, inputs, attributes, 1)[0] ?? ''
  }

  /** Adds a node that has as many outputs as the operator. */
  addForEachOutput(op: string, inputs: readonly string[], attributes: Attributes): string[] {
    return this.#sink.add(op, inputs, attributes, this.operator.outputs.length)
  }

  list(values: readonly number[]): string {
    return this.#constant(int64Tensor(values))
  }

  scalar(value: number): string {
    return this.#constant(floatTensor([value], []))
  }

  cast(value: string, type: TensorType): string {
    return this.add('Cast', [value], { to: int(toDataType(type)) })
  }

  /** Returns the sizes of a value's axes from `start` up to `end`. */
  sizes(value: string, start: number, end: number): string {
    return this.add('Slice', [this.add('Shape', [value]), this.list([start]), this.list([end])])
  }

  join(lists: readonly string[]): string {
    return this.add('Concat', lists, { axis: int(0) })
  }

  transpose(value: string, order: readonly number[]): string {
    return this.add('Transpose', [value], { perm: { kind: 'ints', value: order } })
  }

  fail(problem: string): never {
    const { name, outputs } = this.operator
    throw new ModelError(
      `cannot import operator ${name} with output ${quote(outputs[0]?.name ?? '')}: ${problem}`,
    )
  }

  #constant(value: TensorValue): string {
    return this.add('Constant', [], { value: { kind: 'tensor', value } })
  }
}
