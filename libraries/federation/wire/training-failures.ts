// All failure reasons that a training pod reports. docs/reference/api.md shows the same list.
import { ReasonedError } from '#util/errors.ts'
import { isDiskUnusable } from '#util/files/disk-errors.ts'

export const FAILURE_REASONS = {
  DatasetUnreadable:
    'The data set cannot be read on the node: the file is missing, too large or in an unknown format, a cell is not a finite number, or a sensor has no readings yet.',
  DatasetMismatch:
    "The data set does not fit the model: the number of feature or label columns differs, labels are outside the loss's range, or there are too few rows to hold some out.",
  DatasetTooSmall: "The node has fewer training samples than a site's `require.minCount`.",
  DatasetNotProtected:
    'A `Rows` guarantee cannot cover the data set. For example, the data set keeps growing, it changed during the campaign, or several samples share a row. The message gives the cause.',
  AssignmentRejected:
    "The pod's own privacy settings do not allow what the hub or an edge controller asked for. The message names the difference.",
  EvaluatorHasTrained:
    'The node is an evaluator, but it sends no scores because it trained earlier in this campaign.',
  TrainingDiverged: 'The loss or a parameter became infinite or NaN during training.',
  GraphsUnusable:
    'The compiled graphs or the parameters could not be loaded: they do not match the graph descriptor, or ONNX Runtime rejects them.',
  GpuUnusable:
    '`training.device` is GPU, but the pod finds no GPU, or the GPU fails with this model. The message says what to change.',
  BlobRefused:
    'The pod cannot download a file that it needs for the round. The hub lacks the file, or denies access to it.',
  DiskUnusable:
    "The pod's work directory is not writable: the disk is full or read-only, or permission is denied.",
  UpdateRefused: 'The hub rejected the finished update. The message contains its reason.',
  MaskingRejected:
    'The pod rejected a step of secure aggregation, because the step could have revealed an update or the pod has lost its keys. The message gives the exact cause.',
  TrainerCrashed:
    'The training thread exited without a result, or a container trainer restarted three times during one task, usually because it ran out of memory.',
  TrainerFailed:
    "A container trainer reported an error. The message has the error code, and the container's log has the details.",
  TrainerResultInvalid:
    "A container trainer's result was rejected: its tensors do not match the model's names and shapes, or a required number is missing.",
  TrainerUnresponsive:
    'A container trainer did not ask for its task within `startTimeoutSeconds`: it is still loading, keeps crashing or does not use the protocol.',
  TrainerHung:
    'A container trainer has sent nothing for `taskTimeoutSeconds`, or is still busy with the task of an earlier round. The operator replaces its pod.',
  TrainerKilled:
    'Training or evaluation crashed the pod twice, usually because it ran out of memory, and this pod will not retry it. The message says what to change.',
  InternalError: 'An unexpected error. The message contains the known details.',
} as const

export type FailureReason = keyof typeof FAILURE_REASONS

/** A failure that is reported to the parent. Its message leaves the node, so it must never quote the data set. */
export class TrainingFailure extends ReasonedError<FailureReason> {
  override readonly name = 'TrainingFailure'
}

/** @param describe a function from redact-errors.ts, which determines how much of the error is revealed */
export function toTrainingFailure(error: unknown, describe: (error: unknown) => string): TrainingFailure {
  if (error instanceof TrainingFailure) return error
  return new TrainingFailure(isDiskUnusable(error) ? 'DiskUnusable' : 'InternalError', describe(error))
}

export function requireField<Value>(value: Value | undefined, field: string): Value {
  if (value !== undefined) return value
  throw new TrainingFailure('InternalError', `the hub's assignment has no ${field}`)
}
