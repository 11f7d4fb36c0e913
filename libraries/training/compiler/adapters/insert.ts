/*
 * Inserts low-rank adapters (LoRA, Hu et al., 2021): a weight W acts as W + alpha / rank · up · down. Only the adapters
 * and the `alsoTrain` parameters are trainable. All other parameters become base weights, which the graphs take as
 * inputs. `up` starts at 0, so the adapted model initially equals the original.
 */
import { GraphBuilder } from '../../graph/builder.ts'
import type { ModelParameter } from '../frontend/parameters.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import type { Adapters } from '../../configuration.ts'
import type { AdaptedWeight } from '../../manifest.ts'
import type { FrameworkNames } from '../../onnx/framework-names.ts'
import { float, getFloat, int, getInt, ints, type Node, listValueNames } from '../../graph/graph.ts'
import { Random } from '../../random.ts'
import { toBaseWeight } from '../frontend/base-weights.ts'
import { chooseTargets, type Target } from './targets.ts'

interface Adapter extends Target {
  /** [rank, inputs] */
  down: ModelParameter
  /** [outputs, rank] */
  up: ModelParameter
  scale: number
}

/** Stream number for `Random`. Training uses the lower-numbered streams. */
const ADAPTER_STREAM = 3

export function insertAdapters(
  plain: PreparedModel,
  settings: Adapters,
  names: FrameworkNames,
): PreparedModel {
  const { targets, whole } = chooseTargets(plain, settings, names)
  const builder = new GraphBuilder([
    ...listValueNames(plain.model),
    ...plain.parameters.map(({ name }) => name),
  ])
  const random = new Random(settings.seed, ADAPTER_STREAM)
  const adapters = targets.map((target) => {
    const layer = (names.getNames(target.weight)[0] ?? '').replace(/\.weight$/, '')
    return createAdapter(target, settings, random, (part) => builder.fresh(`${layer}.${part}`))
  })
  const parameters = [...adapters.flatMap(({ down, up }) => [down, up]), ...whole]
  const fixed = emitNodes(builder, plain, adapters)
  const values = [...plain.parameters, ...parameters].map(({ name, value }) => [name, value] as const)
  const initializers = new Map([...plain.model.initializers, ...values, ...builder.initializers])
  return {
    ...plain,
    model: { ...plain.model, nodes: builder.nodes, initializers },
    nodes: builder.nodes.filter((node) => !fixed.has(node)),
    constants: new Set([...plain.constants, ...builder.initializers.keys()]),
    parameters,
    base: plain.parameters
      .filter((parameter) => !whole.includes(parameter))
      .map((parameter) => toBaseWeight(parameter, settings.baseWeights, (name) => builder.fresh(name))),
    adapted: adapters.map(toAdaptedWeight),
  }
}

/** Initializes `down` as PEFT does: uniformly within ±1/√inputs. */
function createAdapter(
  target: Target,
  { rank, alpha = rank }: Adapters,
  random: Random,
  makeName: (part: string) => string,
): Adapter {
  const { inputs, outputs } = target
  const matrix = (name: string, shape: number[], data: Float32Array): ModelParameter => ({
    name,
    initializer: name,
    trainable: true,
    value: { type: 'float32', shape, data },
  })
  const drawn = new Float32Array(rank * inputs)
  random.fillUniform(drawn)
  const down = drawn.map((value) => (2 * value - 1) / Math.sqrt(inputs))
  return {
    ...target,
    down: matrix(makeName('lora_A'), [rank, inputs], down),
    up: matrix(makeName('lora_B'), [outputs, rank], new Float32Array(outputs * rank)),
    scale: alpha / rank,
  }
}

/** Emits the model's nodes and the adapter nodes. Returns the constant nodes. */
function emitNodes(builder: GraphBuilder, plain: PreparedModel, adapters: readonly Adapter[]): Set<Node> {
  const branchAdapters = new Map(
    adapters.flatMap((each) => (each.products ?? []).map((node) => [node, each] as const)),
  )
  const sums = new Map(
    adapters.filter(({ products }) => !products).map((each) => [each.weight.name, emitSum(builder, each)]),
  )
  const getKey = ({ outputs }: Node): string => JSON.stringify(outputs)
  const varying = new Map(plain.nodes.map((node) => [getKey(node), node]))
  const fixed = new Set(plain.model.nodes.filter((node) => !varying.has(getKey(node))))
  for (const original of plain.model.nodes) {
    const node = varying.get(getKey(original))
    const adapter = node && branchAdapters.get(node)
    const reading = node ? { ...node, inputs: node.inputs.map((name) => sums.get(name) ?? name) } : original
    if (adapter) emitParallelBranch(builder, reading, adapter)
    else builder.append(reading)
  }
  return fixed
}

/** Adds the adapter directly to the weight. This works for any operator, but needs a full-size gradient. */
function emitSum(builder: GraphBuilder, { weight, down, up, scale, transposed }: Adapter): string {
  const product = builder.add('Gemm', [up.name, down.name], { alpha: float(scale) })
  const change = transposed ? transpose(builder, product) : builder.reshape(product, weight.value.shape)
  return builder.add('Add', [weight.name, change])
}

/** Passes the layer's input through the two low-rank matrices and adds the result to the layer's output. */
function emitParallelBranch(builder: GraphBuilder, node: Node, adapter: Adapter): void {
  const baseOutput = builder.fresh(`${node.outputs[0] ?? ''}.base`)
  builder.append({ ...node, outputs: [baseOutput] })
  const inputs = [baseOutput, emitDelta(builder, node, adapter)]
  builder.append({ op: 'Add', name: '', inputs, outputs: node.outputs, attributes: {} })
}

function emitDelta(builder: GraphBuilder, node: Node, { weight, down, up, scale }: Adapter): string {
  const [x = ''] = node.inputs
  const scaled = (lowRank: string): string =>
    builder.add('Mul', [lowRank, builder.scalar(scale * getFloat(node, 'alpha', 1))])
  if (node.op === 'Conv') {
    const filter = ({ name, value }: ModelParameter): string =>
      builder.reshape(name, [...value.shape, ...weight.value.shape.slice(2)])
    return builder.add('Conv', [scaled(builder.add('Conv', [x, filter(down)], node.attributes)), filter(up)])
  }
  if (node.op === 'Gemm') {
    const lowRank = builder.add('Gemm', [x, down.name], {
      transA: int(getInt(node, 'transA', 0)),
      transB: int(1),
    })
    return builder.add('Gemm', [scaled(lowRank), up.name], { transB: int(1) })
  }
  const lowRank = builder.add('MatMul', [x, transpose(builder, down.name)])
  return builder.add('MatMul', [scaled(lowRank), transpose(builder, up.name)])
}

function transpose(builder: GraphBuilder, matrix: string): string {
  return builder.add('Transpose', [matrix], { perm: ints([1, 0]) })
}

function toAdaptedWeight({ weight, transposed, scale, down, up }: Adapter): AdaptedWeight {
  const { name, initializer, uses, value } = weight
  const shape = [...value.shape]
  return { name, initializer, ...(uses && { uses }), shape, transposed, scale, down: down.name, up: up.name }
}
