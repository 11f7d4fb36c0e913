// The allow-list of what a pod with `privacy` tells its parent or writes to its log. Every value is rebuilt from
// the fields that may leave, so a field that is added elsewhere stays on the node until it is listed here.
import type { Logger } from 'pino'

import type { Protection } from '#federation/privacy/settings.ts'
import { keepWarnings } from '#federation/trainer/report.ts'
import type {
  EvaluationResult,
  InitialEvaluation,
  ParticipantMessage,
  TrainingProgress,
} from '#federation/wire/generated/tributary.ts'
import { type FailureReason, TrainingFailure } from '#federation/wire/training-failures.ts'

import type { EvaluateJobResult, TrainJobResult } from '../jobs.ts'

/** In the campaign's directory. It has what the pod's log would otherwise say about the data. */
export const LOCAL_LOG = 'withheld.log'

const PROGRESS_STEPS = 10
/** An exact ratio, such as 37/41, would reveal the number of samples. */
const METRIC_DIGITS = 3

/** The reasons whose messages quote only settings or the hub. */
const PUBLIC_MESSAGES: ReadonlySet<string> = new Set<FailureReason>([
  'AssignmentRejected',
  'BlobRefused',
  'DatasetNotProtected',
  'DiskUnusable',
  'MaskingRejected',
  'TrainerHung',
  'TrainerKilled',
  'TrainerUnresponsive',
  'UpdateRefused',
])

/** `error` and `detail` come from the main thread, which never reads the data set, or from `discloseFailure`. */
const LOG_FIELDS = new Set(
  'accepted deadline detail error folder group kernels kind members parent reason restarts round tier waitMs'.split(
    ' ',
  ),
)

/** Clipping and `maxSamples` alone hide nothing. */
export function isPrivate(protection: Protection | undefined): protection is Protection {
  return (protection?.guarantee ?? protection?.secureAggregation) !== undefined
}

/** What the outbox stores, and so the headers of an upload. A masked upload carries `samples` only under its mask. */
export function discloseTraining(result: TrainJobResult, { guarantee }: Protection): TrainJobResult {
  const { digest, size, state } = result
  // Under Rows the steps follow from the settings alone.
  const steps = guarantee?.type === 'Rows' ? result.steps : 1
  return { digest, size, state, samples: guarantee ? 1 : result.samples, steps, loss: 0 }
}

/** Returns undefined if the message stays on the node. */
export function discloseMessage(
  message: ParticipantMessage,
  protection: Protection,
): ParticipantMessage | undefined {
  const { kind } = message
  switch (kind?.$case) {
    case 'progress':
      return { kind: { $case: 'progress', value: discloseProgress(kind.value) } }
    case 'evaluation':
      return { kind: { $case: 'evaluation', value: discloseEvaluation(kind.value, protection) } }
    case 'failure': {
      const { round, reason } = kind.value
      return {
        kind: { $case: 'failure', value: { round, reason, message: discloseText(kind.value) } },
      }
    }
    // Rounds, keys and shares. None of them depends on the data.
    case 'hello':
    case 'kept':
    case 'maskReady':
    case 'maskShares':
    case 'maskUnmasking':
      return message
    case 'summary':
    case undefined:
      return undefined
  }
}

/** In tenths, because the number of steps follows from the number of samples. */
function discloseProgress({ round, steps, totalSteps }: TrainingProgress): TrainingProgress {
  const done = totalSteps > 0 ? Math.floor(PROGRESS_STEPS * Math.min(1, steps / totalSteps)) : 0
  return { round, steps: done, totalSteps: PROGRESS_STEPS, loss: 0 }
}

/** Under Rows the metric has its noise already. Under Nodes the hub adds it. */
function discloseEvaluation(
  result: EvaluationResult & Pick<EvaluateJobResult, 'isReread'>,
  protection: Protection,
): EvaluationResult {
  const { round, parametersDigest, columns, device, trainer, noisedMetric } = result
  // Whether the samples have changed depends on the data and has no noise. Whether they can change is a setting.
  const heldOutChanged = protection.guarantee ? result.isReread : result.heldOutChanged
  const only = protection.guarantee?.metric.name
  const { base, result: compared, published } = { ...(!protection.guarantee && result.comparison) }
  return {
    round,
    parametersDigest,
    ...discloseMeans(result, only),
    ...(base && {
      comparison: {
        base: { ...discloseMeans(base), wasTrainedOn: base.wasTrainedOn },
        result: compared && discloseMeans(compared),
        published: published && discloseMeans(published),
      },
    }),
    ...(noisedMetric && { samples: 1, noisedMetric: { sum: noisedMetric.sum, count: noisedMetric.count } }),
    ...(columns !== undefined && { columns }),
    ...(heldOutChanged && { heldOutChanged }),
    ...(device && { device: { device: device.device, reason: device.reason, message: '' } }),
    ...(trainer && { trainer: keepWarnings(trainer) }),
  }
}

/** @param only the metric of a guarantee */
function discloseMeans(evaluation: InitialEvaluation, only?: string): InitialEvaluation {
  const metrics = Object.entries(evaluation.metrics)
    .filter(([name]) => only === undefined || name === only)
    .map(
      ([name, value]) =>
        [name, only === undefined ? Number(value.toPrecision(METRIC_DIGITS)) : value] as const,
    )
  return { samples: metrics.length === 0 ? 0 : 1, metrics: Object.fromEntries(metrics) }
}

export function discloseFailure(failure: TrainingFailure): TrainingFailure {
  return new TrainingFailure(failure.reason, discloseText(failure))
}

function discloseText({ reason, message }: { reason: string; message: string }): string {
  if (PUBLIC_MESSAGES.has(reason)) return message
  return `spec.privacy withholds the details; read ${LOCAL_LOG} in the campaign's directory on the node`
}

/** The pod's log leaves the node through the kubelet. */
export function restrictLog(log: Logger): Logger {
  const pick = (fields: object) =>
    Object.fromEntries(Object.entries(fields).filter(([name]) => LOG_FIELDS.has(name)))
  return log.child({}, { formatters: { log: pick } })
}
