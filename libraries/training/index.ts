/*
 * Public API of the ONNX training compiler: reads an inference model, compiles it into a training step and an
 * evaluation graph of standard operators, runs them, and writes the result back as an inference model.
 * readModel → compileTraining → LocalTrainer.load → trainEpochs, evaluate → publishModel
 */
export { compileTraining, type CompiledModel } from './compiler/compile.ts'
export { compileEvaluation } from './compiler/evaluation/compile.ts'
export {
  type GradientClipping,
  type Loss,
  type Objective,
  type Optimizer,
  Personalization,
  type TrainingConfiguration,
  type TrainingConfigurationInput,
} from './configuration.ts'
export type { Constants } from './runtime/objective-constants.ts'
export { ModelError, TrainingDiverged } from './errors.ts'
export { assertTrainable } from './compiler/trainability.ts'
export {
  type Constant,
  type ConstantRole,
  getScoring,
  hasLabels,
  type Label,
  type Metric,
  type Parameter,
  readManifest,
  type Scoring,
  type StateTensor,
  type TrainingManifest,
} from './manifest.ts'
export { BufferPool } from './runtime/buffer-pool.ts'
export { type Model, type ModelLimits, readModel } from './onnx/read.ts'
export { compilePersonalized, type PersonalizedModel } from './compiler/personalization.ts'
export { publishModel } from './onnx/publish.ts'
export type { CompileReport, OperatorCount, ParameterKind, ReportedParameter } from './compiler/report.ts'
export type {
  EvaluatedBatch,
  EvaluateRequest,
  EvaluateResult,
  EvaluationSums,
  PrivateSteps,
  Progress,
  TrainRequest,
  TrainResult,
} from './runtime/requests.ts'
export { type SampleSource, toSource } from './runtime/sample-source.ts'
export type { Samples } from './runtime/samples.ts'
export { assertLoadable, assertServable, countParameters } from './onnx/servable.ts'
export type { TrainerOptions } from './runtime/cpu-engine.ts'
export type { TrainingArtifacts } from './runtime/engine.ts'
export { LocalTrainer } from './runtime/local-trainer.ts'
