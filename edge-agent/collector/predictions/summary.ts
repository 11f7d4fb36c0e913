// Selects what a report may send of a model's output. Of an autoencoder it never takes the reconstruction, which would
// give the readings away. Pure.
import { TWIN_LIMITS } from '#federation/wire/reports/twins.ts'
import { ANOMALY_SCORE } from '#training/data/data-description.ts'
import type { OutputKind } from '#training/data/output-kind.ts'
import { toProbabilities } from '#answers/outputs/probabilities.ts'

import type { Problem } from '../problems.ts'
import type { Summary } from './prediction.ts'

export interface Output {
  readonly name: string
  readonly data: readonly unknown[]
}

export interface ModelFacts {
  /** <namespace>.<name> */
  readonly model: string
  readonly modelVersion: number
  readonly isAutoencoder: boolean
  /** Undefined if the model's classes have no names. */
  readonly names: readonly string[] | undefined
  readonly holds?: OutputKind | undefined
  readonly classWeights?: readonly number[] | undefined
}

/** @param outputs for a model with named classes, `predict` and then the scores, if they were requested */
export function summarize(outputs: readonly Output[], facts: ModelFacts): Summary | Problem {
  const { model, modelVersion, names, isAutoencoder } = facts
  const [first, second] = outputs
  const data = first?.data ?? []
  const mismatch = (text: string): Problem => ({ reason: 'ModelMismatch', message: `${model} ${text}` })
  const classes = data.filter((each): each is string => typeof each === 'string' && !!names?.includes(each))
  const score = outputs.find(({ name }) => name === ANOMALY_SCORE)?.data[0]
  if (typeof score === 'number') return { modelVersion, classes: classes.slice(0, 1), score }
  if (isAutoencoder) return mismatch(`returns no ${ANOMALY_SCORE}: rename its output predict`)
  if (data.length > TWIN_LIMITS.values)
    return mismatch(
      `returns ${data.length} values for a sample, but a twin holds at most ${TWIN_LIMITS.values}: declare its classes, or use a model with fewer outputs`,
    )
  if (names && classes.length > 0) {
    return { modelVersion, classes, ...(second && rankClasses(second.data.map(Number), names, facts)) }
  }
  const values = data.map(Number)
  if (values.length > 0 && values.map(Math.fround).every(Number.isFinite)) return { modelVersion, values }
  return mismatch('returns strings or numbers beyond float32, but a twin needs numbers or declared classes')
}

function rankClasses(
  scores: readonly number[],
  names: readonly string[],
  { holds, classWeights }: ModelFacts,
): Pick<Summary, 'probabilities'> {
  const all = toProbabilities(scores, scores.length, { holds, classWeights })
  if (all.length !== names.length || !all.every((each) => each >= 0 && each <= 1)) return {}
  const ranked = names
    .map((name, index): [string, number] => [name, all[index] ?? 0])
    .sort(([, one], [, other]) => other - one)
  return { probabilities: ranked.slice(0, TWIN_LIMITS.candidates) }
}
