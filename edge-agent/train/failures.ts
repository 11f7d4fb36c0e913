// The reasons with which a training pod reports that it could not do what it was asked, and what each means. The list
// is complete: docs/api.md shows it, and nothing else goes up as a reason.
import { isDiskUnusable } from '#federation/disk-errors.ts'

export const FAILURE_REASONS = {
  DatasetUnreadable:
    'The data set cannot be read on the node: the file is missing, of no known format, too large, or a cell is not a finite number; or a sensor has no readings yet.',
  DatasetMismatch:
    "The data set does not fit the model: another number of feature or label columns, labels outside the loss's range, or too few rows for a held-out part.",
  TrainingDiverged: 'The loss or a parameter became infinite or not a number during training.',
  GraphsUnusable:
    'The compiled graphs or the parameters could not be loaded: the manifest does not fit them, or ONNX Runtime refuses them.',
  GpuUnusable:
    '`training.device` is GPU, and the pod finds none, or its GPU fails with this model. The message says what to change.',
  BlobRefused: 'The hub does not have, or does not give out, a blob that the assignment names.',
  DiskUnusable: "The pod's work folder cannot be written: it is full, read-only or not permitted.",
  UpdateRefused: 'The hub refused the finished update; the message holds its reason.',
  TrainerCrashed: 'The thread that trains ended without an answer, most often for want of memory.',
  TrainerKilled:
    'Training, or evaluating, has ended the whole pod twice, most often for want of memory, and is not tried again by this pod. The message says what to change.',
  InternalError: 'Something that should not happen; the message has what is known.',
} as const

export type FailureReason = keyof typeof FAILURE_REASONS

/** A failure that is reported upward. The message leaves the node: it never quotes what a data set holds. */
export class TrainingFailure extends Error {
  override readonly name = 'TrainingFailure'
  readonly reason: FailureReason

  constructor(reason: FailureReason, message: string) {
    super(message)
    this.reason = reason
  }
}

/** @param describe one of causes.ts: what of an unforeseen error may leave the node depends on where it was caught */
export function asTrainingFailure(error: unknown, describe: (error: unknown) => string): TrainingFailure {
  if (error instanceof TrainingFailure) return error
  return new TrainingFailure(isDiskUnusable(error) ? 'DiskUnusable' : 'InternalError', describe(error))
}

/** A field that every assignment of its kind has. */
export function required<Value>(value: Value | undefined, field: string): Value {
  if (value !== undefined) return value
  throw new TrainingFailure('InternalError', `the hub's assignment has no ${field}`)
}
