import { expect, it } from 'vitest'
import { Survey } from '#federation/coordinator/campaign/survey.ts'
import { listSurveyOutliers } from './round-outliers.ts'

it('names each node once, for the column with a learned scale that it dominates most', () => {
  const survey = new Survey({ minimumSamples: 1, columns: 3, classes: 0 }, { digest: '', size: 0 })
  for (const [node, deviations] of Object.entries({ a: [1, 1, 1], b: [1e6, 100, 1000] })) {
    const columns = deviations.map((deviation) => ({
      count: 10,
      mean: 0,
      squares: 10 * deviation ** 2,
      missing: 0,
    }))
    survey.add(node, { round: 1, samples: 10, columns, classes: [] })
  }
  const learnt = { scale: true }
  const data = JSON.stringify({
    columns: [{ name: 'fixed' }, { name: 'speed', learnt }, { name: 'load', learnt }],
  })
  const message =
    'its column "load" varies 1000 times as much as on the other nodes, which distorts the learned scale'
  expect(listSurveyOutliers({ survey }, data)).toEqual([{ node: 'b', round: 1, message }])
})
