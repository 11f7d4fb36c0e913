import { ModelError } from '#training/errors.ts'

/** Only system errors, such as a full disk, are retryable. Any other error would recur, so reject the model. */
export function rejectModel(error: unknown): never {
  if (!(error instanceof Error) || 'syscall' in error || error instanceof ModelError) throw error
  throw new ModelError(`the model cannot be read: ${error.message}`)
}
