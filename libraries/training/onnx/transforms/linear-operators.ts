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
  floatTensor,
  int,
  int64Tensor,
  getInt,
  getInts,
  type Node,
  getString,
  operator,
} from '../../graph/graph.ts'
import { FreshNames } from '../../graph/fresh-names.ts'
import { listDefinedValues } from '../proto/graph-values.ts'
import { writeNode } from '../proto/graph-proto.ts'
import { decodeModel, DEFAULT_LIMITS } from '../read.ts'
import { ML_DOMAIN as DOMAIN, readNode } from '../proto/node-proto.ts'
import { writeTensor } from '../proto/tensor-proto.ts'
import { addInitializerInputs } from '../proto/initializer-inputs.ts'

/** Standard operators whose semantics are the same in every opset. */
const OPSET_INDEPENDENT = new Set(['Cast', 'Identity'])

/** The first opset in which the emitted operators have their current semantics. */
const OPSET = 13n

/** Returns the bytes unchanged if there is nothing to rewrite. A former ZipMap output is left without a shape. */
export function lowerLinearOperators(bytes: Uint8Array): Uint8Array {
  const model = decodeModel(bytes)
  const { graph } = model
  if (!graph?.node.some(isMlOperator)) return bytes
  // skl2onnx imports the oldest opset that it can, so the opset may need to be raised for the new nodes.
  const mayRaise = graph.node.every((node) => isMlOperator(node) || OPSET_INDEPENDENT.has(node.opType))
  const rewriter = new LinearRewriter(graph)
  graph.node = graph.node.flatMap((node) => {
    const written = isMlOperator(node) ? rewriter.rewrite(readNode(node, DEFAULT_LIMITS)) : undefined
    return written?.map(writeNode) ?? [node]
  })
  updateOpsetImports(model, mayRaise)
  addInitializerInputs(model)
  return toBinary(ModelProtoSchema, model)
}

function isMlOperator({ domain }: NodeProto): boolean {
  return domain === DOMAIN
}

function updateOpsetImports(model: ModelProto, mayRaise: boolean): void {
  const isNeeded = model.graph?.node.some(isMlOperator)
  model.opsetImport = model.opsetImport.filter(({ domain }) => domain !== DOMAIN || isNeeded)
  for (const imported of mayRaise ? model.opsetImport : []) {
    if (imported.domain !== DOMAIN && imported.version < OPSET) imported.version = OPSET
  }
}

class LinearRewriter {
  readonly #graph: GraphProto
  readonly #names: FreshNames
  /** Values known to be float32. Others need a Cast, because ai.onnx.ml operators also accept integers. */
  readonly #floats: Set<string>
  /** Values whose rows sum to 1. */
  readonly #probabilities = new Set<string>()

  constructor(graph: GraphProto) {
    this.#graph = graph
    this.#names = new FreshNames(listDefinedValues(graph))
    this.#floats = new Set(graph.input.filter(isFloat).map(({ name }) => name))
  }

  /** Returns the replacement nodes, or undefined to keep the node. */
  rewrite(node: Node): Node[] | undefined {
    switch (node.op) {
      case `${DOMAIN}.LinearRegressor`:
        return this.#lowerRegressor(node)
      case `${DOMAIN}.LinearClassifier`:
        return this.#lowerClassifier(node)
      case `${DOMAIN}.Scaler`:
        return this.#lowerScaler(node)
      case `${DOMAIN}.Normalizer`:
        return this.#probabilities.has(node.inputs[0] ?? '') ? this.#emitIdentity(node) : undefined
      case `${DOMAIN}.ZipMap`:
        return this.#emitIdentity(node)
      default:
        return undefined
    }
  }

