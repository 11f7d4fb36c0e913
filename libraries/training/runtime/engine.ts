import type { InferenceSession } from '../onnx/onnx-runtime.ts'

import type { TrainingManifest } from '../manifest.ts'
import type { Tensors } from './feeds.ts'
import type { Reloading } from './features/graph-slot.ts'
import type { GraphFile } from './graph-file.ts'
import type { PrivateRequest } from './privacy/run.ts'
import type { TrainRequest, TrainResult } from './requests.ts'
import type { Run } from './run.ts'

export interface TrainingArtifacts {
  trainingStep: Uint8Array
  evaluation: Uint8Array
  /** The frozen weights of `manifest.base`. With several shards, they are copied unless already in shared memory. */
  base?: Uint8Array | undefined
  /** Required if `manifest.backbone` is set. */
  backbone?: GraphFile | undefined
  /** Required if `manifest.gpu` is set. */
  gpuStep?: Uint8Array | undefined
  manifest: TrainingManifest
  /** If set, large graphs are loaded on the CPU only while they are in use. */
  reloading?: Reloading | undefined
}

export interface Engine {
  /** Describes the step that this engine runs. */
  manifest: TrainingManifest
  begin: (request: TrainRequest) => Run
  /** Absent on a GPU and with several shards. */
  trainPrivately?: (request: PrivateRequest) => Promise<TrainResult>
  /** Runs the evaluation graph on one batch, and returns all outputs but the `skipped` ones. */
  evaluate: (feeds: Tensors, skipped: readonly string[]) => Promise<InferenceSession.ReturnType>
  /** GPU only, valid after the first step: the operators that fell back to the CPU. */
  operatorsOnCpu?: () => readonly string[]
  close: () => Promise<void>
}
