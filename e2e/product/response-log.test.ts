import { expect, it } from 'vitest'
import { ResponseLog } from './response-log.ts'

// Each response is "node model version prediction".
it.each([
  ['no problem for an upgrade', ['a m 1 x', 'a m 2 y'], 0, 0],
  ['no problem for a node that lags behind another', ['a m 2 y', 'b m 1 x'], 0, 0],
  ['no problem for two models on one node', ['a m 2 y', 'a n 1 x', 'a n 2 z'], 0, 0],
  ['every older response after a downgrade', ['a m 2 y', 'a m 1 x', 'a m 1 x', 'a m 2 y'], 2, 0],
  ['a different prediction for a reused version number', ['a m 2 y', 'b m 2 z'], 0, 1],
])('counts %s', (_, responses, older, different) => {
  const log = new ResponseLog()
  for (const response of responses) {
    const [node = '', model = '', version, prediction = ''] = response.split(' ')
    log.recordResponse(node, model, Number(version), prediction)
  }
  expect(log.counts).toMatchObject({ answered: responses.length, older, different, failed: 0 })
})

it('remembers the version of a node across failed requests', () => {
  const log = new ResponseLog()
  log.recordResponse('a', 'm', 2, 'y')
  log.recordFailure('a', 'm', '404')
  log.recordResponse('a', 'm', 1, 'x')
  expect(log.counts).toMatchObject({ older: 1, failed: 1, examples: ['m on a: 404', 'm on a: v1 after v2'] })
})
