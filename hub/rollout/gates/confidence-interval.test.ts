import { describe, expect, it } from 'vitest'
import { computeInterval, poolCounts } from './confidence-interval.ts'

describe('computeInterval', () => {
  it.each([
    { bad: 0, total: 0, low: 0, high: 1 },
    { bad: 0, total: 1, low: 0, high: 0.975 },
    { bad: 1, total: 1, low: 0.025, high: 1 },
    { bad: 0, total: 10, low: 0, high: 0.376987 },
    { bad: 3, total: 10, low: 0.032515, high: 0.747587 },
    { bad: 10, total: 10, low: 0.623013, high: 1 },
    { bad: 0, total: 100, low: 0, high: 0.057029 },
    { bad: 1, total: 100, low: 0.000014, high: 0.084022 },
    { bad: 5, total: 100, low: 0.007149, high: 0.155794 },
    { bad: 50, total: 100, low: 0.338258, high: 0.661742 },
    { bad: 0, total: 1000, low: 0, high: 0.006998 },
    { bad: 10, total: 1000, low: 0.002406, high: 0.026164 },
    { bad: 50, total: 1000, low: 0.02872, high: 0.07924 },
    { bad: 100, total: 10000, low: 0.006558, high: 0.014462 },
    { bad: 2.5, total: 62.5, low: 0.00188, high: 0.173361 },
  ])('matches the reference bounds for $bad bad predictions out of $total', ({ bad, total, low, high }) => {
    const found = computeInterval({ bad, total })
    expect(Math.abs(found.low - low)).toBeLessThan(1e-6)
    expect(Math.abs(found.high - high)).toBeLessThan(1e-6)
  })
})

describe('poolCounts', () => {
  const times = (nodes: number, bad: number, total: number) =>
    Array.from({ length: nodes }, () => ({ bad, total }))
  it.each([
    { what: 'alike', nodes: times(5, 4, 20), effect: 1 },
    { what: 'one broken node', nodes: [...times(1, 20, 20), ...times(4, 0, 20)], effect: 25 },
    { what: 'unlike', nodes: [3, 1, 0, 6, 0].map((bad) => ({ bad, total: 100 })), effect: 3.316327 },
    {
      what: 'uneven nodes with more requests',
      nodes: [3, 1, 0, 6, 0].map((bad) => ({ bad, total: 1000 })),
      effect: 3.256513,
    },
    { what: 'none', nodes: [], effect: 1 },
    { what: 'one', nodes: times(1, 3, 10), effect: 1 },
    { what: 'no bad predictions', nodes: times(3, 0, 10), effect: 1 },
  ])('divides the total by the design effect: $what', ({ nodes, effect }) => {
    const all = nodes.reduce((sum, { total }) => sum + total, 0)
    expect(poolCounts(nodes).total).toBeCloseTo(all / effect, 3)
  })
})
