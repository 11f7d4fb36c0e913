// Builds the parts of a training manifest that data sets are validated against.
import type { TrainingManifest } from '#training/index.ts'

interface ModelShapes {
  /** Shapes without the batch axis. */
  readonly input: readonly number[]
  readonly label: readonly number[]
  /** Makes the model a classifier. */
  readonly classes?: number
  readonly ignores?: true
}

export function aManifest({ input, label, classes, ignores }: ModelShapes): TrainingManifest {
  const manifest: Pick<TrainingManifest, 'loss' | 'input' | 'label'> = {
    loss: { type: classes ? 'SoftmaxCrossEntropy' : 'MeanSquaredError' },
    input: { name: 'x', shape: [8, ...input], type: 'float32' },
    label: { name: 'y', shape: [8, ...label], type: classes ? 'int32' : 'float32', classes, ignores },
  }
  return manifest as TrainingManifest
}
