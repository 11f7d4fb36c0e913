import { expect, it } from 'vitest'
import { CountedUpdates } from './counted-updates.ts'

const facts = { digest: `sha256:${'0'.repeat(64)}`, size: 16, samples: 1, steps: 1, loss: 0, acceptedMs: 0 }

it('indexes an update by its `countsIn` round, and by its training round if `countsIn` is absent', () => {
  const counted = new CountedUpdates()
  counted.add(3, { participant: 'a', countsIn: 5, ...facts })
  counted.add(5, { participant: 'b', ...facts })
  const inFive = [...counted.get(5).values()].map(({ participant, trainedFrom }) => [
    participant,
    trainedFrom,
  ])
  expect(inFive).toEqual([
    ['a', 3],
    ['b', 5],
  ])
  expect(counted.get(3).size).toBe(0)
  counted.delete(5)
  expect(counted.get(5).size).toBe(0)
})
