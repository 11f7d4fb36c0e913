import { describe, expect, it } from 'vitest'
import { compose, epsilonOf, gaussianCurve } from './accountant.ts'
import { calibrateNodes, calibrateRows, type Calibration, type Target } from './calibration.ts'
import { campaignCurve, type Mechanism } from './mechanism.ts'

const TARGETS: Target[] = [
  { epsilon: 8, delta: 1e-6, maxRounds: 20 },
  { epsilon: 4, delta: 1e-5, maxRounds: 10 },
  { epsilon: 100, delta: 1e-3, maxRounds: 1 },
  { epsilon: 0.02, delta: 1e-6, maxRounds: 10_000 },
  { epsilon: 1, delta: 1e-300, maxRounds: 100 },
]

function getMechanism<M extends Mechanism>(calibration: Calibration<M>): M {
  if (!calibration.reachable) throw new Error(`needs epsilon ${calibration.minEpsilon}`)
  return calibration.mechanism
}

const fits = (mechanism: Mechanism, { epsilon, delta, maxRounds }: Target): boolean =>
  epsilonOf(campaignCurve(mechanism, maxRounds), delta) <= epsilon

describe('calibration', () => {
  it.each(TARGETS)('finds the least 64th for Nodes at %j', (target) => {
    const mechanism = getMechanism(calibrateNodes(target))
    const less = { ...mechanism, noiseMultiplier: mechanism.noiseMultiplier - 1 / 64 }
    expect([fits(mechanism, target), fits(less, target), (mechanism.noiseMultiplier * 64) % 1]).toEqual([
      true,
      false,
      0,
    ])
  })

  it.each(TARGETS)('covers a row in both training and evaluation if rows are exchanged at %j', (target) => {
    const shape = { samplingRate: 0.016, stepsPerRound: 63, exchangesRows: true as const }
    const mechanism = getMechanism(calibrateRows(target, shape))
    const { maxRounds: steps, delta, epsilon } = target
    const both = compose([
      gaussianCurve({ noiseMultiplier: mechanism.noiseMultiplier, samplingRate: 0.016, steps: 63 * steps }),
      gaussianCurve({ noiseMultiplier: mechanism.evaluationNoiseMultiplier, samplingRate: 1, steps }),
    ])
    expect(campaignCurve(mechanism, steps)).toEqual(both)
    expect(epsilonOf(both, delta)).toBeLessThanOrEqual(epsilon)
    expect(epsilonOf(both, delta)).toBeGreaterThan(0.95 * epsilon)
  })

  it.each(
    TARGETS.flatMap((target) => [
      { ...target, samplingRate: 0.016, stepsPerRound: 63 },
      { ...target, samplingRate: 1e-9, stepsPerRound: 1e12 },
    ]),
  )('finds the least 64ths for Rows at %j', ({ samplingRate, stepsPerRound, ...target }) => {
    const mechanism = getMechanism(calibrateRows(target, { samplingRate, stepsPerRound }))
    const lower = (name: 'noiseMultiplier' | 'evaluationNoiseMultiplier') =>
      fits({ ...mechanism, [name]: mechanism[name] - 1 / 64 }, target)
    expect([fits(mechanism, target), lower('noiseMultiplier'), lower('evaluationNoiseMultiplier')]).toEqual([
      true,
      false,
      false,
    ])
  })

  // Pods and plans carry these numbers, so a change would restart or reject running campaigns.
  it('keeps its results between releases', () => {
    const target = { epsilon: 8, delta: 1e-6, maxRounds: 20 }
    const rows = getMechanism(calibrateRows(target, { samplingRate: 0.016, stepsPerRound: 63 }))
    const { noiseMultiplier } = getMechanism(calibrateNodes(target))
    expect([noiseMultiplier, rows.noiseMultiplier, rows.evaluationNoiseMultiplier]).toMatchInlineSnapshot(`
      [
        3.109375,
        0.78125,
        3.109375,
      ]
    `)
  })

  it.each([
    calibrateNodes,
    (target: Target) => calibrateRows(target, { samplingRate: 0.5, stepsPerRound: 2000 }),
  ])('names a reachable epsilon if the given one is too small (%#)', (calibrate) => {
    const target = { epsilon: 1e-9, delta: 1e-6, maxRounds: 10_000 }
    const result = calibrate(target)
    const epsilon = result.reachable ? NaN : result.minEpsilon
    const isReachable = (share: number) => calibrate({ ...target, epsilon: share * epsilon }).reachable
    expect([result.reachable, isReachable(1), isReachable(0.9)]).toEqual([false, true, false])
  })
})
