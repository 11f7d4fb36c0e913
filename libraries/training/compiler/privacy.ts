/* What DP-SGD changes in a compilation, and what it rejects. runtime/privacy/run.ts takes the steps. */
import type { TrainingConfiguration } from '../configuration.ts'
import { ModelError } from '../errors.ts'
import { type Node, quote } from '../graph/graph.ts'
import { MAX_PRIVATE_ROWS, type TrainingManifest } from '../manifest.ts'
import { summarizeNames } from '../onnx/framework-names.ts'
import { isRandom } from '../operators/random.ts'

/** A call takes fewer examples if their gradients together would have more values. */
export const MAX_STACKED_VALUES = 2 ** 20

/** The float32 elements that the arena's estimate misses: the host's float64 sum, and two copies of the Loop's output. */
export function countPrivateElements(parameters: number): number {
  return (
    2 * parameters + 2 * Math.min(MAX_PRIVATE_ROWS * parameters, Math.max(MAX_STACKED_VALUES, parameters))
  )
}

/**
 * The settings of the graphs. The step graph only sums clipped gradients, for a part of a batch. The evaluation graph
 * takes one sample, so that each sample's metric can be bounded and cannot depend on another sample.
 */
export function toGraphSettings(settings: TrainingConfiguration): TrainingConfiguration {
  if (!settings.privacy) return settings
  const { device = 'CPU', update = 'Host', stepsPerCall = 1, evaluationBatchSize = 1 } = settings
  requireValue('device', device, 'CPU')
  requireValue('update', update, 'Host')
  requireValue('stepsPerCall', stepsPerCall, 1)
  requireValue('evaluationBatchSize', evaluationBatchSize, 1)
  return {
    ...settings,
    update,
    evaluationBatchSize,
    batchSize: Math.min(settings.batchSize, MAX_PRIVATE_ROWS),
    // The host clips after it has added the noise.
    gradientClipping: undefined,
  }
}

function requireValue<Value extends string | number>(field: string, value: Value, needed: Value): void {
  if (value === needed) return
  throw new ModelError(
    `${field} is ${value}, but DP-SGD (guarantee Rows) needs ${needed}; leave ${field} out`,
  )
}

/** In evaluation, a random operator with a seed would tie each sample's numbers to how many samples came before it. */
export function removeSeeds(nodes: Node[], { privacy }: TrainingConfiguration): Node[] {
  if (!privacy) return nodes
  return nodes.map((node) => {
    const { seed, ...attributes } = node.attributes
    return seed && isRandom(node) ? { ...node, attributes } : node
  })
}

/** Adds what the host needs for its part of a step. `manifest` describes the graphs of `toGraphSettings`. */
export function withHostPrivacy(
  manifest: TrainingManifest,
  { privacy, batchSize, gradientClipping }: TrainingConfiguration,
): TrainingManifest {
  if (!privacy) return manifest
  const [rowsPerCall = 1] = manifest.input.shape
  return {
    ...manifest,
    batchSize,
    privacy: { ...privacy, rowsPerCall, ...(gradientClipping && { gradientClipping }) },
  }
}

/** Running statistics are means of the data that no clipping norm bounds, and they mix the samples of a batch. */
export function assertNoRunningStatistics(names: readonly string[], remedy: string): void {
  if (names.length === 0) return
  throw new ModelError(
    `a privacy guarantee cannot cover running statistics that learn from the data: ${summarizeNames(names)}; ${remedy}`,
  )
}

export const FREEZE_STATISTICS = `add them to frozenParameters, for example as ${quote('*.running_*')}, or use GroupNorm or LayerNorm`
