// The hub's interface to the compiler process. Large data is passed as files and never enters the hub's memory.
import type { ColumnStatistics } from '#training/data/learned-scales.ts'
import type { Range } from '#training/local-ranges.ts'
import type { FormResults, QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'
import type { CampaignTypeName } from '../campaign-types.ts'
import type { QuantizationPlan } from '../wire/generated/tributary.ts'

/** Bytes, or a file that the receiver now owns. BlobStore.put() moves the file into the store. */
export type CompilerOutput = Uint8Array | OutputFile

export interface OutputFile {
  readonly path: string
  readonly byteLength: number
}

export interface CompiledTraining {
  /** The graph descriptor, or the TensorDescriptor for a container trainer. */
  readonly manifest: CompilerOutput
  /** Absent for a container trainer, like `evaluation`. */
  readonly trainingStep?: CompilerOutput
  readonly evaluation?: CompilerOutput
  /** The frozen weights: base weights, then the backbone. For a container trainer, the constants as safetensors. */
  readonly base?: CompilerOutput
  /** Absent if the campaign trains on the CPU. */
  readonly gpuStep?: CompilerOutput
  /** The graph with which nodes evaluate the quantized .tflite form. */
  readonly quantizedForm?: CompilerOutput
  /** The model's own parameters: float32, little-endian, in the manifest's order. */
  readonly parameters: CompilerOutput
  /** The number of trainable values. They come first in the parameters, followed by the running state. */
  readonly trainableCount: number
  /** The tensors that make up the parameters, in order. */
  readonly tensors: readonly { readonly shape: number[]; readonly trainable: boolean }[]
  /** Only if the campaign sums integers: the number of int32 words in an update of round 1. */
  readonly sumLength?: number
  /** Set if the model grows: the last round whose model is certain to fit into a file. */
  readonly maxRounds?: number
  /** The most words that an update of any round can have. */
  readonly maxSumLength?: number
  /** Ranges of parameters that never leave the nodes. */
  readonly localRanges?: readonly Range[]
  /** Each node's personal model, if the campaign trains one. */
  readonly personal?: {
    readonly manifest: CompilerOutput
    readonly trainingStep: CompilerOutput
    readonly gpuStep?: CompilerOutput
  }
  /** Warnings for the user: the model trains, but probably not as intended. */
  readonly warnings?: readonly string[]
  /** The estimated peak memory of a training pod. */
  readonly podBytes?: number
  /** The model with its input scales set from the survey. Absent if there was no survey. */
  readonly model?: CompilerOutput
}

export interface CompileSettings {
  /** Selects the compiler in hub/campaign-types/compilers.ts. Default: BuiltinTraining. */
  readonly type?: CampaignTypeName | undefined
  /** JSON of a TrainingConfiguration. */
  readonly configuration: string
  /** JSON of a Personalization. */
  readonly personalization?: string | undefined
  /** The pod's memory limit, which the training plan must fit. If absent, any plan will do. */
  readonly podLimitBytes?: number | undefined
  /** Survey statistics from which the model's input and label scales are computed. */
  readonly survey?: SurveyedScales | undefined
  /** Compiles for an Evaluation task. `configuration` may then be '' or lack any field, and nothing can be published. */
  readonly evaluationOnly?: boolean | undefined
  /** The model's data settings, if they need a survey that this campaign does not run. */
  readonly unsurveyed?: string | undefined
  /** The built-in engine rejects running statistics that are merged, which a Nodes guarantee cannot cover. */
  readonly rejectsRunningStatistics?: boolean | undefined
  /** Also compiles `quantizedForm`. The model must descend from a quantized source. */
  readonly evaluatesForm?: boolean | undefined
  /** Only for a container trainer, which ignores `configuration`. */
  readonly trainer?: ContainerTrainerSettings | undefined
  /** JSON of TreeSettings. */
  readonly trees?: string | undefined
}

interface ContainerTrainerSettings {
  /** Patterns of the tensors that are running state. */
  readonly runningState: readonly string[]
}

interface SurveyedScales {
  readonly data: string
  readonly columns: readonly ColumnStatistics[]
  /** One entry per label column, or a single entry for all of them. */
  readonly labels?: readonly ColumnStatistics[] | undefined
  /** The samples of each class. Only for trees. */
  readonly classes?: readonly number[] | undefined
}

export interface AdmissionResult {
  readonly parameterCount: number
  /** The model with its data description embedded, if a description was given. */
  readonly described?: CompilerOutput
  /** See `UntrainedParts`. Default: none. */
  readonly untrained?: string[]
}

export interface AdmissionSettings extends FormSettings {
  /** The version whose settings for raw values the model gets if it has none, and its learned scales if asked. */
  readonly stable?: { readonly path: string; readonly givesScales: boolean } | undefined
}

/** Models and parameters are passed as paths of immutable files. The signal aborts running and queued jobs. */
export interface ModelCompiler {
  /** Current memory limit of one job. */
  readonly memoryBytes: number
  /** Checks that a model can be served, or throws ModelRejectedError. `data` is the JSON data description, if any. */
  admit(
    model: string,
    signal?: AbortSignal,
    data?: string,
    settings?: AdmissionSettings,
  ): Promise<AdmissionResult>
  /** Lists the `UntrainedParts` of a model that is already admitted. */
  inspect(model: string, data: string, signal?: AbortSignal): Promise<string[]>
  /** Checks whether clients of one admitted file can use another in its place. */
  compare(parts: CompareParts, signal?: AbortSignal): Promise<Comparison>
  /** Compiles a campaign's graphs. Rejects with ModelRejectedError. */
  compile(model: string, settings: CompileSettings, signal?: AbortSignal): Promise<CompiledTraining>
  /** Puts new parameters into the model; the result is a self-contained file in the model's format. */
  publish(parts: PublishParts, signal?: AbortSignal): Promise<CompilerOutput>
  /** Computes the exact delta from `base` to `next`. */
  delta(parts: DeltaParts, signal?: AbortSignal): Promise<CompilerOutput>
  /** Approximates `next` by adding a small quantized delta to `base`. */
  quantize(parts: QuantizeParts, signal?: AbortSignal): Promise<QuantizedParameters>
  /** Computes the delta between two model files. Returns undefined if the delta would save too few bytes. */
  modelDelta(parts: ModelDeltaParts, signal?: AbortSignal): Promise<CompilerOutput | undefined>
  /** Extracts the .tflite form from an admitted or published model. */
  extractTflite(model: string, signal?: AbortSignal): Promise<ExtractedTflite>
  close(): Promise<void>
}

/** Empty for a model that does not descend from a .tflite file. */
export interface ExtractedTflite {
  readonly file?: CompilerOutput
  /** Why there is no file. */
  readonly omission?: string | undefined
  readonly quantization?: QuantizationVerdict | undefined
}

/** Decides which .tflite file a version of a quantized source gets. */
export interface FormSettings {
  readonly plan?: QuantizationPlan | undefined
  /** The last good form, and the version whose weights it has. */
  readonly fallback?: { readonly path: string; readonly version: number } | undefined
}

export interface CompareParts {
  /** `current` and `next` are both admitted model files. */
  readonly current: string
  readonly next: string
  /** The JSON data description, or ''. */
  readonly data: string
}

export interface Comparison {
  /** How the inputs and outputs differ. Absent if `next` fits. */
  readonly differences?: string | undefined
  /** What `next` lacks that a campaign would have learned. */
  readonly warning?: string | undefined
  /** The file to publish in place of `next`, if that fits only without its loss. */
  readonly adapted?: CompilerOutput
}

export interface DeltaParts {
  /** `base` and `next` are both little-endian float32 files. */
  readonly base: string
  readonly next: string
  readonly tensors: CompiledTraining['tensors']
}

export interface ModelDeltaParts {
  /** `base` and `next` are both model files, ONNX or safetensors. */
  readonly base: string
  readonly next: string
  /** The quantized deltas that lead from `base` to `next`, if the campaign quantized them. */
  readonly rounding?: {
    /** Graph or tensor descriptor of the campaign. */
    readonly manifest: string
    /** Outputs of quantize(), in order; the first applies to `base`. */
    readonly deltas: readonly string[]
  }
}

export interface QuantizeParts extends DeltaParts {
  readonly type: 'Int8' | 'Int4'
  /** File with the accumulated quantization error, one value per parameter. Absent means zero. */
  readonly carry?: string
  /** 32-bit seed, different for each round. */
  readonly seed: number
}

export interface QuantizedParameters {
  /** Little-endian float32, like `carry`. */
  readonly parameters: CompilerOutput
  readonly delta: CompilerOutput
  readonly carry: CompilerOutput
}

export interface PublishParts extends Pick<CompileSettings, 'type'> {
  /** The model file that was compiled. */
  readonly model: string
  /** The descriptor produced by compiling the model. */
  readonly manifest: string
  readonly parameters: string
  /** For a model with an anomaly score. If absent, the version has no threshold, even if `model` has one. */
  readonly anomalyThreshold?: number | undefined
  /** The class weights measured on held-out samples. If absent, the new version drops any weights that `model` has. */
  readonly classWeights?: readonly number[] | undefined
  /** JSON of the settings for raw values. If absent, the new version keeps those of `model`. */
  readonly reading?: string | undefined
  /** See `DataDescription` for these two. */
  readonly nestsWeights?: boolean | undefined
  readonly lacksLocalParameters?: boolean | undefined
  /** Both apply only to a quantized source. */
  readonly form?: FormSettings | undefined
  readonly formResults?: FormResults | undefined
}

/** The model itself is at fault, not the machine, so a retry will not help. */
export class ModelRejectedError extends Error {
  override name = 'ModelRefused'
  readonly reason: string
  /** The memory limit that was too low. A retry with a higher limit may succeed. */
  readonly memoryBytes: number | undefined

  constructor(reason: string, message: string, memoryBytes?: number) {
    super(message)
    this.reason = reason
    this.memoryBytes = memoryBytes
  }
}
