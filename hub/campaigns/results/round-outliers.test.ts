import { expect, it } from 'vitest'
import { Survey } from '#federation/coordinator/campaign/survey.ts'
import { listSurveyOutliers } from './round-outliers.ts'

it('names each node once, for the column with a learned scale that it dominates most', () => {
  const survey = new Survey({ minimumSamples: 1, columns: 3, classes: 0 }, { digest: '', size: 0 })
  for (const [node, deviations] of Object.entries({ a: [1, 1, 1], b: [99, 40, 50] })) {
    const columns = deviations.map((deviation) => ({
      count: 10,
      mean: deviation,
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
    'its column "load" varies 50 times as much as on the other nodes, which distorts the learned scale'
  expect(listSurveyOutliers({ survey }, { unlearnt: data })).toEqual([{ node: 'b', round: 1, message }])
})

it('names a node in another unit with its columns and label, but quotes no figure and ignores categories and rounded numbers', () => {
  const survey = new Survey({ minimumSamples: 1, columns: 3, classes: 0, labels: 1 }, { digest: '', size: 0 })
  for (const [node, mean] of Object.entries({ a: 20, b: 21, c: 70 })) {
    const column = { count: 30, mean, squares: 30 * 4, missing: 0 }
    const columns = [column, column, { ...column, coarse: true }]
    survey.add(node, { round: 1, samples: 30, columns, classes: [], labels: { columns: [column] } })
  }
  const data = JSON.stringify({
    columns: [{ name: 'temp' }, { name: 'kind', categories: ['p'] }, { name: 'peak' }],
  })
  const message = expect.stringMatching(
    /^its values of column "temp", the label lie far outside\D*create another one after the repair$/,
  ) as string
  expect(listSurveyOutliers({ survey }, { unlearnt: data })).toEqual([{ node: 'c', round: 1, message }])
})

it.each(['unlearnt', 'data'])(
  'names the node and the columns that the scale leaves out, given %s',
  (field) => {
    const survey = new Survey(
      { minimumSamples: 1, columns: 2, classes: 0, labels: 1 },
      { digest: '', size: 0 },
    )
    const usual = { count: 30, mean: 0, squares: 30, missing: 0 }
    for (const [node, column] of Object.entries({ a: usual, b: usual, c: { ...usual, squares: 3e11 } }))
      survey.add(node, {
        round: 1,
        samples: 30,
        columns: [usual, column],
        classes: [],
        labels: { columns: [column] },
      })
    const data = JSON.stringify({ columns: [{ name: 'speed' }, { name: 'load', learnt: { scale: true } }] })
    const message = expect.stringMatching(
      /^its values of column "load", the label .* do not set the scale/,
    ) as string
    expect(listSurveyOutliers({ survey }, { [field]: data })).toEqual([{ node: 'c', round: 1, message }])
  },
)
