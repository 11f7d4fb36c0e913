import { expect, it } from 'vitest'
import { aHubState, anObservation } from '#operator/testing/builders.ts'
import { adviseOnLearning } from './remedies.ts'

it.each([
  { loss: 0.7, unscaledColumns: undefined, want: /^$/ },
  { loss: 0.7, unscaledColumns: [], want: /^; the EdgeModel does not scale any column: .* type Standard / },
  { loss: 0.7, unscaledColumns: ['age'], want: /^; the EdgeModel does not scale "age": / },
  { loss: 900, unscaledColumns: undefined, want: /^; \S+learningRate is 0.01: try a tenth of it$/ },
  { loss: 900, unscaledColumns: ['age'], want: /learningRate is 0.01.* does not scale "age"/ },
])(
  'advises on a loss from 0.7 to $loss, with unscaled columns $unscaledColumns',
  ({ loss, unscaledColumns, want }) => {
    const hub = aHubState({ initial: { round: 0, evaluations: 3, metrics: { loss: 0.7 } } })
    const model = { uid: '', admitted: 'Yes' as const, message: '', agents: [], unscaledColumns }
    expect(adviseOnLearning(anObservation({ hub, model }), loss)).toMatch(want)
  },
)
