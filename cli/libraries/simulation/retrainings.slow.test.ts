// Measures how often a retraining is withheld rightly and wrongly. An independent test set says what is right.
// SEED chooses other cases. The default ones were not used to choose the margins in metrics/worsening.ts.
import { expect, it } from 'vitest'
import { isWithheld } from '#local/withheld.ts'
import { type Retraining, simulateRetraining } from './testing/retraining.ts'

const FIRST_SEED = 1000 * Number(process.env['SEED'] ?? 7)
const TIMEOUT_MS = 1_800_000

const KINDS = (['Network', 'Trees'] as const).flatMap((engine) =>
  (['Classes', 'Numbers'] as const).map((target) => ({ engine, target })),
)
const GROWTHS = [
  [40, 42],
  [40, 160],
  [150, 155],
  [150, 450],
  [500, 505],
] as const
const NOISES = [0.05, 0.3, 1]
const pick = <Item>(items: readonly Item[], at: number): Item => items[at % items.length] as Item

/** Trees cannot have a higher rate than 1, and a network continues from its base version, so few rounds do no harm. */
const FAULTS: Record<Retraining['engine'], NonNullable<Retraining['fault']>[]> = {
  Network: [{ rate: 100 }, { rate: 10 }, { rate: 2 }, { wrongLabels: 0.25 }, { wrongLabels: 0.5 }],
  Trees: [
    { rounds: 1, rate: 0.001 },
    { rounds: 2 },
    { rounds: 4 },
    { wrongLabels: 0.25 },
    { wrongLabels: 0.5 },
  ],
}

async function judgeAll(setups: readonly Retraining[]) {
  const outcomes = []
  for (const setup of setups) {
    const { first, second } = await simulateRetraining(setup)
    const base = first.final?.test ?? {}
    const result = second.final?.test ?? {}
    const lossRatio = (result['loss'] ?? Infinity) / (base['loss'] ?? NaN)
    const accuracyDrop = (base['accuracy'] ?? 0) - (result['accuracy'] ?? 0)
    const { phase, comparison } = second.round.status ?? {}
    expect([phase, comparison?.nodes]).toEqual(['Completed', 4])
    const isWorse = lossRatio >= 2 || accuracyDrop >= 0.05
    outcomes.push({
      setup: JSON.stringify(setup),
      lossRatio,
      accuracyDrop,
      isWorse,
      isWithheld: isWithheld(second.round),
    })
  }
  console.table(outcomes)
  return outcomes
}

it('withholds at most one of 50 sound retrainings', { timeout: TIMEOUT_MS }, async () => {
  const outcomes = await judgeAll(
    Array.from({ length: 50 }, (_, at) => ({
      seed: FIRST_SEED + at,
      ...pick(KINDS, at),
      rows: pick(GROWTHS, at),
      noise: pick(NOISES, at),
    })),
  )
  expect(outcomes.filter((each) => each.isWithheld).length).toBeLessThanOrEqual(1)
})

it('withholds every clearly worse one of 20 faulty retrainings', { timeout: TIMEOUT_MS }, async () => {
  const outcomes = await judgeAll(
    Array.from({ length: 20 }, (_, at) => {
      const kind = pick(KINDS, at)
      return {
        seed: FIRST_SEED + 100 + at,
        ...kind,
        rows: [300, at < 10 ? 310 : 600],
        fault: pick(FAULTS[kind.engine], at),
      }
    }),
  )
  const worse = outcomes.filter(({ isWorse }) => isWorse)
  expect(worse.length).toBeGreaterThanOrEqual(10)
  expect(worse.filter((each) => !each.isWithheld)).toEqual([])
})
