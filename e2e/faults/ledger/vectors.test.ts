import { describe, expect, it } from 'vitest'
import { Rng } from './rng.ts'
import { recoverSum, buildVector } from './vectors.ts'

const shape = { participants: 50, length: 400 }
const submission = { seed: 's', round: 1, participant: 3, variant: 0 }

describe('test update vectors', () => {
  it('starts each vector with a one-hot encoding of the participant', () => {
    const places = [...buildVector(submission, shape).subarray(0, shape.participants)]
    expect(places).toEqual(places.map((_, place) => (place === submission.participant ? 1 : 0)))
  })

  it.each([{ seed: 't' }, { round: 2 }, { participant: 4 }, { variant: 1 }])(
    'generates a deterministic payload that depends on the input: %j',
    (change) => {
      const payload = (one: typeof submission): number[] => [
        ...buildVector(one, shape).subarray(shape.participants),
      ]
      expect(payload({ ...submission, ...change })).not.toEqual(payload(submission))
      expect(payload({ ...submission })).toEqual(payload(submission))
    },
  )

  it('recovers the sum of 50 updates from large parameters to which their float32 mean was added', () => {
    const vectors = Array.from({ length: 50 }, (_, participant) =>
      buildVector({ ...submission, participant }, shape),
    )
    const sum = Array.from({ length: shape.length }, (_, at) =>
      vectors.reduce((total, vector) => total + (vector[at] ?? 0), 0),
    )
    const before = Float32Array.from(sum, (_, at) => 2_000 * Math.sin(at))
    const after = before.map((value, at) => value + Math.fround((sum[at] ?? 0) / 50))
    const worst = recoverSum(before, after, 50).map((value, at) => Math.abs(value - (sum[at] ?? 0)))
    expect(Math.max(...worst)).toBeLessThan(0.05)
  })
})

describe('Rng', () => {
  it('repeats the sequence for the same seed, and gives each fork a different sequence', () => {
    const draw = (rng: Rng): number[] => Array.from({ length: 20 }, () => rng.integer(1, 6))
    expect(draw(new Rng('s'))).toEqual(draw(new Rng('s')))
    expect(draw(new Rng('s').fork('x'))).not.toEqual(draw(new Rng('s').fork('y')))
  })

  it('covers exactly the requested integer range and picks by weight', () => {
    const rng = new Rng('sides')
    const drawn = Array.from({ length: 200 }, () => rng.integer(1, 6))
    expect(new Set(drawn)).toEqual(new Set([1, 2, 3, 4, 5, 6]))
    const picked = Array.from({ length: 200 }, () => rng.pick({ never: 0, often: 3, seldom: 1 }))
    expect(picked).not.toContain('never')
    expect(picked.filter((one) => one === 'often').length).toBeGreaterThan(100)
  })
})
