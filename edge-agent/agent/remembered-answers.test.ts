import { expect, it } from 'vitest'

import { publish } from '../testing/published.ts'
import { type RememberedAnswer, RememberedAnswers } from './remembered-answers.ts'

const { manifest } = publish()

function answer(samples = 1): RememberedAnswer {
  const values = new Float64Array(samples)
  const predictions = [{ name: 'y', kind: 'number' as const, width: 1, values }]
  return { manifest, classes: undefined, classOutput: undefined, predictions }
}

it('keeps the last 10,000 predictions', () => {
  const answers = new RememberedAnswers()
  for (let id = 0; id <= 10_000; id++) answers.add(String(id), answer())
  expect(['0', '1', '10000'].map((id) => answers.find(manifest, id) !== undefined)).toEqual([
    false,
    true,
    true,
  ])
})

it('evicts by size and drops an entry that exceeds the limit on its own', () => {
  const answers = new RememberedAnswers()
  for (const id of ['a', 'b', 'c']) answers.add(id, answer(400_000))
  expect(['a', 'b', 'c'].map((id) => answers.find(manifest, id) !== undefined)).toEqual([false, true, true])
  answers.add('d', answer(1_000_000))
  answers.add('e', answer())
  expect(['c', 'd', 'e'].map((id) => answers.find(manifest, id) !== undefined)).toEqual([false, false, true])
})

it('keeps the latest prediction per request ID for a day', () => {
  let now = 0
  const answers = new RememberedAnswers(() => now)
  answers.add('a', answer(1))
  answers.add('a', answer(2))
  now = 86_399_999
  expect(answers.find(manifest, 'a')?.predictions[0]?.values).toHaveLength(2)
  now += 1
  expect(answers.find(manifest, 'a')).toBeUndefined()
})