  #lowerRegressor(node: Node): Node[] | undefined {
    if (!isPlainRegressor(node)) return undefined
    const output = node.outputs[0] ?? ''
    return this.#emitGemm(node, { rows: getInt(node, 'targets', 1), output, factor: 1 })
  }

  #lowerClassifier(node: Node): Node[] | undefined {
    const kind = analyzeClassifier(node)
    if (!kind) return undefined
    const { classes, hasProbabilities, factor } = kind
    const [label = '', scores = ''] = node.outputs
    const logits = hasProbabilities ? this.#names.from('logits') : scores
    if (hasProbabilities) this.#probabilities.add(scores)
    return [
      ...this.#emitGemm(node, { rows: classes.length, output: logits, factor }),
      ...(hasProbabilities ? [operator('Softmax', [logits], scores, { axis: int(1) })] : []),
      ...(label === '' ? [] : this.#emitLabels(classes, logits, label)),
    ]
  }

  /** Emits x · weightᵀ + bias. Weight and bias are initializers, so they are trainable. */
  #emitGemm(node: Node, options: { rows: number; output: string; factor: number }): Node[] {
    const { rows, output, factor } = options
    const parameter = (name: string, attribute: string, columns: readonly number[]): string[] => {
      const values = getFloats(node, attribute).map((value) => value * factor)
      const initializer = this.#names.from(name)
      if (values.length === 0) return []
      this.#graph.initializer.push(writeTensor(initializer, floatTensor(values, [rows, ...columns])))
      return [initializer]
    }
    const weight = parameter('weight', 'coefficients', [getFloats(node, 'coefficients').length / rows])
    const bias = parameter('bias', 'intercepts', [])
    const { x, casts } = this.#castToFloat(node.inputs[0] ?? '')
    return [...casts, operator('Gemm', [x, ...weight, ...bias], output, { transB: int(1) })]
  }

  #castToFloat(x: string): { x: string; casts: Node[] } {
    if (this.#floats.has(x)) return { x, casts: [] }
    const cast = this.#names.from('float')
    return { x: cast, casts: [operator('Cast', [x], cast, { to: int(TensorProto_DataType.FLOAT) })] }
  }

  #emitLabels(classes: readonly number[], logits: string, label: string): Node[] {
    const names = this.#names.from('classes')
    const index = this.#names.from('class')
    return [
      operator('Constant', [], names, { value: { kind: 'tensor', value: int64Tensor(classes) } }),
      operator('ArgMax', [logits], index, { axis: int(1), keepdims: int(0) }),
      operator('Gather', [names, index], label),
    ]
  }

  #lowerScaler(node: Node): Node[] | undefined {
    if (!hasOffsetAndScale(node)) return undefined
    const offsets = getFloats(node, 'offset')
    const scales = getFloats(node, 'scale')
    const offset = this.#names.from('offset')
    const scale = this.#names.from('scale')
    const centred = this.#names.from('centred')
    const constant = (name: string, values: readonly number[]): Node =>
      operator('Constant', [], name, {
        value: { kind: 'tensor', value: floatTensor(values, [values.length]) },
      })
    const { x, casts } = this.#castToFloat(node.inputs[0] ?? '')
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
  #emitIdentity({ inputs: [from = ''], outputs: [to = ''] }: Node): Node[] {
    if (this.#probabilities.has(from)) this.#probabilities.add(to)
    const output = this.#graph.output.find(({ name }) => name === to)
    if (output && output.type?.value.case !== 'tensorType') {
      const value = { case: 'tensorType' as const, value: { elemType: TensorProto_DataType.FLOAT } }
      output.type = create(TypeProtoSchema, { value })
    }
    return [operator('Identity', [from], to)]
  }
}

/** Whether `lowerLinearOperators` rewrites this node (a linear model or a Scaler). */
export function hasLinearForm(node: Node): boolean {
  if (node.op === `${DOMAIN}.LinearRegressor`) return isPlainRegressor(node)
  if (node.op === `${DOMAIN}.Scaler`) return hasOffsetAndScale(node)
  return node.op === `${DOMAIN}.LinearClassifier` && analyzeClassifier(node) !== undefined
}

function hasOffsetAndScale(node: Node): boolean {
  return getFloats(node, 'offset').length > 0 && getFloats(node, 'scale').length > 0
}

function isPlainRegressor(node: Node): boolean {
  return getString(node, 'post_transform', 'NONE') === 'NONE'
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

/** Returns undefined for string labels, and for one-vs-rest classifiers, which are not Softmax-based. */
function analyzeClassifier(node: Node): Classifier | undefined {
  const classes = getInts(node, 'classlabels_ints') ?? []
  const coefficients = getFloats(node, 'coefficients')
  if (classes.length < 2 || coefficients.length % classes.length !== 0) return undefined
  switch (getString(node, 'post_transform', 'NONE')) {
    case 'NONE':
      return { classes, hasProbabilities: false, factor: 1 }
    case 'SOFTMAX':
      return { classes, hasProbabilities: true, factor: 1 }
    case 'LOGISTIC': {
      // Softmax over (-z, z) equals the logistic function of 2z.
      const isSoftmax =
        classes.length === 2 &&
        [coefficients, getFloats(node, 'intercepts')].every((values) => isAntisymmetric(values))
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

function getFloats({ attributes }: Node, name: string): readonly number[] {
  const attribute = attributes[name]
  return attribute?.kind === 'floats' ? attribute.value : []
}
