import { expect, it } from 'vitest'
import * as released from './released-messages.ts'

it.each([
  [
    'the held-out rows have classes that are much rarer in the training rows, as in a file',
    released.UNEVEN_SPLIT,
  ],
  ['rows of one group (groupBy) are both trained on and held out, so the metrics', released.GROUPS_DIVIDED],
  [
    'the local state of earlier rounds was missing or corrupt on the node, so training continued without it',
    released.LOCAL_STATE_LOST,
  ],
  ["the trainer's metric bleu is dropped: expected a finite number", released.describeDroppedMetric('bleu')],
])('recognizes the note "%s" of a released pod', (message, start) => {
  expect(released.findNote([{ message: 'another note' }, { message }], start)).toEqual({ message })
})

it('recognizes the note of a released hub that no node sent statistics', () => {
  expect(released.explainsNoStatistics('macroF1: no node sent statistics: 2 with NotSent')).toBe(true)
})
