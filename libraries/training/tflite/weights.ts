/*
 * Decides which constants of a .tflite model are weights, and undoes what the converter did to them. It stores equal
 * constants once, so the zero biases of different layers are one tensor, and it drops the zero biases of dense layers.
 * The result computes the same function, and each weight is a tensor of its own, named after its layer.
 */
import { FreshNames } from '../graph/fresh-names.ts'
import { constantTensor, listPorts, listTensors, type Operator, readValues } from './file/model.ts'
import type { Tensor, TfliteModel } from './file/model.ts'
import { nameLayers } from './layer-names.ts'

export interface SeparatedModel {
  readonly model: TfliteModel
  /** In the order of their operators. */
  readonly weights: ReadonlySet<Tensor>
  readonly addedBiases: number
  /** The number of weights that are copies of a shared constant. */
  readonly copies: number
}

/** Input 1 is the kernel. `outputAxis` is its axis of output channels; `version` is the first that takes a bias. */
export const LAYERS: Readonly<
  Record<string, { data: number; bias: number; outputAxis: number; version: number }>
> = {
  CONV_2D: { data: 0, bias: 2, outputAxis: 0, version: 1 },
  DEPTHWISE_CONV_2D: { data: 0, bias: 2, outputAxis: 3, version: 1 },
  FULLY_CONNECTED: { data: 0, bias: 2, outputAxis: 0, version: 1 },
  TRANSPOSE_CONV: { data: 2, bias: 3, outputAxis: 0, version: 3 },
}
/** The role of a float constant at each input. */
const ROLES: Readonly<Record<string, readonly (string | undefined)[]>> = {
  BATCH_MATMUL: ['kernel', 'kernel'],
  GATHER: ['embeddings'],
  EMBEDDING_LOOKUP: [undefined, 'embeddings'],
  PRELU: [undefined, 'alpha'],
}
/** What remains of normalization layers, positional embeddings and the biases that the converter did not fuse. */
const ARITHMETIC_ROLES: Readonly<Record<string, string>> = { ADD: 'offset', SUB: 'offset', MUL: 'scale' }
/** Additive attention masks use -1e4 or less. */
const MASK_MAGNITUDE = 1e4
/** The names that an earlier import gave. Manifests refer to them. */
const IMPORTED_NAME = /\.(kernel|bias|embeddings|alpha|offset|scale)(\.\d+)?$/

export function separateWeights(model: TfliteModel): SeparatedModel {
  const ports = [...listPorts(model, 'inputs'), ...listPorts(model, 'outputs')]
  const separator = new Separator([...ports, ...listTensors(model)].map(({ name }) => name))
  const layers = nameLayers(model.operators, ({ name }) => name in LAYERS)
  const operators = layers.map(({ operator, name }) => separator.rewrite(operator, name))
  const { weights, addedBiases, copies } = separator
  return { model: { ...model, operators }, weights, addedBiases, copies }
}

class Separator {
  readonly weights = new Set<Tensor>()
  addedBiases = 0
  copies = 0
  readonly #names: FreshNames
  readonly #keepable: Set<string>
  readonly #tied = new Map<Tensor, Tensor>()
  /** For each kernel, the weight that replaces each of its biases. A layer that is called twice keeps one bias. */
  readonly #biases = new Map<Tensor, Map<Tensor | undefined, Tensor>>()
  readonly #copied = new Set<Tensor>()
  /** The values that depend on a weight. */
  readonly #learned = new Set<Tensor | undefined>()
  readonly #kinds = new Map<Tensor, ConstantKind>()

  constructor(taken: readonly string[]) {
    this.#names = new FreshNames(taken)
    const imported = Map.groupBy(
      taken.filter((name) => IMPORTED_NAME.test(name)),
      (name) => name,
    )
    this.#keepable = new Set([...imported].filter(([, uses]) => uses.length === 1).map(([name]) => name))
  }

  rewrite(operator: Operator, layer: string): Operator {
    const inputs = operator.inputs.map((tensor, position) => {
      if (!tensor?.data || tensor.type !== 'float32' || tensor.shape.length === 0) return tensor
      const role = this.#findRole(operator, position, tensor)
      return role === undefined ? tensor : this.#toWeight(tensor, layer, role)
    })
    const result = this.#withBias({ ...operator, inputs }, layer)
    const isLearned = inputs.some((tensor) => this.#learned.has(tensor))
    if (isLearned && operator.name !== 'SHAPE')
      for (const tensor of operator.outputs) this.#learned.add(tensor)
    return result
  }

  /** Arithmetic ahead of the first layer is preprocessing, such as Keras's Normalization, and stays fixed. */
  #findRole({ name, inputs }: Operator, position: number, tensor: Tensor): string | undefined {
    if (LAYERS[name]) return position === 1 ? 'kernel' : undefined
    const role = ARITHMETIC_ROLES[name]
    if (role === undefined) return ROLES[name]?.[position]
    if (!this.#learned.has(inputs[1 - position]) || tensor.shape.every((size) => size === 1)) return undefined
    const kind = this.#classify(tensor)
    return kind === 'huge' || (kind === 'binary' && name === 'MUL') ? undefined : role
  }

  /** Equal fills are a coincidence of initialization. Other equal values mean that a layer is used again. */
  #toWeight(source: Tensor, layer: string, role: string): Tensor {
    const weight = this.#tied.get(source) ?? this.#copy(source, layer, role)
    if (this.#classify(source) !== 'fill') this.#tied.set(source, weight)
    return weight
  }

  #withBias(operator: Operator, layer: string): Operator {
    const form = LAYERS[operator.name]
    const kernel = operator.inputs[1]
    if (!form || !kernel || !this.weights.has(kernel) || operator.inputs.length < form.bias) return operator
    const source = operator.inputs[form.bias]
    if (source && !source.data) return operator
    const known = this.#biases.get(kernel) ?? new Map<Tensor | undefined, Tensor>()
    const bias =
      known.get(source) ?? this.#copy(source ?? this.#zeros(kernel, form.outputAxis), layer, 'bias')
    this.#biases.set(kernel, known.set(source, bias))
    const inputs = [...operator.inputs.slice(0, form.bias), bias]
    return { ...operator, inputs, version: Math.max(operator.version, form.version) }
  }

  #zeros({ shape }: Tensor, axis: number): Tensor {
    this.addedBiases += 1
    const size = shape[axis] ?? 1
    return constantTensor('', [size], new Float32Array(size))
  }

  #copy(source: Tensor, layer: string, role: string): Tensor {
    if (this.#copied.has(source)) this.copies += 1
    this.#copied.add(source)
    const isKept = this.#keepable.delete(source.name)
    const weight = { ...source, name: isKept ? source.name : this.#names.from(`${layer}.${role}`) }
    this.weights.add(weight)
    this.#learned.add(weight)
    return weight
  }

  #classify(tensor: Tensor): ConstantKind {
    return this.#kinds.getOrInsertComputed(tensor, () => classify(readValues(tensor) as Float32Array))
  }
}

type ConstantKind = 'huge' | 'fill' | 'binary' | 'other'

function classify(values: Float32Array): ConstantKind {
  if (values.some((value) => !(Math.abs(value) < MASK_MAGNITUDE))) return 'huge'
  if (values.every((value) => value === values[0])) return 'fill'
  return values.every((value) => value === 0 || value === 1) ? 'binary' : 'other'
}
