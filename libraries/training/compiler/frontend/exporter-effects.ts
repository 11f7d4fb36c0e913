/* Finds places where PyTorch's exporters change how a model trains. hints.ts words the findings. */
import { isGeneratedName } from '../../onnx/exporter-metadata.ts'
import { getInt, type Node } from '../../graph/graph.ts'
import type { Model } from '../../onnx/read.ts'
import { findAliases, type ModelParameter } from './parameters.ts'

/** Matches the parameter names of PyTorch's built-in layers. Publishing appends `.node.input` to a split parameter. */
const LAYER_PARAMETER = /((weight|bias)(_\w+)?|\.original\d)(\.\d+\.\d+)*$/

/** The older exporter's name for a scale or an offset that it computed from parameters or buffers. */
const COMPUTED_OPERAND = /^onnx::(Add|Sub|Mul|Div)_\d+$/

/** Lists patterns for the trainable tensors that may be buffers. The older exporter does not mark buffers. */
export function listPossibleBuffers({ metadata }: Model, parameters: readonly ModelParameter[]): string[] {
  if (!metadata.keepsNames) return []
  const patterns = parameters
    .filter(({ trainable }) => trainable)
    .map(({ initializer }) => initializer)
    .filter((name) => (isGeneratedName(name) ? COMPUTED_OPERAND.test(name) : !LAYER_PARAMETER.test(name)))
    // A normalization whose statistics are plain operands is frozen. Its weight and bias are buffers too.
    .map((name) => name.replace(/\.running_(mean|var)$/, '.*'))
  return [...new Set(patterns)]
}

export interface MovedStatistics {
  /** The running means of the BatchNormalization nodes that were exported in training mode. */
  readonly names: string[]
  /** Whether one of those layers has been trained. The statistics of a fresh layer do not matter. */
  readonly isPretrained: boolean
}

export function findMovedStatistics(model: Model): MovedStatistics {
  const aliases = findAliases(model)
  const moved = model.metadata.keepsNames ? model.nodes.filter(isTrainingNormalization) : []
  const isTrained = ({ inputs: [, scale = ''] }: Node): boolean =>
    model.initializers.get(aliases.get(scale) ?? scale)?.data.some((each: number | bigint) => each !== 1) ===
    true
  return { names: moved.map(({ inputs }) => inputs[3] ?? ''), isPretrained: moved.some(isTrained) }
}

function isTrainingNormalization(node: Node): boolean {
  return (
    node.op === 'BatchNormalization' && (getInt(node, 'training_mode', 0) === 1 || node.outputs.length > 1)
  )
}
