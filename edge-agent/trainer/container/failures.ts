// The failures of a container trainer. Their messages reach the status, so they contain no text of the trainer's.
// The operator adds the command that shows the trainer's log.
import { TrainingFailure } from '#federation/wire/training-failures.ts'

/** `detail` may quote the result. It goes only to the trainer, which logs it. */
export class InvalidResultError extends TrainingFailure {
  readonly detail: string

  constructor(problem: string, detail = problem) {
    super('TrainerResultInvalid', `the trainer's result was rejected: ${problem}`)
    this.detail = detail
  }
}

const REMEDIES = new Map([
  ['OutOfMemory', ': raise trainer.container.resources or lower the batch size'],
  ['DataUnreadable', ': check the data set on the node'],
  ['ModelMismatch', ": the EdgeModel's tensors do not fit the trainer's model"],
])

export function toReportedFailure(error: unknown): TrainingFailure {
  const code = typeof error === 'string' && REMEDIES.has(error) ? error : 'Failed'
  return new TrainingFailure('TrainerFailed', `the trainer reported ${code}${REMEDIES.get(code) ?? ''}`)
}
