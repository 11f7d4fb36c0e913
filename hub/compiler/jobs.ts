// Messages between the hub and its compiler worker process.
import type {
  AdmissionSettings,
  AdmissionResult,
  CompareParts,
  Comparison,
  CompiledTraining,
  CompileSettings,
  DeltaParts,
  CompilerOutput,
  ExtractedTflite,
  FormSettings,
  ModelDeltaParts,
  PublishParts,
  QuantizedParameters,
  QuantizeParts,
} from '#federation/coordinator/compiler.ts'

export interface CompilerResults {
  admit: AdmissionResult
  inspect: string[]
  compare: Comparison
  compile: CompiledTraining
  publish: CompilerOutput
  delta: CompilerOutput
  quantize: QuantizedParameters
  modelDelta: CompilerOutput | undefined
  tflite: ExtractedTflite
}

export type CompilerJob =
  | {
      readonly kind: 'admit'
      readonly model: string
      readonly data: string
      readonly form?: FormSettings | undefined
      readonly stable?: AdmissionSettings['stable']
    }
  | { readonly kind: 'inspect'; readonly model: string; readonly data: string }
  | { readonly kind: 'compile'; readonly model: string; readonly settings: CompileSettings }
  | ({ readonly kind: 'compare' } & CompareParts)
  | ({ readonly kind: 'publish' } & PublishParts)
  | ({ readonly kind: 'delta' } & DeltaParts)
  | ({ readonly kind: 'quantize' } & QuantizeParts)
  | ({ readonly kind: 'modelDelta' } & ModelDeltaParts)
  | { readonly kind: 'tflite'; readonly model: string }

export interface CompilerWork {
  readonly job: CompilerJob
  /** Path prefix of the job's output files. */
  readonly results: string
}
