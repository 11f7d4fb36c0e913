/*
 * Separates the part of a model that only its loss needs, so that the model is served without labels. That part is
 * stored in `training_info`, which runtimes ignore, so a later campaign can still train from the file.
 */
import { create } from '@bufbuild/protobuf'
import {
  type GraphProto,
  GraphProtoSchema,
  type ModelProto,
  type NodeProto,
  TrainingInfoProtoSchema,
  type ValueInfoProto,
} from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { listNodeReads } from './proto/graph-values.ts'

const NAME_PREFIX = 'tributary.loss.v'
const VERSION = 1

export interface LossNames {
  /** The graph output that has one loss per sample. */
  readonly output: string
  /** The graph inputs that take labels. */
  readonly labels: readonly string[]
}

/** Returns the stored part. Throws a ModelError for any other `training_info`. */
export function findLossGraph({ trainingInfo }: ModelProto): GraphProto | undefined {
  const [entry] = trainingInfo
  if (!entry) return undefined
  const name = entry.algorithm?.name ?? ''
  if (trainingInfo.length > 1 || !name.startsWith(NAME_PREFIX)) {
    throw new ModelError('unsupported feature: the model has training_info: provide the inference model')
  }
  if (name === `${NAME_PREFIX}${VERSION}`) return entry.algorithm
  throw new ModelError(
    `the model's loss is stored in the format ${quote(name)}, which a newer release wrote; upgrade Tributary`,
  )
}

/** Reverses `detachLoss`. The stored nodes become the last nodes. Returns whether the model had a stored loss. */
export function attachLoss(model: ModelProto): boolean {
  const { graph } = model
  const stored = findLossGraph(model)
  if (!graph || !stored) return false
  graph.input = [...graph.input, ...stored.input]
  graph.output = [...graph.output, ...stored.output]
  graph.node = [...graph.node, ...stored.node]
  graph.initializer = [...graph.initializer, ...stored.initializer]
  graph.valueInfo = [...graph.valueInfo, ...stored.valueInfo]
  model.trainingInfo = []
  return true
}

/**
 * Stores the labels, the loss, other outputs that depend on a label, and everything that only they need. Does nothing
 * if no output would remain.
 */
export function detachLoss(model: ModelProto, { output, labels }: LossNames): void {
  const { graph } = model
  if (!graph) return
  const dependent = findDependents(graph, labels).add(output)
  const served = graph.output.filter(({ name }) => !dependent.has(name))
  if (served.length === 0) return
  readBatchSizeFromData(graph, labels)
  const needed = findNeeded(graph, served, listNodeReads)
  const isServed = (node: NodeProto): boolean => node.output.some((name) => name !== '' && needed.has(name))
  const initializers = new Set(graph.initializer.map(({ name }) => name))
  const isStored = ({ name }: { name: string }): boolean => !needed.has(name)
  const others = graph.output.filter(({ name }) => dependent.has(name) && name !== output)
  const algorithm = create(GraphProtoSchema, {
    name: `${NAME_PREFIX}${VERSION}`,
    input: labels.flatMap((label) => graph.input.filter(({ name }) => name === label)),
    output: [...graph.output.filter(({ name }) => name === output), ...others],
    node: graph.node.filter((node) => !isServed(node)),
    initializer: graph.initializer.filter(isStored),
    valueInfo: graph.valueInfo.filter(isStored),
  })
  // Old files also list initializers as inputs.
  graph.input = graph.input.filter(({ name }) =>
    initializers.has(name) ? needed.has(name) : !labels.includes(name),
  )
  graph.output = served
  graph.node = graph.node.filter(isServed)
  graph.initializer = graph.initializer.filter((each) => !isStored(each))
  graph.valueInfo = graph.valueInfo.filter((each) => !isStored(each))
  model.trainingInfo = [create(TrainingInfoProtoSchema, { algorithm })]
}

/** Lists the inputs whose values `output` needs and no other output does. */
export function findLabelInputs(graph: GraphProto, output: string): string[] {
  const reads = (node: NodeProto): string[] => (readsBatchSize(node) ? [] : listNodeReads(node))
  const others = graph.output.filter(({ name }) => name !== output)
  if (others.length === 0) return []
  const own = findNeeded(graph, [{ name: output }], reads).difference(findNeeded(graph, others, reads))
  const initializers = new Set(graph.initializer.map(({ name }) => name))
  return graph.input.map(({ name }) => name).filter((name) => own.has(name) && !initializers.has(name))
}

function findNeeded(
  { node }: GraphProto,
  outputs: readonly { name: string }[],
  reads: (node: NodeProto) => string[],
): Set<string> {
  const needed = new Set(outputs.map(({ name }) => name))
  for (const each of node.toReversed()) {
    if (each.output.some((name) => name !== '' && needed.has(name)))
      for (const name of reads(each)) needed.add(name)
  }
  return needed
}

function findDependents({ node }: GraphProto, labels: readonly string[]): Set<string> {
  const dependent = new Set(labels)
  for (const each of node) {
    if (readsBatchSize(each) && labels.includes(each.input[0] ?? '')) continue
    if (!listNodeReads(each).some((name) => dependent.has(name))) continue
    for (const name of each.output) if (name !== '') dependent.add(name)
  }
  return dependent
}

function readsBatchSize({ opType, attribute }: NodeProto): boolean {
  const get = (wanted: string): bigint => attribute.find(({ name }) => name === wanted)?.i ?? 0n
  return opType === 'Shape' && get('start') === 0n && get('end') === 1n
}

/** PyTorch's exporter reads the batch size from any one input, which may be a label. */
function readBatchSizeFromData(graph: GraphProto, labels: readonly string[]): void {
  const initializers = new Set(graph.initializer.map(({ name }) => name))
  const data = graph.input.find(({ name }) => !labels.includes(name) && !initializers.has(name))
  if (!data) return
  for (const node of graph.node) {
    if (readsBatchSize(node) && labels.includes(node.input[0] ?? '')) node.input[0] = data.name
  }
}

function isUnreduced({ opType, attribute }: NodeProto): boolean {
  const isLoss = opType === 'SoftmaxCrossEntropyLoss' || opType === 'NegativeLogLikelihoodLoss'
  return (
    isLoss && attribute.some(({ name, s }) => name === 'reduction' && Buffer.from(s).toString() === 'none')
  )
}

/** Whether the output's declared shape is [batch] or [batch, 1]. */
export function isPerSample({ type }: ValueInfoProto, { node }: GraphProto): boolean {
  const dim = type?.value.case === 'tensorType' ? (type.value.value.shape?.dim ?? []) : []
  // PyTorch's dynamo exporter wrongly declares a scalar for cross_entropy with reduction='none'.
  if (dim.length === 0) return node.some(isUnreduced)
  return dim.length === 1 || (dim.length === 2 && dim[1]?.value.value === 1n)
}
