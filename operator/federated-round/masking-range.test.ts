import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { checkMaskingRange } from './masking-range.ts'

const SGD = { type: 'SGD', learningRate: 2 }
const CLIPPING = { clipping: { type: 'Fixed', fixed: { maximumNorm: 1 } } }

// The four steps sample 1,000 rows of the largest node, or 400 of an average one. The noise adds about 10 more norms.
it.each([
  { largest: 1000, want: /is 1, but .* the largest node .* set maxChange to 21$/ },
  { largest: 1000, optimizer: { ...SGD, sgd: { momentum: 0.5 } }, want: /to 41$/ },
  { want: /a node of average size .* to 9, times the largest node's size/ },
  { largest: 1000, maxChange: 21 },
  { largest: 1000, optimizer: { type: 'Adam' } },
  { largest: 1000, aggregation: CLIPPING },
])('checks the range for %j', ({ largest, optimizer = SGD, maxChange, aggregation, want = /^none$/ }) => {
  const claim = { type: 'Rows', epsilon: 8, delta: 1e-5, maxRounds: 1 }
  const { spec } = minimalRound({
    aggregation,
    evaluation: { split: 'Random' },
    training: { optimizer, batchSize: 100 },
    privacy: {
      guarantee: { ...claim, rows: { samplingRate: 0.25 } },
      secureAggregation: { maxChange },
    },
  })
  expect(checkMaskingRange(FederatedRoundSpec.parse(spec), largest) ?? 'none').toMatch(want)
})
