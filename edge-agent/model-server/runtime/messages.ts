// The messages exchanged with model threads and child processes.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import type { SourceDescription } from '#training/tflite/quantized/record.ts'
import type { ModelInterface, TensorValue } from '#answers/tensors.ts'

export interface ModelDescription extends ModelInterface {
  /** Set if the model descends from a quantized .tflite file. Its own tensors hold real values all the same. */
  readonly quantization?: SourceDescription | undefined
  /** See `listPlaceholders`. */
  readonly placeholders?: readonly string[] | undefined
  /** Why the model runs on the CPU although a GPU was requested. */
  readonly whyNoGpu?: string | undefined
  /** Working memory per additional sample in a batch; absent if unknown. */
  readonly bytesPerSample?: number | undefined
  /** Set if the smallest request always takes a fraction of a millisecond. */
  readonly isTiny?: boolean | undefined
}

export type ModelRequest =
  | { readonly kind: 'load'; readonly bytes: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'run'; readonly inputs: readonly TensorValue[]; readonly outputs: readonly string[] }

export type ModelReply =
  | { readonly kind: 'loaded'; readonly description: ModelDescription }
  | { readonly kind: 'ran'; readonly outputs: readonly TensorValue[] }

/** Job for the smoke-test process: verify, load and run this file. */
export interface SmokeTestJob {
  readonly path: string
  readonly digest: string
  readonly size: number
  readonly gpu?: boolean | undefined
}

/** Job for the delta process: apply `delta` to `base` to build the next version's file. */
export interface DeltaJob {
  readonly base: string
  readonly delta: string
  readonly next: SmokeTestJob
}

/** Job for the process that writes personal parameters into a version and smoke-tests the result. */
export interface PersonalizeJob {
  readonly manifest: ModelVersionManifest
  readonly modelFile: string
  readonly source: { readonly path: string; readonly round: number }
  readonly gpu?: boolean | undefined
}

export interface SessionSettings {
  /** Whether to use a GPU if a working one is available. */
  readonly gpu?: boolean | undefined
  /** If set, the model's working memory is measured. */
  readonly profileFolder?: string | undefined
  readonly threads?: number | undefined
  /** Whether to find out if the model is tiny. Decodes the whole file. */
  readonly mayBeTiny?: boolean | undefined
}

export interface ModelThreadSettings extends SessionSettings {
  readonly role: 'model'
}
