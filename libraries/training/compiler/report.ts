/*
 * The compile report, as plain JSON: operator counts before and after compiling, the trainable parameters, and the
 * resources that a step needs. Estimates cover the model's own values, not runtime overhead.
 */
import { sum } from '#util/sum.ts'
import type { Fusion, Shape } from '../graph/builder.ts'
import type { Graph, Node } from '../graph/graph.ts'
import { countMultiplyAdds } from '../graph/multiply-adds.ts'
import type { CompiledBackbone } from './backbone/graph.ts'
import { type FrozenSummary, summarizeFrozen, collectHints } from './hints.ts'
import { buildHostStep } from './optimizers/host-step.ts'
import { elementCount, type TrainingManifest } from '../manifest.ts'
import type { Model } from '../onnx/read.ts'
import { getFrameworkNames, type ModelParameter } from './frontend/parameters.ts'
import type { PreparedModel } from './frontend/prepare.ts'
import type { CompiledStep } from './step/training-step.ts'

export interface OperatorCount {
  operator: string
  /** Node counts of the user's model, the training step and the evaluation graph. A loop body is counted once. */
  model: number
  trainingStep: number
  evaluation: number
}

/** The optimizer updates `trained` parameters but not `state` parameters. `frozen` includes the base weights. */
export type ParameterKind = 'trained' | 'state' | 'frozen'

export interface ReportedParameter {
  name: string
  /** The name in the source framework, if it differs. */
  knownAs?: string
  shape: number[]
  kind: ParameterKind
}

/** The frozen layers that were cut off. The rest of the report describes the head, except for `memory.peak`. */
export interface BackboneReport {
  nodes: number
  fileBytes: number
  /** Number of float32 values that a node caches for a sample. */
  featuresPerSample: number
  multiplyAddsPerSample: number
}

export interface CompileReport {
  batchSize: number
  evaluationBatchSize: number
  /** Number of CPU threads and of parallel batch shards. With 1 shard, the threads share each operator's work. */
  threads: number
  shards: number
  /** Maximum steps per call of the training graph. */
  stepsPerCall: number
  update: TrainingManifest['update']
  operators: OperatorCount[]
  nodes: {
    model: number
    /** Model nodes that were removed because they were dead or could be constant-folded. */
    folded: number
    trainingStep: number
    /** Number of nodes that constant folding removed from the training step. Not included in `trainingStep`. */
    foldedInStep: number
    /** Number of duplicate nodes and canceling transposes removed from the step. Not included in `trainingStep`. */
    repeatedInStep: number
    evaluation: number
  }
  fusions: { fusion: Fusion; count: number }[]
  parameters: ReportedParameter[]
  frozen: FrozenSummary[]
  /** Warnings, and reasons to consider exporting the model again. */
  hints: string[]
  /** Sizes in float32 elements. */
  elements: Record<ParameterKind, number> & {
    optimizerState: number
    /** Vectors of the local objective. */
    constants: number
  }
  /**
   * Sizes in bytes. Parameters and optimizer state include old and new copies, but host updates need only one. `values`
   * are activations. `peak` is an upper estimate for training and evaluation, excluding samples.
   */
  memory: { parameters: number; optimizerState: number; values: number; peak: number }
  /** The plan that keeps the step within the configured memory limit. */
  plan: {
    memoryLimitBytes?: number
    microBatches: number
    /** Number of segments in the forward pass, and number of nodes that the backward pass recomputes. */
    segments: number
    recomputedNodes: number
  }
  /** Covers the forward pass's matrix products and convolutions. A training step needs about three times as many. */
  multiplyAddsPerSample: number
  /** Bytes of the ONNX files. */
  files: { trainingStep: number; evaluation: number }
  backbone?: BackboneReport
}

export interface Compilation {
  model: Model
  /** The prepared model before adapters were inserted. */
  plain: PreparedModel
  /** The model with its adapters, before the backbone was cut off. */
  whole: PreparedModel
  prepared: PreparedModel
  backbone: CompiledBackbone | undefined
  frozen: readonly string[]
  shapes: ReadonlyMap<string, Shape>
  manifest: TrainingManifest
  trainingStep: Pick<
    CompiledStep,
    'graph' | 'bytes' | 'plan' | 'recomputedNodes' | 'foldedNodes' | 'repeatedNodes' | 'fusions'
  >
  evaluation: { graph: Graph; bytes: Uint8Array }
  isActivationInLoss: boolean
  warnings: readonly string[]
  /** Estimated memory use in bytes. */
  memory: number
  memoryLimit: number | undefined
}

const FLOAT_BYTES = 4

