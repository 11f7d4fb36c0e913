import { describe, expect, it } from 'vitest'
import { Dice } from './dice.ts'
import { sumBehind, vectorOf } from './vectors.ts'

const shape = { participants: 50, length: 400 }
const submission = { seed: 's', round: 1, participant: 3, variant: 0 }

describe('test update vectors', () => {
  it('start with a one-hot encoding of the participant', () => {
    const places = [...vectorOf(submission, shape).subarray(0, shape.participants)]
    expect(places).toEqual(places.map((_, place) => (place === submission.participant ? 1 : 0)))
  })

  it.each([{ seed: 't' }, { round: 2 }, { participant: 4 }, { variant: 1 }])(
    'have a deterministic payload that changes with %j',
    (change) => {
      const payload = (one: typeof submission): number[] => [
        ...vectorOf(one, shape).subarray(shape.participants),
      ]
      expect(payload({ ...submission, ...change })).not.toEqual(payload(submission))
      expect(payload({ ...submission })).toEqual(payload(submission))
    },
  )

  it('can be summed from a float32 mean of 50 updates, even when the parameters are large', () => {
    const vectors = Array.from({ length: 50 }, (_, participant) =>
      vectorOf({ ...submission, participant }, shape),
    )
    const sum = Array.from({ length: shape.length }, (_, at) =>
      vectors.reduce((total, vector) => total + (vector[at] ?? 0), 0),
    )
    const before = Float32Array.from(sum, (_, at) => 2_000 * Math.sin(at))
    const after = before.map((value, at) => value + Math.fround((sum[at] ?? 0) / 50))
    const worst = sumBehind(before, after, 50).map((value, at) => Math.abs(value - (sum[at] ?? 0)))
    expect(Math.max(...worst)).toBeLessThan(0.05)
  })
})

describe('Rng', () => {
  it('repeats its sequence for the same seed and differs between forks', () => {
    const throws = (dice: Dice): number[] => Array.from({ length: 20 }, () => dice.integer(1, 6))
    expect(throws(new Dice('s'))).toEqual(throws(new Dice('s')))
    expect(throws(new Dice('s').fork('x'))).not.toEqual(throws(new Dice('s').fork('y')))
  })

  it('covers exactly the requested integer range and picks by weight', () => {
    const dice = new Dice('sides')
    const thrown = Array.from({ length: 200 }, () => dice.integer(1, 6))
    expect(new Set(thrown)).toEqual(new Set([1, 2, 3, 4, 5, 6]))
    const picked = Array.from({ length: 200 }, () => dice.pick({ never: 0, often: 3, seldom: 1 }))
    expect(picked).not.toContain('never')
    expect(picked.filter((one) => one === 'often').length).toBeGreaterThan(100)
  })
})
