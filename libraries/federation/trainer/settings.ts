// The settings of a container trainer, as the plan and each assignment carry them. The CRD schemas import this file.
import * as z from 'zod'

export const METRIC_NAME = /^[A-Za-z][A-Za-z0-9_./@-]*$/
export const MAX_METRIC_NAME_LENGTH = 63
export const MAX_REPORTED_NAME_LENGTH = 128
export const MAX_DECLARED_METRICS = 32
export const DEFAULT_RUNNING_STATE = ['*.running_mean', '*.running_var']
export const DEFAULT_START_TIMEOUT_SECONDS = 300

/** What applies unless a campaign sets it. A Flower app or NVFlare client keeps its own value instead. */
export const TRAINING_DEFAULTS = { learningRate: 0.01, epochs: 1, batchSize: 32 }

const MetricName = z.string().max(MAX_METRIC_NAME_LENGTH).regex(METRIC_NAME)

/** Several entries may have the same `as`, such as train_loss and eval_loss. The first one in a result counts. */
export const DeclaredMetric = z.object({
  /** The name that the trainer reports. */
  name: z.string().min(1).max(MAX_REPORTED_NAME_LENGTH),
  /** The name that leaves the node. */
  as: MetricName,
  scale: z.number().default(1),
  /** Absent for Tributary's own metrics, and for one that never ranks rounds. */
  better: z.enum(['Higher', 'Lower']).optional(),
})
export type DeclaredMetric = z.infer<typeof DeclaredMetric>

/** Keeps unknown keys, so that an edge controller relays the settings of a newer hub. */
export const TrainerSettings = z.looseObject({
  version: z.literal(1),
  config: z.record(z.string(), z.string()).default({}),
  metrics: z.array(DeclaredMetric).max(MAX_DECLARED_METRICS).default([]),
  /** Patterns of the tensors that are averaged exactly, without codec or server optimizer. */
  runningState: z.array(z.string()).default(DEFAULT_RUNNING_STATE),
  startTimeoutSeconds: z.int().min(1).default(DEFAULT_START_TIMEOUT_SECONDS),
  /** If absent, it follows from the deadline and from `countsLateUpdates`. */
  taskTimeoutSeconds: z.int().min(1).optional(),
  countsLateUpdates: z.boolean().default(false),
  /** The strategy weighs updates by their optimizer steps, so the trainer must report them. */
  needsSteps: z.boolean().default(false),
  /** Absent if the campaign has no spec.training. The trainer then gets no learning rate and no epochs either. */
  training: z
    .object({
      batchSize: z.int().min(1),
      /** The union's type and its parameters, without the learning rate. */
      optimizer: z.looseObject({ type: z.string() }),
      loss: z.looseObject({ type: z.string() }).optional(),
    })
    .optional(),
  /** The keys of TRAINING_DEFAULTS that the campaign's spec.training leaves out. */
  defaulted: z.array(z.string()).optional(),
})
export type TrainerSettings = z.infer<typeof TrainerSettings>
export type TrainerSettingsInput = z.input<typeof TrainerSettings>

/** Parses `LocalTraining.trainer`. Returns undefined for the built-in engine. Throws if it is invalid. */
export function readTrainerSettings(json: string | undefined): TrainerSettings | undefined {
  if (json === undefined) return undefined
  const result = TrainerSettings.safeParse(JSON.parse(json))
  if (result.success) return result.data
  throw new RangeError(`trainer settings: ${z.prettifyError(result.error)}`)
}
