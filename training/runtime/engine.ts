/* A compiled model that is loaded on some device. */
import type { InferenceSession } from './onnx-runtime.ts'

import type { TrainingManifest } from '../manifest.ts'
import type { Tensors } from './feeds.ts'
import type { TrainRequest } from './requests.ts'
import type { Run } from './run.ts'

export interface TrainingArtifacts {
  trainingStep: Uint8Array
  evaluation: Uint8Array
  /** With adapters. It is not copied if it lies in a SharedArrayBuffer, or if one thread reads it. */
  base?: Uint8Array | undefined
  /** With `manifest.gpu`. */
  gpuStep?: Uint8Array | undefined
  manifest: TrainingManifest
}

export interface Engine {
  /** Describes the step that this engine runs. */
  manifest: TrainingManifest
  begin: (request: TrainRequest) => Run
  /** Runs the evaluation graph on one batch. */
  evaluate: (feeds: Tensors) => Promise<InferenceSession.ReturnType>
  /** On a GPU, after the first step: the operators that it left to the CPU. */
  operatorsOnCpu?: () => readonly string[]
  close: () => Promise<void>
}
