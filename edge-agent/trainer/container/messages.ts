// Validates the JSON that a trainer posts.
import { z } from 'zod'

import { MetricsReport } from '#federation/trainer/metrics.ts'

import { InvalidResultError, toReportedFailure } from './failures.ts'

/** The hub's limit for samples and steps. */
const MAX_COUNT = 1e9
const count = z.int().min(0).max(MAX_COUNT)

const Result = MetricsReport.extend({ samples: count, steps: count.nullish() })
export type Result = z.infer<typeof Result>

const Progress = z.object({ steps: count, totalSteps: count })

const EXPECTED: Readonly<Record<string, string>> = {
  samples: `an integer from 0 to ${MAX_COUNT}`,
  steps: `an integer from 0 to ${MAX_COUNT}`,
}

/** Throws a TrainingFailure if the trainer reports an error or the result is malformed. */
export function parseResult(body: string): Result {
  const value = parseObject(body)
  if (!value)
    throw new InvalidResultError('it is not a JSON object of at most 8 MiB; JSON has no NaN or Infinity')
  if ((value['error'] ?? undefined) !== undefined) throw toReportedFailure(value['error'])
  const result = Result.safeParse(value)
  if (result.success) return result.data
  const field = String(result.error.issues[0]?.path[0])
  const problem = `${field} must be ${EXPECTED[field] ?? 'an object'}`
  const found = field in value ? JSON.stringify(value[field]).slice(0, 100) : 'missing'
  throw new InvalidResultError(problem, `${problem}, but is ${found}`)
}

/** Progress is only a hint, so a malformed report gives undefined. */
export function parseProgress(body: string): z.infer<typeof Progress> | undefined {
  return Progress.safeParse(parseObject(body)).data
}

function parseObject(body: string): Record<string, unknown> | undefined {
  try {
    return z.record(z.string(), z.unknown()).safeParse(JSON.parse(body)).data
  } catch {
    return undefined
  }
}
