import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import type { Statistic } from '../wire/generated/tributary.ts'
import { toDense, toSparse } from './statistics/statistic.ts'
import { summarizeEvaluations } from './summarize.ts'
import { ALL_METRICS, createRows, createTarget, evaluateNode } from './testing/nodes.ts'
import { validateStatistics } from './validate.ts'

const NODE = evaluateNode('a', createRows(createTarget('Classes', 2), [0, 0, 1, 1], [-1, 2, 3, 1]))

function change(vectors: Record<string, Statistic>) {
  return { values: { ...NODE.statistics.values, ...vectors }, withheld: '' }
}

describe('validateStatistics', () => {
  it('accepts a vector that a newer pod adds', () => {
    expect(validateStatistics(change({ future: toDense([1]) }))).toBeUndefined()
  })

  it.each<[string, Record<string, Statistic>, string]>([
    ['NaN', { errors: toDense([1, NaN, 1]) }, 'errors is not a vector of finite numbers'],
    ['an index beyond the length', { classes: toSparse(8, [[8, 1]]) }, 'classes is not a vector'],
    [
      'a repeated index',
      { classes: { length: 8, indices: [1, 1], values: [1, 1] } },
      'classes is not a vector',
    ],
    ['a negative count', { classes: toSparse(8, [[0, -1]]) }, 'classes has a length or values'],
    ['a miss without a prediction', { classes: toSparse(8, [[2, 1]]) }, 'classes has a length or values'],
    ['a matrix of another size', { confusion: toDense([1]) }, 'confusion has a length or values'],
    ['unsorted scores', { 'negatives.0': toDense([1, 1, 2, 1]) }, 'scores has a length or values'],
    [
      'a negative error',
      { 'noChange.errors': toDense([1, -1, 1]) },
      'noChange.errors has a length or values',
    ],
    ['other anomaly bins', { anomalyScores: toDense([1]) }, 'anomalyScores has a length or values'],
    ['an unknown target', { target: toDense([9, 2, 0, 0]) }, 'target is missing or invalid'],
    ['ignored labels without a weight', { target: toDense([1, 2, 0, 1]) }, 'weight has a length or values'],
    ['an invalid name', { 'a b': toDense([]) }, 'a vector has an invalid name'],
    ['too many values', { future: toDense(new Float64Array(200_000)) }, 'the limit is 200000'],
  ])('rejects %s', (_name, vectors, message) => {
    expect(validateStatistics(change(vectors))).toContain(message)
  })

  it.each([
    [{ values: {}, withheld: 'not a reason' }, 'withheld is not a CamelCase reason'],
    [{ values: { errors: toDense([]) }, withheld: 'TooFewSamples' }, 'although they are withheld'],
  ])('rejects the withheld statistics %j', (statistics, message) => {
    expect(validateStatistics(statistics)).toContain(message)
  })

  it('accepts only statistics whose summary is finite', async () => {
    const names = fc.constantFrom(
      'target',
      'classes',
      'confusion',
      'positives.0',
      'errors',
      'outputs',
      'weight',
    )
    const vectors = fc.array(fc.constantFrom(0, 1, 2, 3, 0.5, 1e-300, 1e100), { maxLength: 8 }).map(toDense)
    const property = fc.property(fc.dictionary(names, vectors, { maxKeys: 2 }), (changes) => {
      const statistics = change(changes)
      if (validateStatistics(statistics) !== undefined) return
      const summary = summarizeEvaluations([NODE, { ...NODE, participant: 'b', statistics }], ALL_METRICS)
      expect(JSON.stringify(summary)).not.toContain('null')
    })
    await fc.assert(property, { numRuns: 300 })
  })
})
