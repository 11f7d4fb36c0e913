import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { compose, eitherCurve, epsilonOf, gaussianCurve, ORDERS } from './accountant.ts'
import { campaignCurve, splitNodesNoise, type Mechanism } from './mechanism.ts'
import { resolveProtection, toMechanism } from './settings-from-spec.ts'
import type { RowsGuarantee } from './settings.ts'

interface Case {
  readonly parts: [noiseMultiplier: number, samplingRate: number, steps: number][]
  readonly delta: number
  readonly epsilon: number
  readonly pld?: number
}

const { orders, cases } = JSON.parse(
  readFileSync(new URL('testdata/dp-accounting.json', import.meta.url), 'utf8'),
) as { orders: number[]; cases: Case[] }

const curve = (noiseMultiplier: number, samplingRate: number, steps: number) =>
  gaussianCurve({ noiseMultiplier, samplingRate, steps })

const account = ({ parts, delta }: Case): number =>
  epsilonOf(compose(parts.map((part) => curve(...part))), delta)

describe('the accountant', () => {
  it('agrees with dp-accounting on 241 settings within 1e-6', () => {
    expect([ORDERS, cases.length]).toEqual([orders, 241])
    expect(cases.filter((each) => !(Math.abs(account(each) / each.epsilon - 1) < 1e-6))).toEqual([])
  })

  it('never claims less than the privacy loss distribution allows', () => {
    const margins = cases.flatMap((each) => (each.pld === undefined ? [] : [account(each) - each.pld]))
    expect(margins).toHaveLength(25)
    expect(Math.min(...margins)).toBeGreaterThan(0)
  })

  it.each(
    [
      { samplingRate: 1, epochs: 1, maxRounds: 40, steps: 40 },
      { samplingRate: 0.5, epochs: 1, maxRounds: 20, steps: 40 },
      { samplingRate: 0.15, epochs: 1, maxRounds: 20, steps: 140 },
      { samplingRate: 0.3, epochs: 2, maxRounds: 10, steps: 70 },
      { samplingRate: 0.0001, epochs: 1, maxRounds: 2, steps: 20_000 },
    ].flatMap((shape) => [1, 8].map((epsilon) => ({ ...shape, epsilon }))),
  )(
    'claims no less than dp-accounting for a campaign with %j',
    ({ samplingRate, epochs, steps, ...claim }) => {
      const guarantee = resolveProtection({
        dataset: 'visits',
        aggregation: {},
        training: { batchSize: 32, epochs, seed: 0 },
        evaluation: { holdoutFraction: 0.2, split: 'Random' },
        privacy: {
          guarantee: { type: 'Rows', ...claim, delta: 1e-5, rows: { maximumNorm: 1, samplingRate } },
        },
      })?.guarantee as RowsGuarantee
      const claimed = epsilonOf(campaignCurve(toMechanism(guarantee), claim.maxRounds), 1e-5)
      expect(claimed).toBeLessThanOrEqual(claim.epsilon)
      for (const part of [
        [guarantee.noiseMultiplier, samplingRate, steps],
        [guarantee.metricNoiseMultiplier, 1, claim.maxRounds],
      ]) {
        const known = cases.find(({ parts, delta }) => delta === 1e-5 && parts.join() === part.join())
        expect(claimed * (1 + 1e-9)).toBeGreaterThanOrEqual(known?.epsilon ?? Infinity)
      }
    },
  )

  it('charges for steps whose single cost is below the precision of 1 + cost', () => {
    const [atOrder2 = 0] = curve(100, 1e-7, 1e18)
    expect(atOrder2).toBeCloseTo(1e18 * 1e-14 * Math.expm1(1e-4), 9)
  })

  it.each([
    [1 / 64, 1e-9],
    [1 / 64, 1 - 1e-12],
    [65_536, 1e-9],
    [65_536, 0.5],
  ])('stays between 0 and the cost without sampling at multiplier %d and rate %d', (multiplier, rate) => {
    const whole = curve(multiplier, 1, 1)
    const shares = curve(multiplier, rate, 1).map((value, index) => value / (whole[index] ?? NaN))
    expect(shares.filter((share) => !(share > 0 && share <= 1 + 1e-9))).toEqual([])
  })

  it('charges nothing for no release', () => {
    expect([epsilonOf(compose([]), 1e-6), epsilonOf(curve(1, 0.5, 0), 1e-6)]).toEqual([0, 0])
  })

  it.each([[[]], [ORDERS.map(() => NaN)], [ORDERS.map(() => -1)]])(
    'finds no bound in a damaged curve',
    (damaged) => {
      const sound = curve(4, 1, 1)
      const curves = [damaged, compose([sound, damaged]), eitherCurve(sound, damaged)]
      expect(curves.map((each) => epsilonOf(each, 1e-6))).toEqual([Infinity, Infinity, Infinity])
    },
  )

  it.each([
    [() => curve(0, 1, 1), 'noiseMultiplier is 0'],
    [() => curve(NaN, 1, 1), 'noiseMultiplier is NaN'],
    [() => curve(1, 1.5, 1), 'samplingRate is 1.5'],
    [() => curve(1, 1, -1), 'steps is -1'],
    [() => epsilonOf(curve(1, 1, 1), 0), 'delta is 0'],
  ])('rejects invalid input (%#)', (act, message) => {
    expect(act).toThrow(message)
  })
})

describe("a campaign's curve", () => {
  const nodes: Mechanism = { type: 'Nodes', noiseMultiplier: 4 }
  const rows: Mechanism = {
    type: 'Rows',
    noiseMultiplier: 1,
    samplingRate: 0.016,
    stepsPerRound: 125,
    evaluationNoiseMultiplier: 4,
  }

  it('claims no sampling for Nodes', () => {
    expect(epsilonOf(campaignCurve(nodes, 20), 1e-6)).toBeCloseTo(5.953375, 6)
  })

  it('is four times as high for a row of a node as for the node', () => {
    expect(campaignCurve(nodes, 20, 'Rows')).toEqual(campaignCurve(nodes, 80))
  })

  it('covers both a trained and a held-out row', () => {
    const both = campaignCurve(rows, 5)
    expect([both[0], both.at(-1)]).toEqual([curve(4, 1, 5)[0], curve(1, 0.016, 625).at(-1)])
  })

  it('does not let Rows protect a node', () => {
    expect(() => campaignCurve(rows, 1, 'Nodes')).toThrow('does not bound')
  })

  it("equals the sum of a round's three releases", () => {
    const { update, count, metric } = splitNodesNoise(4)
    expect(update ** -2 + count ** -2 + metric ** -2).toBeCloseTo(4 ** -2, 15)
  })
})
