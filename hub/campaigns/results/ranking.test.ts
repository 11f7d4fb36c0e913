import { expect, it } from 'vitest'
import { findBestRound } from '#federation/coordinator/summary/finished-rounds.ts'
import { sum } from '#util/sum.ts'
import { rankRound } from './ranking.ts'

/** Closes one round for each set of losses, and returns the number of the best. */
function findBest(losses: readonly Record<string, number>[]): number | undefined {
  let ranking: ReturnType<typeof rankRound>
  const rounds = losses.map((ofNodes, index) => {
    const number = index + 1
    const evaluations = Object.entries(ofNodes).map(([participant, loss]) => ({
      participant,
      samples: 9,
      metrics: { loss },
    }))
    const value = sum(Object.values(ofNodes)) / evaluations.length
    ranking = rankRound(ranking, { number, metric: 'loss', value, evaluations })
    const closed = { results: { summary: { metrics: { loss: value } }, ranking } }
    return [
      number,
      { number, commit: { updates: [] }, result: { evaluators: [] }, closed, evaluations: new Map() },
    ] as const
  })
  const plan = { bestBy: 'loss', training: { local: {} } }
  return findBestRound({ plan, rounds: new Map(rounds) } as unknown as Parameters<typeof findBestRound>[0])
    ?.round
}

it.each([
  [
    'all nodes evaluate',
    [
      { a: 3, b: 9 },
      { a: 2, b: 7 },
      { a: 1, b: 9 },
    ],
    2,
  ],
  ['the hard node misses a round', [{ a: 3, b: 9 }, { a: 2 }, { a: 2, b: 7 }], 3],
  ['nodes take turns and get worse', [{ a: 3, b: 9 }, { a: 2 }, { b: 8 }, { a: 2.5 }, { b: 8.5 }], 3],
  ['a hard node comes late', [{ a: 3 }, { a: 2 }, { a: 2, b: 9 }, { a: 2, b: 8 }, { a: 3, b: 8 }], 4],
] as [string, Record<string, number>[], number][])('finds the best round if %s', (_name, losses, best) => {
  expect(findBest(losses)).toBe(best)
})
