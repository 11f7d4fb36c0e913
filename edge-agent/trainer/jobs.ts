// The Trainer seam, and the messages between the main thread and the built-in engine's thread. Jobs carry the paths of
// verified files.
import type { CampaignTypeName } from '#federation/campaign-types.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import type { RowsGuarantee } from '#federation/privacy/settings.ts'
import type { Summary } from '#federation/survey/summary.ts'
import type { UpdateMetrics } from '#federation/trainer/report.ts'
import type {
  DataChecks,
  FormEvaluation,
  Ratio,
  HoldoutSplit,
  Statistics,
} from '#federation/wire/generated/tributary.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import type { AcceleratorUse } from '#federation/wire/reports/accelerator.ts'

import type { StateVector } from './outbox/client-state.ts'
import type { EncodingSettings } from './outbox/encoding.ts'

/** The files that every engine has. */
export interface ModelFiles {
  /** The graph descriptor or tensor descriptor. */
  readonly manifest: string
  /** Weights that never change. Absent if the model has none. */
  readonly base?: string | undefined
}

export interface StepFiles {
  readonly manifest: string
  readonly trainingStep: string
  readonly gpuStep?: string | undefined
}

export interface GraphFiles extends ModelFiles, StepFiles {
  readonly evaluation: string
  readonly quantizedForm?: string | undefined
  /** The graphs of the node's personal model. Set only for Ditto. */
  readonly personal?: StepFiles | undefined
}

export interface DataJob {
  /** Whose module in campaign-types/ runs the job. Default: BuiltinTraining. */
  readonly type?: CampaignTypeName
  /** If one thread trains for several simulated nodes, this selects the node whose samples are used. */
  readonly device?: string
  readonly holdoutFraction: number
  readonly holdoutSplit: HoldoutSplit
  /** The campaign's seed. It selects the same held-out rows in every round. */
  readonly campaignSeed: number
  /** See SplitOptions. */
  readonly retrains?: boolean | undefined
  readonly checks?: DataChecks | undefined
}

/** The parts of an assignment that only a container trainer needs. */
export interface ContainerAssignment {
  /** JSON of TrainerSettings. */
  readonly settings: string
  readonly round: number
  readonly rounds: number
  readonly epochs: number
  readonly seed: number
  /** The total time of the round's attempt or evaluation. */
  readonly deadlineSeconds: number | undefined
}

export interface RowsJob {
  readonly guarantee: RowsGuarantee
  /** 32 random bytes for this job alone. Anyone who knows them can remove the noise. */
  readonly secret: Uint8Array
  /** Set only by simulations. A pod must never set it: the norms have no noise. */
  readonly measuresNorms?: true
}

/** The numbers of samples, which must not change under a Rows guarantee. They stay on the node. */
export interface SplitSizes {
  readonly training: number
  readonly heldOut: number
}

export interface GraphJob<Files = GraphFiles> extends DataJob {
  readonly graphs: Files
  readonly container?: ContainerAssignment
  /** Set under a Rows guarantee: training is then DP-SGD, and an evaluation gives one metric with noise. */
  readonly rows?: RowsJob | undefined
  /** Set by a site: nothing that comes from fewer samples may leave. See privacy/min-count.ts. */
  readonly minCount?: number | undefined
  /** If set, the GPU must not be used again. The value is the reason. */
  readonly gpuFailure?: string | undefined
  /** Path of a flat little-endian float32 vector. */
  readonly parameters: string
  /** Paths of the state vectors from earlier rounds, by name. */
  readonly state: Readonly<Record<string, string>>
}

export interface TrainJob<Files = GraphFiles> extends GraphJob<Files> {
  readonly kind: 'train'
  /** The campaign's round number. Growing data sets are reread for each round. */
  readonly round: number
  readonly epochs: number
  readonly learningRate: number
  /** The seed for sample order and Dropout. It is specific to this round and node. */
  readonly seed: number
  /** Path of SCAFFOLD's server control variate, if the hub has one yet. */
  readonly serverControl: string | undefined
  readonly measureInitialLoss: boolean
  readonly encoding: EncodingSettings
  /** Only if the campaign sums integers: the number of int32 words that the update must have. */
  readonly sumLength?: number | undefined
  /** Directory for the state vectors. They are committed once the update is accepted. */
  readonly stateFolder: string
  /** Directory for the update file. */
  readonly outputFolder: string
  readonly outputName: string
}

export interface EvaluateJob<Files = GraphFiles> extends GraphJob<Files> {
  readonly kind: 'evaluate'
  /** Learning rate for the benchmark that compares CPU and GPU. The benchmark runs in the pod's first job. */
  readonly learningRate?: number
  /** Set before a round is trained, so that a growing data set is read once for both jobs. */
  readonly round?: number
  /** Without settings, the result has no statistics. */
  readonly evaluation?: EvaluationSettings | undefined
  /** Tells a container trainer that the node never trains, so that it scores all its data. */
  readonly isEvaluator?: boolean
  /** Leaves out the samples that earlier campaigns have trained on, if `overlap` allows that. */
  readonly isComparison?: boolean
  /** Makes a campaign that grows trees evaluate this model instead, on the same samples. */
  readonly baseModel?: { readonly graphs: GraphFiles; readonly parameters: string } | undefined
  /** Asks the built-in engine for `heldOutDigest`. */
  readonly digestsHeldOut?: boolean
  /** Asks the built-in engine to evaluate the quantized form too, if there are a graph for it and `evaluation`. */
  readonly form?: { readonly ranges: readonly number[] | undefined }
}

