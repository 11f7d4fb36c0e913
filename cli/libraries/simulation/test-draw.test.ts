import { expect, it } from 'vitest'
import { drawTestSamples } from './test-draw.ts'

it('draws nothing from a test set that is small enough', () => {
  expect(drawTestSamples(5000)).toBeUndefined()
})

it.each([5001, 10_000, 1_234_567])(
  'draws evenly from %d samples, whether they are sorted or alternate',
  (count) => {
    const drawn = drawTestSamples(count) ?? new Uint32Array()
    const getShare = (isChosen: (sample: number) => boolean): number => drawn.filter(isChosen).length / 5000
    expect(new Set(drawn).size).toBe(5000)
    expect(getShare((sample) => sample < count)).toBe(1)
    expect(getShare((sample) => sample >= 0.8 * count)).toBeCloseTo(0.2, 3)
    expect(getShare((sample) => sample % 2 === 0)).toBeCloseTo(0.5, 1)
  },
)
