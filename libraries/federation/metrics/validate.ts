// Validates a node's statistics. Whatever passes can be summarized in time and memory linear in its size.
import type { Statistic, Statistics } from '../wire/generated/tributary.ts'
import type { Target } from './metric.ts'
import { isAnomalyHistogram } from './statistics/anomaly-scores.ts'
import { isConfusionMatrix } from './statistics/classes.ts'
import { decodeTarget, NO_CHANGE, readWeight, selectNoChange, STATISTICS } from './statistics/index.ts'
import { isCount, type IsAmount, type Vectors } from './statistics/statistic.ts'
import { readWeighted } from './weights.ts'

const MAX_VECTORS = 128
const MAX_VALUES = 200_000
/** Above any sum of squared float32 values, yet safe to square and sum again. */
const MAX_MAGNITUDE = 1e100

/** Returns an error message, or undefined. Well-formed vectors with unknown names are accepted for newer pods. */
export function validateStatistics({ values, withheld }: Statistics): string | undefined {
  const problem = withheld === '' ? checkVectors(values) : checkWithheld(values, withheld)
  return problem === undefined ? undefined : `the evaluation's statistics are invalid: ${problem}`
}

function checkWithheld(values: Vectors, reason: string): string | undefined {
  if (!/^[A-Z][A-Za-z]{0,39}$/.test(reason)) return 'withheld is not a CamelCase reason'
  return Object.keys(values).length > 0
    ? `they have values although they are withheld (${reason})`
    : undefined
}

function checkVectors(vectors: Vectors): string | undefined {
  const entries = Object.entries(vectors)
  if (entries.length > MAX_VECTORS) return `they have ${entries.length} vectors; the limit is ${MAX_VECTORS}`
  if (entries.some(([name]) => !/^[a-z][\w.]{0,63}$/.test(name))) return 'a vector has an invalid name'
  const size = entries.reduce((total, [, { values }]) => total + values.length, 0)
  if (size > MAX_VALUES) return `they have ${size} values; the limit is ${MAX_VALUES}`
  const malformed = entries.find(([, vector]) => !isWellFormed(vector))
  if (malformed) return `${malformed[0]} is not a vector of finite numbers with ascending indices`
  return checkMeaning(readWeighted(vectors))
}

function checkMeaning({ vectors, meanWeight }: ReturnType<typeof readWeighted>): string | undefined {
  const target = decodeTarget(vectors)
  if (!target) return 'target is missing or invalid'
  if (!((meanWeight ?? 1) > 0)) return 'meanWeight is not a positive number'
  const misfit = findMisfit(vectors, target, meanWeight === undefined ? isCount : (value) => value >= 0)
  return misfit === undefined ? undefined : `${misfit} has a length or values that do not fit the model`
}

function isWellFormed({ length, indices, values }: Statistic): boolean {
  if (!values.every((value) => Math.abs(value) <= MAX_MAGNITUDE)) return false
  if (indices.length === 0) return values.length === length || values.length === 0
  const isAscending = indices.every((index, at) => index < length && index > (indices[at - 1] ?? -1))
  return isAscending && indices.length === values.length
}

function findMisfit(vectors: Vectors, target: Target, isAmount: IsAmount): string | undefined {
  const { anomalyScores, confusion } = vectors
  if (confusion && !isConfusionMatrix(confusion, target, isAmount)) return 'confusion'
  if (anomalyScores && !isAnomalyHistogram(anomalyScores)) return 'anomalyScores'
  if (target.ignores && !((readWeight(vectors) ?? -1) >= 0)) return 'weight'
  const find = (group: Vectors) =>
    Object.entries(STATISTICS).find(
      ([, kind]) => kind.marker in group && !kind.isValid(group, target, isAmount),
    )?.[0]
  const noChange = find(selectNoChange(vectors))
  return noChange === undefined ? find(vectors) : NO_CHANGE + noChange
}
