/*
 * Lowers the ai.onnx.ml operators that skl2onnx emits for linear and logistic regression to differentiable standard
 * operators. Other ai.onnx.ml operators are left in place, and the compiler rejects them if they need a gradient.
 *
 *     LinearRegressor                  Gemm
 *     LinearClassifier with SOFTMAX    Gemm, Softmax; also LOGISTIC with two classes, which is equivalent
 *     its predicted label              ArgMax, Gather
 *     a following Normalizer           Identity, because probabilities already sum to 1
 *     Scaler                           Sub, Mul with non-trainable constants
 *     ZipMap                           Identity; the output becomes a tensor instead of a list of maps
 */
import { create, toBinary } from '@bufbuild/protobuf'
import {
  type GraphProto,
  type ModelProto,
  ModelProtoSchema,
  type NodeProto,
  TensorProto_DataType,
  TypeProtoSchema,
} from 'onnx-buf'

import {
  type Attributes,
  floatTensor,
  int,
  int64Tensor,
  intOf,
  intsOf,
  type Node,
  stringOf,
} from './graph.ts'
import { FreshNames } from './fresh-names.ts'
import { valuesIn } from './graph-values.ts'
import { writeNode } from './graph-proto.ts'
import { decodeModel, DEFAULT_LIMITS } from './model.ts'
import { MACHINE_LEARNING as DOMAIN, readNode } from './node-proto.ts'
import { writeTensor } from './tensor-proto.ts'
import { listInitializers } from './listed-initializers.ts'

/** Standard operators whose semantics are the same in every opset. */
const UNCHANGED = new Set(['Cast', 'Identity'])

/** The first opset in which the emitted operators have their current semantics. */
const OPSET = 13n

/** Returns the bytes unchanged if there is nothing to rewrite. A former ZipMap output is left without a shape. */
export function withLinearOperators(bytes: Uint8Array): Uint8Array {
  const model = decodeModel(bytes)
  const { graph } = model
  if (!graph?.node.some(isOfDomain)) return bytes
  // skl2onnx imports the oldest opset it needs. With only Cast, that is too old for the operators emitted here.
  const mayRaise = graph.node.every((node) => isOfDomain(node) || UNCHANGED.has(node.opType))
  const rewriting = new Rewriting(graph)
  graph.node = graph.node.flatMap((node) => {
    const written = isOfDomain(node) ? rewriting.of(readNode(node, DEFAULT_LIMITS)) : undefined
    return written?.map(writeNode) ?? [node]
  })
  importOperators(model, mayRaise)
  listInitializers(model)
  return toBinary(ModelProtoSchema, model)
}

function isOfDomain({ domain }: NodeProto): boolean {
  return domain === DOMAIN
}

function importOperators(model: ModelProto, mayRaise: boolean): void {
  const isNeeded = model.graph?.node.some(isOfDomain)
  model.opsetImport = model.opsetImport.filter(({ domain }) => domain !== DOMAIN || isNeeded)
  for (const imported of mayRaise ? model.opsetImport : []) {
    if (imported.domain !== DOMAIN && imported.version < OPSET) imported.version = OPSET
  }
}

class Rewriting {
  readonly #graph: GraphProto
  readonly #names: FreshNames
  /** Values known to be float32. Others need a Cast, because ai.onnx.ml operators also accept integers. */
  readonly #floats: Set<string>
  /** Values whose rows sum to 1. */
  readonly #probabilities = new Set<string>()

  constructor(graph: GraphProto) {
    this.#graph = graph
    this.#names = new FreshNames(valuesIn(graph))
    this.#floats = new Set(graph.input.filter(isFloat).map(({ name }) => name))
  }

  /** Returns the replacement nodes, or undefined to keep the node. */
  of(node: Node): Node[] | undefined {
    switch (node.op) {
      case `${DOMAIN}.LinearRegressor`:
        return this.#regressor(node)
      case `${DOMAIN}.LinearClassifier`:
        return this.#classifier(node)
      case `${DOMAIN}.Scaler`:
        return this.#scaler(node)
      case `${DOMAIN}.Normalizer`:
        return this.#probabilities.has(node.inputs[0] ?? '') ? this.#passedOn(node) : undefined
      case `${DOMAIN}.ZipMap`:
        return this.#passedOn(node)
      default:
        return undefined
    }
  }

