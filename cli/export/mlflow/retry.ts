// Retries transient failures, but never repeats a write that MLflow may already have applied and would apply again.
import { backoffMs } from '#util/backoff.ts'
import { retry } from '#util/retry.ts'
import { type Call, MlflowError } from './transport.ts'

const MAX_ATTEMPTS = 5
const BACKOFF = { initialMs: 1000, maximumMs: 15_000 }
const MAX_RETRY_AFTER_MS = 120_000

export interface RetryOptions {
  readonly random: () => number
  readonly sleep: (ms: number) => Promise<void>
  readonly note: (message: string) => void
}

/** After the last attempt, the error is fatal. */
export async function retryTransient<Result>(
  options: RetryOptions,
  work: () => Promise<Result>,
  mayRepeat: (error: MlflowError) => boolean = () => true,
): Promise<Result> {
  return await retry(work, async (error, attempt) => {
    if (!(error instanceof MlflowError) || error.severity !== 'Transient' || !mayRepeat(error)) throw error
    const waitMs = Math.max(
      error.details.retryAfterMs ?? 0,
      backoffMs(BACKOFF, attempt - 1, options.random()),
    )
    const seconds = Math.ceil(waitMs / 1000)
    if (waitMs > MAX_RETRY_AFTER_MS)
      throw new MlflowError('Fatal', `${error.message}; it asks to wait ${seconds} s`, { cause: error })
    if (attempt === MAX_ATTEMPTS)
      throw new MlflowError('Fatal', `${error.message} (${attempt} attempts)`, { cause: error })
    options.note(`${error.message}; retrying in ${seconds} s`)
    await options.sleep(waitMs)
  })
}

/**
 * Creating a run and appending to a metric are repeated only after status 429, which means that nothing was done.
 * After their other transient errors, the caller must read MLflow's state again.
 */
export function withRetries(call: Call, options: RetryOptions): Call {
  return async (method, route, fields, schema) => {
    const isIdempotent = route !== 'runs/create' && !('metrics' in fields)
    const mayRepeat = ({ details }: MlflowError): boolean => isIdempotent || details.status === 429
    return retryTransient(options, async () => call(method, route, fields, schema), mayRepeat)
  }
}
