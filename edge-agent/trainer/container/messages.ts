// Validates the JSON that a trainer posts.
import * as z from 'zod'

import { MetricsReport } from '#federation/trainer/metrics.ts'
import { selectWarnings, TRAINER_WARNINGS } from '#federation/trainer/report.ts'

import { tryParseJson } from '#util/attempt.ts'
import { InvalidResultError, toReportedFailure } from './failures.ts'
import { listNames } from './match-tensors.ts'

/** The hub's limit for samples and steps. */
const MAX_COUNT = 1e9
const count = z.int().min(0).max(MAX_COUNT)

const Result = MetricsReport.extend({
  samples: count,
  steps: count.nullish(),
  beforeTraining: z.array(z.string()).nullish(),
  /** Any value is accepted, because a newer trainer may know more codes. */
  warnings: z
    .unknown()
    .optional()
    .transform((codes): unknown[] => [codes ?? []].flat()),
})
export type Result = z.infer<typeof Result> & {
  /** For the trainer's own log. */
  readonly notes: readonly string[]
}

const Progress = z.object({ steps: count, totalSteps: count })

const EXPECTED: Readonly<Record<string, string>> = {
  samples: `an integer from 0 to ${MAX_COUNT}`,
  steps: `an integer from 0 to ${MAX_COUNT}`,
  beforeTraining: 'a list of metric names',
}

/** Throws a TrainingFailure if the trainer reports an error or the result is malformed. */
export function parseResult(body: string): Result {
  const value = parseObject(body)
  if ((value['error'] ?? undefined) !== undefined) throw toReportedFailure(value['error'])
  const result = Result.safeParse(value)
  if (result.success)
    return {
      ...result.data,
      notes: [...describeUnknownFields(value), ...describeUnknownWarnings(result.data)],
    }
  const field = String(result.error.issues[0]?.path[0])
  const problem = `${field} must be ${EXPECTED[field] ?? 'an object'}`
  const found = field in value ? JSON.stringify(value[field]).slice(0, 100) : 'missing'
  throw new InvalidResultError(problem, `${problem}, but is ${found}`)
}

/** Progress is only a hint, so a malformed report gives undefined. */
export function parseProgress(body: string): z.infer<typeof Progress> | undefined {
  return Progress.safeParse(tryParseJson(body)).data
}

function parseObject(body: string): Record<string, unknown> {
  const problem = 'it is not a JSON object of at most 8 MiB'
  try {
    return z.record(z.string(), z.unknown()).parse(JSON.parse(body))
  } catch (error) {
    const cause = error instanceof SyntaxError ? `: ${error.message}; JSON has no NaN, Infinity or .5` : ''
    throw new InvalidResultError(problem, problem + cause)
  }
}

function describeUnknownFields(value: object): string[] {
  const unknown = Object.keys(value).filter(
    (field) => field !== 'error' && !Object.hasOwn(Result.shape, field),
  )
  return unknown.length === 0
    ? []
    : [`unknown fields are dropped: ${listNames(unknown)}; metrics belong in "metrics"`]
}

function describeUnknownWarnings({ warnings }: Pick<Result, 'warnings'>): string[] {
  const isKnown = selectWarnings(warnings).length === new Set(warnings).size
  return isKnown
    ? []
    : [`warnings other than ${TRAINER_WARNINGS.join(', ')} and a few names of keys are dropped`]
}