export interface SurveyJob extends DataJob {
  readonly kind: 'survey'
  /** No statistics are reported for fewer samples than this. */
  readonly minimumSamples: number
  /** Number of model input columns. If 0, only classes are counted. */
  readonly columns: number
  /** Number of label columns whose scale is learned. */
  readonly labels?: number | undefined
}

export interface StatisticsJob extends Pick<DataJob, 'type' | 'device'> {
  readonly kind: 'statistics'
  /** A StatisticsRequest as JSON. */
  readonly request: string
}

export type Job = TrainJob<ModelFiles> | EvaluateJob<ModelFiles> | SurveyJob | StatisticsJob

export interface TrainJobResult {
  readonly samples: number
  /** Optimizer steps. */
  readonly steps: number
  /** Mean loss over the samples of the last epoch. */
  readonly loss: number
  /** Loss of the initial parameters on the training samples, if requested. */
  readonly initialLoss?: number
  /** Only from a container trainer. */
  readonly metrics?: UpdateMetrics
  /** Only for a job with `rows.measuresNorms`. */
  readonly gradientNorms?: readonly number[] | undefined
  /** The state vectors to commit once the update is accepted. */
  readonly state: StateVector[]
  readonly digest: string
  readonly size: number
  /** Only for a job with `rows`. */
  readonly sizes?: SplitSizes
}

export interface EvaluateJobResult {
  readonly samples: number
  readonly metrics: Record<string, number>
  /** Replaces `metrics` under a Rows guarantee. */
  readonly noisedMetric?: Ratio
  readonly statistics?: Statistics
  readonly form?: FormEvaluation
  /** Digest of the names of the feature columns, in their order. */
  readonly columns?: string
  /** Absent in CPU-only campaigns. */
  readonly device?: AcceleratorUse | undefined
  readonly data?: DataReport
  /** Only from a container trainer. */
  readonly warnings?: string[]
  /** Identifies the held-out samples. It stays on the node. */
  readonly heldOutDigest?: string
  /** Set if earlier campaigns have trained on held-out samples. See data/compared-samples.ts. */
  readonly overlap?: { readonly isRemovable: boolean; readonly isLarge: boolean } | undefined
  /** Set if the loss has class weights, which that of a comparison would lack. */
  readonly hasWeightedLoss?: boolean
  /** Set if the data set is read again for each round. It stays on the node. */
  readonly isReread?: boolean
  /** Only for a job with `rows`. */
  readonly sizes?: SplitSizes
}

export interface TrainerProgress {
  readonly steps: number
  readonly totalSteps: number
  /** Mean loss over the samples seen so far. */
  readonly loss: number
}

/** Runs one job at a time, off the main thread. Rejects with a TrainingFailure. */
export interface Trainer<Files = GraphFiles> {
  train(
    job: TrainJob<Files>,
    onProgress: (progress: TrainerProgress) => void,
    signal: AbortSignal,
  ): Promise<TrainJobResult>
  evaluate(job: EvaluateJob<Files>, signal: AbortSignal): Promise<EvaluateJobResult>
  survey(job: SurveyJob, signal: AbortSignal): Promise<Summary>
  computeStatistics(job: StatisticsJob, signal: AbortSignal): Promise<EvaluateJobResult>
  close(): Promise<void>
}

export type ThreadReply =
  | { readonly kind: 'trained'; readonly result: TrainJobResult }
  | { readonly kind: 'evaluated'; readonly result: EvaluateJobResult }
  | { readonly kind: 'surveyed'; readonly result: Summary }

/** The thread sends this notice, unprompted, whenever it has read a data set. */
export interface ReadNotice {
  readonly kind: 'read'
  readonly data: DataReport
}

/** Counts the files that are new or changed. */
export interface DecodeProgress {
  readonly done: number
  readonly total: number
}

/** The thread sends this notice, unprompted, while it takes long to decode a data set's files. */
export interface DecodeNotice {
  readonly kind: 'decoding'
  readonly progress: DecodeProgress
}

export interface ThreadSettings {
  readonly role: 'trainer'
  /** The value of TRIBUTARY_DATASET. */
  readonly dataset: string
  readonly dataFolder: string
  /** Path of the persisted sample record. */
  readonly samplesFile: string
  /** Where the model's campaigns record what they train on. Without it, nothing is recorded. */
  readonly historyDir?: string | undefined
  /** Entry URL for the shard threads of data-parallel training. */
  readonly shardEntry?: string | undefined
}