export function buildReport(compilation: Compilation): CompileReport {
  const { model, plain, prepared, manifest, trainingStep, evaluation } = compilation
  const parameters = reportedParameters(compilation)
  const elements = reportElements(parameters, manifest)
  return {
    batchSize: manifest.batchSize,
    evaluationBatchSize: manifest.evaluationBatchSize,
    threads: manifest.threads,
    shards: manifest.shards,
    stepsPerCall: manifest.stepsPerCall,
    update: manifest.update,
    operators: operatorCounts(model, trainingStep.graph, evaluation.graph),
    nodes: {
      model: model.nodes.length,
      folded: model.nodes.length - plain.nodes.length,
      trainingStep: allNodes(trainingStep.graph).length,
      foldedInStep: trainingStep.foldedNodes,
      repeatedInStep: trainingStep.repeatedNodes,
      evaluation: allNodes(evaluation.graph).length,
    },
    fusions: [
      ...(compilation.isActivationInLoss ? [{ fusion: 'ActivationInLoss' as const, count: 1 }] : []),
      ...[...trainingStep.fusions].map(([fusion, count]) => ({ fusion, count })),
    ],
    parameters,
    frozen: summarizeFrozen(compilation.frozen, prepared.frozen),
    hints: [...new Set([...compilation.warnings, ...collectHints(model, plain)])],
    elements,
    memory: {
      parameters: 2 * FLOAT_BYTES * manifest.parameterCount,
      optimizerState: (manifest.update === 'Host' ? 1 : 2) * FLOAT_BYTES * elements.optimizerState,
      values: FLOAT_BYTES * sum(prepared.nodes.map((node) => countElements(compilation, node.outputs[0]))),
      peak: compilation.memory,
    },
    plan: {
      ...(compilation.memoryLimit !== undefined && { memoryLimitBytes: compilation.memoryLimit }),
      microBatches: trainingStep.plan.microBatches,
      segments: trainingStep.plan.segments,
      recomputedNodes: trainingStep.recomputedNodes,
    },
    multiplyAddsPerSample:
      sum(prepared.nodes.map((node) => countMultiplyAdds(node, compilation.shapes))) / manifest.batchSize,
    files: { trainingStep: trainingStep.bytes.length, evaluation: evaluation.bytes.length },
    ...reportBackbone(compilation),
  }
}

function reportBackbone({ backbone, manifest }: Compilation): Pick<CompileReport, 'backbone'> {
  if (!backbone || !manifest.backbone) return {}
  const { nodes, file, multiplyAddsPerSample } = backbone
  const featuresPerSample = elementCount(manifest.backbone.features.shape.slice(1))
  return { backbone: { nodes, fileBytes: file.length, featuresPerSample, multiplyAddsPerSample } }
}

function reportedParameters({ model, whole, prepared }: Compilation): ReportedParameter[] {
  const names = getFrameworkNames(model)
  const reported = (kind: ParameterKind, parameter: ModelParameter): ReportedParameter => ({
    name: parameter.name,
    ...names.getAlias(parameter),
    shape: [...parameter.value.shape],
    kind,
  })
  return [
    ...prepared.parameters.map((parameter) => reported(parameter.trainable ? 'trained' : 'state', parameter)),
    ...[...whole.frozen, ...whole.base].map((parameter) => reported('frozen', parameter)),
  ]
}

function reportElements(
  parameters: readonly ReportedParameter[],
  { update, optimizer, trainableCount, state, constants }: TrainingManifest,
): CompileReport['elements'] {
  const total = (entries: readonly { shape: Shape }[]): number =>
    sum(entries.map(({ shape }) => elementCount(shape)))
  const countKind = (kind: ParameterKind): number => total(parameters.filter((entry) => entry.kind === kind))
  return {
    trained: countKind('trained'),
    state: countKind('state'),
    frozen: countKind('frozen'),
    optimizerState: update === 'Host' ? buildHostStep(optimizer).state.length * trainableCount : total(state),
    constants: total(constants),
  }
}

function operatorCounts(model: Graph, trainingStep: Graph, evaluation: Graph): OperatorCount[] {
  const counts = {
    model: countOperators(model),
    trainingStep: countOperators(trainingStep),
    evaluation: countOperators(evaluation),
  }
  const operators = new Set(Object.values(counts).flatMap((of) => [...of.keys()]))
  return [...operators].sort().map((operator) => ({
    operator,
    model: counts.model.get(operator) ?? 0,
    trainingStep: counts.trainingStep.get(operator) ?? 0,
    evaluation: counts.evaluation.get(operator) ?? 0,
  }))
}

/** Counts the nodes of each operator, including those in subgraphs. */
export function countOperators(graph: Graph): Map<string, number> {
  const counts = new Map<string, number>()
  for (const { op } of allNodes(graph)) counts.set(op, (counts.get(op) ?? 0) + 1)
  return counts
}

function allNodes(graph: Graph): Node[] {
  return graph.nodes.flatMap((node) => [
    node,
    ...Object.values(node.attributes).flatMap((attribute) =>
      attribute.kind === 'graph' ? allNodes(attribute.value) : [],
    ),
  ])
}

function countElements({ shapes }: Compilation, name = ''): number {
  const shape = shapes.get(name)
  return shape ? elementCount(shape) : 0
}
