// What the hub needs of the training compiler. It is an interface, so that the work can run in a process of its own and
// tests can do without it. Whatever is as large as a model is passed as a file: the hub never has it in memory.
import type { ColumnStatistics } from '#training/data/learnt-scales.ts'
import type { Range } from '#training/compiler/personalization.ts'

/** Bytes, or a file of them that belongs to whoever gets it: BlobStore.put() moves it into the store. */
export type Made = Uint8Array | MadeFile

export interface MadeFile {
  readonly path: string
  readonly byteLength: number
}

export interface CompiledTraining {
  readonly manifest: Made
  readonly trainingStep: Made
  readonly evaluation: Made
  /** With adapters: the weights that do not learn. */
  readonly base?: Made
  /** Unless the campaign trains on the CPU. */
  readonly gpuStep?: Made
  /** The model's own parameters: float32, little-endian, in the manifest's order. */
  readonly parameters: Made
  /** Values at their beginning that training moves; the rest is running state. */
  readonly trainableCount: number
  /** The tensors that they are made of, in their order. */
  readonly tensors: readonly { readonly shape: number[]; readonly trainable: boolean }[]
  /** Where the parameters lie that stay on the nodes; none when absent. */
  readonly localRanges?: readonly Range[]
  /** The model that each node trains for itself, when it does. */
  readonly personal?: { readonly manifest: Made; readonly trainingStep: Made; readonly gpuStep?: Made }
  /** For the user: the model trains, but probably not as intended. */
  readonly warnings?: readonly string[]
  /** The model with the scales that the survey gave, if there was one. */
  readonly model?: Made
}

export interface CompileSettings {
  /** JSON of a TrainingConfiguration. */
  readonly configuration: string
  /** JSON of a Personalization. */
  readonly personalization?: string | undefined
  /** What the model's scales are made of, where they are learnt. */
  readonly survey?: { readonly data: string; readonly columns: readonly ColumnStatistics[] } | undefined
}

export interface Admitted {
  readonly parameterCount: number
  /** The model that knows its data, where it was told of them. */
  readonly described?: Made
}

/** Models and parameters are given as paths of files that do not change. The signal ends the work, also while it waits for its turn. */
export interface ModelCompiler {
  /** What a job may take now. */
  readonly memoryBytes: number
  /**
   * Reads a model and checks that it can be served. Rejects with ModelRefused.
   * @param data JSON, as of a model's plan; empty for none
   */
  admit(model: string, signal?: AbortSignal, data?: string): Promise<Admitted>
  /** Compiles the graphs of a campaign. Rejects with ModelRefused. */
  compile(model: string, settings: CompileSettings, signal?: AbortSignal): Promise<CompiledTraining>
  /** Puts new parameters into the model; the result is a self-contained .onnx file. */
  publish(parts: PublishParts, signal?: AbortSignal): Promise<Made>
  /** What a node needs that has `base` and wants `next`: federation/tensors parameter-delta.ts. */
  delta(parts: DeltaParts, signal?: AbortSignal): Promise<Made>
  /** Parameters near to `next` that are few bytes from `base`: federation/tensors publication.ts. */
  quantize(parts: QuantizeParts, signal?: AbortSignal): Promise<QuantizedParameters>
  /** What a node needs that has one .onnx file and wants another: federation/artefact model-delta.ts. Undefined where that saves too little. */
  modelDelta(parts: ModelDeltaParts, signal?: AbortSignal): Promise<Made | undefined>
  close(): Promise<void>
}

export interface DeltaParts {
  /** Float32, little-endian, both of them. */
  readonly base: string
  readonly next: string
  readonly tensors: CompiledTraining['tensors']
}

export interface ModelDeltaParts {
  /** Both .onnx files. */
  readonly base: string
  readonly next: string
  /** How the one became the other, where what lies between was rounded. */
  readonly rounding?: {
    /** Of the campaign's compilation. */
    readonly manifest: string
    /** As quantize() made them; the first leads from the base. */
    readonly deltas: readonly string[]
  }
}

export interface QuantizeParts extends DeltaParts {
  readonly type: 'Int8' | 'Int4'
  /** File of what earlier roundings left out, as long as the parameters; nothing when absent. */
  readonly carry?: string
  /** 32 bits, others for each round. */
  readonly seed: number
}

export interface QuantizedParameters {
  /** Float32, little-endian, as the carry is. */
  readonly parameters: Made
  readonly delta: Made
  readonly carry: Made
}

export interface PublishParts {
  /** The .onnx file that was compiled. */
  readonly model: string
  /** The manifest of its compilation. */
  readonly manifest: string
  readonly parameters: string
}

/** The model, not the machine, is the reason: trying again will not help. */
export class ModelRefused extends Error {
  override name = 'ModelRefused'
  readonly reason: string
  /** So much memory was too little; with more, another try makes sense. */
  readonly memoryBytes: number | undefined

  constructor(reason: string, message: string, memoryBytes?: number) {
    super(message)
    this.reason = reason
    this.memoryBytes = memoryBytes
  }
}