  #regressor(node: Node): Node[] | undefined {
    if (!isPlainRegressor(node)) return undefined
    const output = node.outputs[0] ?? ''
    return this.#product(node, { rows: intOf(node, 'targets', 1), output, factor: 1 })
  }

  #classifier(node: Node): Node[] | undefined {
    const kind = kindOf(node)
    if (!kind) return undefined
    const { classes, hasProbabilities, factor } = kind
    const [label = '', scores = ''] = node.outputs
    const logits = hasProbabilities ? this.#names.from('logits') : scores
    if (hasProbabilities) this.#probabilities.add(scores)
    return [
      ...this.#product(node, { rows: classes.length, output: logits, factor }),
      ...(hasProbabilities ? [operator('Softmax', [logits], scores, { axis: int(1) })] : []),
      ...(label === '' ? [] : this.#labels(classes, logits, label)),
    ]
  }

  /** Emits x · weightᵀ + bias. Weight and bias are initializers, so they are trainable. */
  #product(node: Node, made: { rows: number; output: string; factor: number }): Node[] {
    const { rows, output, factor } = made
    const parameter = (name: string, attribute: string, columns: readonly number[]): string[] => {
      const values = floatsOf(node, attribute).map((value) => value * factor)
      const initializer = this.#names.from(name)
      if (values.length === 0) return []
      this.#graph.initializer.push(writeTensor(initializer, floatTensor(values, [rows, ...columns])))
      return [initializer]
    }
    const weight = parameter('weight', 'coefficients', [floatsOf(node, 'coefficients').length / rows])
    const bias = parameter('bias', 'intercepts', [])
    const { x, casts } = this.#asFloats(node.inputs[0] ?? '')
    return [...casts, operator('Gemm', [x, ...weight, ...bias], output, { transB: int(1) })]
  }

  #asFloats(x: string): { x: string; casts: Node[] } {
    if (this.#floats.has(x)) return { x, casts: [] }
    const cast = this.#names.from('float')
    return { x: cast, casts: [operator('Cast', [x], cast, { to: int(TensorProto_DataType.FLOAT) })] }
  }

  #labels(classes: readonly number[], logits: string, label: string): Node[] {
    const [names, index] = [this.#names.from('classes'), this.#names.from('class')]
    return [
      operator('Constant', [], names, { value: { kind: 'tensor', value: int64Tensor(classes) } }),
      operator('ArgMax', [logits], index, { axis: int(1), keepdims: int(0) }),
      operator('Gather', [names, index], label),
    ]
  }

  #scaler(node: Node): Node[] | undefined {
    if (!isWholeScaler(node)) return undefined
    const [offsets, scales] = [floatsOf(node, 'offset'), floatsOf(node, 'scale')]
    const [offset, scale, centred] = [
      this.#names.from('offset'),
      this.#names.from('scale'),
      this.#names.from('centred'),
    ]
    const constant = (name: string, values: readonly number[]): Node =>
      operator('Constant', [], name, {
        value: { kind: 'tensor', value: floatTensor(values, [values.length]) },
      })
    const { x, casts } = this.#asFloats(node.inputs[0] ?? '')
    const scaled = node.outputs[0] ?? ''
    this.#floats.add(scaled)
    return [
      ...casts,
      constant(offset, offsets),
      constant(scale, scales),
      operator('Sub', [x, offset], centred),
      operator('Mul', [centred, scale], scaled),
    ]
  }

  /** Replaces the node with Identity. If its result is a graph output, that output becomes a tensor. */
  #passedOn({ inputs: [from = ''], outputs: [to = ''] }: Node): Node[] {
    if (this.#probabilities.has(from)) this.#probabilities.add(to)
    const output = this.#graph.output.find(({ name }) => name === to)
    if (output && output.type?.value.case !== 'tensorType') {
      const value = { case: 'tensorType' as const, value: { elemType: TensorProto_DataType.FLOAT } }
      output.type = create(TypeProtoSchema, { value })
    }
    return [operator('Identity', [from], to)]
  }
}

function operator(op: string, inputs: readonly string[], output: string, attributes: Attributes = {}): Node {
  return { op, name: output, inputs, outputs: [output], attributes }
}

/** Whether `lowerLinearOperators` rewrites this node (a linear model or a Scaler). */
export function hasLinearForm(node: Node): boolean {
  if (node.op === `${DOMAIN}.LinearRegressor`) return isPlainRegressor(node)
  if (node.op === `${DOMAIN}.Scaler`) return isWholeScaler(node)
  return node.op === `${DOMAIN}.LinearClassifier` && kindOf(node) !== undefined
}

function isWholeScaler(node: Node): boolean {
  return floatsOf(node, 'offset').length > 0 && floatsOf(node, 'scale').length > 0
}

function isPlainRegressor(node: Node): boolean {
  return stringOf(node, 'post_transform', 'NONE') === 'NONE'
}

function isFloat({ type }: GraphProto['input'][number]): boolean {
  return (
    type?.value.case === 'tensorType' && type.value.value.elemType === (TensorProto_DataType.FLOAT as number)
  )
}

interface Classifier {
  classes: readonly number[]
  hasProbabilities: boolean
  /** Multiplier for the coefficients, so that Softmax reproduces the original probabilities. */
  factor: number
}

/**
 * Returns undefined for unsupported classifiers: those with string labels (training and serving need numbers), and
 * one-vs-rest classifiers, whose probabilities are not a Softmax.
 */
function kindOf(node: Node): Classifier | undefined {
  const classes = intsOf(node, 'classlabels_ints') ?? []
  const coefficients = floatsOf(node, 'coefficients')
  if (classes.length < 2 || coefficients.length % classes.length !== 0) return undefined
  switch (stringOf(node, 'post_transform', 'NONE')) {
    case 'NONE':
      return { classes, hasProbabilities: false, factor: 1 }
    case 'SOFTMAX':
      return { classes, hasProbabilities: true, factor: 1 }
    case 'LOGISTIC': {
      // Softmax over (-z, z) equals the logistic function of 2z.
      const isSoftmax =
        classes.length === 2 &&
        [coefficients, floatsOf(node, 'intercepts')].every((values) => isAntisymmetric(values))
      return isSoftmax ? { classes, hasProbabilities: true, factor: 0.5 } : undefined
    }
    default:
      return undefined
  }
}

/** Whether the second half is the negation of the first. */
function isAntisymmetric(values: readonly number[]): boolean {
  const half = values.length / 2
  return values.slice(half).every((value, index) => value === -(values[index] ?? NaN))
}

function floatsOf({ attributes }: Node, name: string): readonly number[] {
  const attribute = attributes[name]
  return attribute?.kind === 'floats' ? attribute.value : []
}
