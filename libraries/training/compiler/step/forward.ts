/* Emits the forward pass of a training or evaluation graph, and records each node's backward function. */
import { GraphBuilder, type Shape } from '../../graph/builder.ts'
import type { Discovered } from '../frontend/discover.ts'
import { type ElementType, type Node, listValueNames } from '../../graph/graph.ts'
import { markFlattenedInput } from '../frontend/flattened-input.ts'
import { emitInputs } from '../frontend/inputs.ts'
import { emitLabelInputs, type LabelInputs } from '../labels/label-inputs.ts'
import { findScoredPrediction, type ScoredPrediction } from '../labels/scoring.ts'
import type { TrainingManifest } from '../../manifest.ts'
import { findOperator } from '../../operators/index.ts'
import type { Backward, Emitter } from '../../operators/common/operator.ts'
import { isLargeImage } from '../../operators/common/window.ts'
import { isRandom } from '../../operators/random.ts'
import { rewriteLastSteps } from '../passes/last-step.ts'
import { moveReluAfterPooling } from '../passes/relu-after-pooling.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { emitWithoutPadding } from './padding.ts'

export interface Forward {
  builder: GraphBuilder
  mode: Emitter['mode']
  batchSize: number
  input: TrainingManifest['input']
  /** Name of the graph input that takes the sample weights. Its shape is [batch]. */
  sampleWeight: string
  /** The graph inputs that do not depend on the sample. */
  weights: ReadonlySet<string>
  steps: { node: Node; backward: Backward }[]
  /** Element types of the values of the user's graph. */
  types: ReadonlyMap<string, ElementType>
  /** Maps each state parameter to its new value. */
  newState: Map<string, string>
  uniforms: { name: string; shape: Shape }[]
  gather?: Emitter['gather']
  /** Loss Model only: the labels, which the forward pass itself reads. */
  labelInputs?: LabelInputs
  /** Loss Model only: the output that metrics compare with the labels. */
  scored?: ScoredPrediction | undefined
}

export function emitForward(given: PreparedModel, found: Discovered, mode: Emitter['mode']): Forward {
  const { prepared, discovered } = markFlattenedInput(given, found)
  const { model, inputs } = prepared
  const ownLoss = prepared.supervision?.ownLoss
  const parameters = [...prepared.parameters, ...prepared.base]
  const pooled = moveReluAfterPooling(prepared.nodes, discovered.shapes, prepared.output)
  const builder = new GraphBuilder([
    ...listValueNames(model),
    ...[...inputs, ...parameters].map(({ name }) => name),
  ])
  const { nodes, shapes } = rewriteLastSteps(pooled.nodes, discovered, (base) => builder.fresh(base))
  builder.recordFusion('ReluAfterPooling', pooled.count)
  builder.recordFusion('LastStepAsState', shapes.size)
  for (const [name, shape] of [...pooled.shapes, ...shapes]) builder.setShape(name, shape)
  const input = emitInputs(
    builder,
    inputs.filter(({ name }) => !ownLoss?.labels.includes(name)),
    nodes,
    { ...model, constants: discovered.constants },
  )
  const batchSize = input.shape[0] ?? 1
  const sampleWeight = builder.input('sample_weight', [batchSize])
  for (const { name, value } of parameters) {
    builder.declareInput({ name, type: 'float32', shape: [...value.shape] })
  }
  for (const [name, value] of discovered.constants) builder.initializers.set(name, value)

  const forward: Forward = {
    builder,
    mode,
    batchSize,
    input,
    sampleWeight,
    weights: new Set(parameters.map(({ name }) => name)),
    steps: [],
    types: new Map([...discovered.types, ...[...shapes.keys()].map((name) => [name, 'float32'] as const)]),
    newState: new Map(),
    uniforms: [],
    gather: createGather(builder, discovered),
  }
  if (ownLoss) {
    forward.scored = findScoredPrediction(prepared, discovered)
    const classes = forward.scored?.scoring.label.classes
    forward.labelInputs = emitLabelInputs(builder, prepared, { batchSize, classes })
  }
  const emitter = createEmitter(prepared, discovered, forward)
  // Sampling is part of a model's own loss, so evaluation also takes seeded numbers from the host.
  const sampler: Emitter = ownLoss ? { ...emitter, mode: 'training' } : emitter
  for (const node of nodes) {
    const operator = findOperator(node)
    if (!operator) throw new Error(`unreachable: unsupported operator ${node.op} passed validation`)
    const backward = emitWithoutPadding(
      operator,
      node,
      isRandom(node) ? sampler : emitter,
      prepared.maskedAxes,
    )
    forward.steps.push({ node, backward })
  }
  return forward
}

function createGather(builder: GraphBuilder, { shards }: Discovered): Emitter['gather'] {
  if (shards === undefined) return undefined
  return (value) => {
    const name = builder.fresh('gathered')
    const inputs = [value, builder.int64([shards, 1, 1])]
    builder.append({ op: 'Tile', name, inputs, outputs: [name], attributes: {}, isExchange: true })
    return name
  }
}

export function usesLargeImageForms({ plainForms, nodes }: PreparedModel, { shapes }: Discovered): boolean {
  if (plainForms) return false
  return nodes.some(({ op, inputs: [x = ''] }) => op === 'Conv' && isLargeImage(shapes.get(x) ?? []))
}

function createEmitter(prepared: PreparedModel, discovered: Discovered, forward: Forward): Emitter {
  const { builder, mode, batchSize, sampleWeight } = forward
  const states = new Set(prepared.parameters.filter(({ trainable }) => !trainable).map(({ name }) => name))
  let mask: string | undefined
  return {
    builder,
    mode,
    batchSize,
    gather: forward.gather,
    hasLargeImages: usesLargeImageForms(prepared, discovered),
    shape: (name) => builder.shape(name),
    type: (name) => getType(discovered, name),
    constant: (name) => discovered.constants.get(name),
    isState: (name) => states.has(name),
    updateState: (name, value) => forward.newState.set(name, value),
    rowMask: () => {
      mask ??= builder.cast(builder.add('Greater', [sampleWeight, builder.scalar(0)]), 'float32')
      return mask
    },
    uniform: (shape) => {
      const name = builder.input('uniform', shape)
      forward.uniforms.push({ name, shape })
      return name
    },
  }
}

function getType({ types }: Discovered, name: string): ElementType {
  const type = types.get(name)
  if (!type) throw new Error(`unreachable: the type of ${name} is not known`)
  return type
}
