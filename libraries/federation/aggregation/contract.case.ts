// Contract tests that every strategy must pass. Results are bit-identical for any arrival order and slice length. No
// update is counted twice. Memory is bounded. Server state carries over between rounds.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { StrategyConfigurationInput } from './configuration.ts'
import { readStrategyConfiguration } from './configuration.ts'
import { createStrategy } from './create-strategy.ts'
import { testEngine } from './engine.case.ts'
import type { Strategy } from './strategy.ts'
import { mergeInMemory, type MergeResult, type TestUpdate } from './testing/merging.ts'
import { equalUpdates, expectSame, variedUpdates } from './testing/updates.ts'

export interface ContractCase {
  readonly configuration: StrategyConfigurationInput
  readonly minUpdates: number
  /** The expected parameter value after rounds 1 and 2. Parameters start at 0, and every update value is 1. */
  readonly rounds: readonly [number, number]
  /** Server state after these two rounds. */
  readonly state?: readonly number[]
}

const adamRate = (round: number): number =>
  (0.1 * Math.sqrt(1 - 0.99 ** (round + 1))) / (1 - 0.9 ** (round + 1))
const adam1 = (adamRate(1) * 0.1) / (Math.sqrt(0.01) + 1e-3)
const adam2 = adam1 + (adamRate(2) * 0.19) / (Math.sqrt(0.0199) + 1e-3)
const yogi1 = (0.01 * 0.1) / (Math.sqrt(0.01) + 1e-3)
const yogi2 = yogi1 + (0.01 * 0.19) / (Math.sqrt(0.02) + 1e-3)
const adagrad1 = 0.1 / (1 + 1e-3)
const adagrad2 = adagrad1 + 0.1 / (Math.SQRT2 + 1e-3)
/** Learning rate 0.1, initial loss 1, update (1, 1, 1): L·Δ/(q·L²·‖Δ‖² + L) = 10/(0.5·100·3 + 10). */
const fair = 10 / (0.5 * 300 + 10)
/** The norm of (1, 1, 1) is √3. */
const clipped = 1 / Math.sqrt(3)

export const contractCases: readonly ContractCase[] = [
  { configuration: { type: 'FedAvg' }, minUpdates: 1, rounds: [1, 2] },
  { configuration: { type: 'FedProx', mu: 0.1 }, minUpdates: 1, rounds: [1, 2] },
  { configuration: { type: 'FedAvgM' }, minUpdates: 1, rounds: [1, 2.9], state: [1.9] },
  { configuration: { type: 'FedAdagrad' }, minUpdates: 1, rounds: [adagrad1, adagrad2], state: [2] },
  { configuration: { type: 'FedAdam' }, minUpdates: 1, rounds: [adam1, adam2], state: [0.19, 0.0199] },
  { configuration: { type: 'FedYogi' }, minUpdates: 1, rounds: [yogi1, yogi2], state: [0.19, 0.02] },
  // 3 of 6 participants send a change of 1 in their control variate.
  {
    configuration: { type: 'Scaffold', serverLearningRate: 0.5 },
    minUpdates: 1,
    rounds: [0.5, 1],
    state: [1],
  },
  { configuration: { type: 'FedNova' }, minUpdates: 1, rounds: [1, 2] },
  { configuration: { type: 'QFedAvg', q: 0.5 }, minUpdates: 1, rounds: [fair, 2 * fair] },
  { configuration: { type: 'QFedAvg', q: 0 }, minUpdates: 1, rounds: [1, 2] },
  // 3 of 6 participants: h = −α/2, then −α; x = 1 + 1/2, then 1.5 + 1 + 1.
  { configuration: { type: 'FedDyn', alpha: 0.1 }, minUpdates: 1, rounds: [1.5, 3.5], state: [-0.1] },
  { configuration: { type: 'FedBuff', bufferSize: 10 }, minUpdates: 1, rounds: [1, 2] },
  { configuration: { type: 'Median' }, minUpdates: 1, rounds: [1, 2] },
  { configuration: { type: 'TrimmedMean', trimmed: 2 }, minUpdates: 5, rounds: [1, 2] },
  { configuration: { type: 'Krum', byzantine: 1 }, minUpdates: 5, rounds: [1, 2] },
  { configuration: { type: 'MultiKrum', byzantine: 1, selected: 3 }, minUpdates: 5, rounds: [1, 2] },
  { configuration: { type: 'MultiKrum', byzantine: 1, selected: 6 }, minUpdates: 7, rounds: [1, 2] },
  { configuration: { type: 'Bulyan', byzantine: 1 }, minUpdates: 7, rounds: [1, 2] },
  { configuration: { type: 'GeometricMedian' }, minUpdates: 1, rounds: [1, 2] },
  { configuration: { type: 'NormClipping', byzantine: 2 }, minUpdates: 5, rounds: [1, 2] },
  {
    configuration: { type: 'NormClipping', byzantine: 1, maximumNorm: 1 },
    minUpdates: 3,
    rounds: [clipped, 2 * clipped],
  },
]

export function testStrategy(contract: ContractCase): void {
  const strategy = createStrategy(readStrategyConfiguration(contract.configuration))
  describe(JSON.stringify(contract.configuration), () => {
    testSet(strategy, contract)
    testValues(strategy, contract)
    testEngine(strategy, contract.minUpdates)
  })
}

function testSet(strategy: Strategy, { minUpdates }: ContractCase): void {
  it('gives bit-identical results for any arrival order', async () => {
    const updates = variedUpdates(strategy, minUpdates + 4, 50)
    const want = await mergeInMemory({ strategy, updates, parameterCount: 50, trainableCount: 50 })
    await fc.assert(
      fc.property(fc.shuffledSubarray(updates, { minLength: updates.length }), async (order) => {
        const got = await mergeInMemory({ strategy, updates: order, parameterCount: 50, trainableCount: 50 })
        expectSame(got, want)
      }),
      { numRuns: 10 },
    )
  })

  it('rejects two updates from the same participant', async () => {
    const updates = equalUpdates(strategy, minUpdates + 1, [1])
    const twice = [...updates, updates[0]!]
    await expect(mergeInMemory({ strategy, updates: twice, parameterCount: 1 })).rejects.toThrow(
      'participant node-0 has two updates; each counts once',
    )
  })

  it('rejects too few updates and reports the minimum', async () => {
    const updates = equalUpdates(strategy, minUpdates - 1, [1])
    await expect(mergeInMemory({ strategy, updates, parameterCount: 1 })).rejects.toThrow(
      new RegExp(
        `^${strategy.type} .*needs at least ${minUpdates} updates?\\b.*; there are ${minUpdates - 1}$`,
      ),
    )
    expect(strategy.precondition(minUpdates)).toBeUndefined()
  })

  it('gives a different result for per-zone means than for individual updates, unless the strategy supports zones', async () => {
    if (strategy.allowsTiers || strategy.precondition(2) !== undefined) return
    const updates = variedUpdates(strategy, minUpdates + 4, 20)
    const means = [updates.slice(0, 2), updates.slice(2)].map((group, k): TestUpdate => {
      const samples = group.reduce((sum, update) => sum + update.samples!, 0)
      const values = Float32Array.from(group[0]!.values, (_, i) =>
        group.reduce((sum, update) => sum + (update.samples! * update.values[i]!) / samples, 0),
      )
      return { participant: `tier-${k}`, samples, values }
    })
    const shape = { strategy, parameterCount: 20, trainableCount: 20 }
    const flat = await mergeInMemory({ ...shape, updates })
    const tiered = await mergeInMemory({ ...shape, updates: means })
    expect([...tiered.parameters]).not.toEqual([...flat.parameters])
  })
}

function expectClose(got: Float32Array, want: readonly number[], tolerance = 1e-6): void {
  expect(got).toHaveLength(want.length)
  for (const [i, value] of want.entries()) {
    expect(Math.abs(got[i]! - value)).toBeLessThanOrEqual(tolerance * Math.max(1, Math.abs(value)))
  }
}

function testValues(strategy: Strategy, { minUpdates, rounds, state }: ContractCase): void {
  it('matches its formula over two rounds that share server state', async () => {
    const count = Math.max(3, minUpdates)
    const updates = equalUpdates(strategy, count, [1, 1, 1])
    const context = { round: 1, participants: 2 * count, learningRate: 0.1 }
    const shape = { strategy, updates, parameterCount: 3, trainableCount: 3 }
    const first = await mergeInMemory({ ...shape, context })
    expectClose(first.parameters, [rounds[0], rounds[0], rounds[0]])
    const second = await mergeInMemory({
      ...shape,
      context: { ...context, round: 2 },
      base: first.parameters,
      state: first.state,
    })
    expectClose(second.parameters, [rounds[1], rounds[1], rounds[1]])
    expect(second.state).toHaveLength(state?.length ?? 0)
    for (const [k, value] of (state ?? []).entries()) expectClose(second.state[k]!, [value, value, value])
  })

  it('gives the same result when one more identical update is added', async () => {
    const values = [0.1, -3e-8, 12345.678, 7e9].map(Math.fround)
    const mergeResult = async (count: number): Promise<MergeResult> =>
      mergeInMemory({
        strategy,
        updates: equalUpdates(strategy, count, values),
        parameterCount: 4,
        trainableCount: 4,
      })
    const fewer = await mergeResult(Math.max(minUpdates, 2))
    expectSame(await mergeResult(Math.max(minUpdates, 2) + 1), fewer)
  })

  it('leaves the parameters unchanged when all updates are zero', async () => {
    const base = Float32Array.of(1, -2.5, 3e30, 1e-42)
    const updates = equalUpdates(strategy, minUpdates, [0, 0, 0, 0])
    const trainableCount = strategy.sections.length > 0 ? 4 : 3
    const mergeResult = await mergeInMemory({ strategy, updates, base, trainableCount })
    expect([...mergeResult.parameters]).toEqual([...base])
    for (const vector of mergeResult.state) expect(vector.every((value) => value === 0)).toBe(true)
  })

  it('keeps the parameters finite over several rounds of finite updates', async () => {
    const value = fc.oneof(
      fc.float({ min: -1e9, max: 1e9, noNaN: true }),
      fc.constantFrom(0, 1e-45, -1e-45, 1e9, -1e9).map(Math.fround),
    )
    const length = 3 * (1 + strategy.sections.length)
    const row = fc.array(value, { minLength: length, maxLength: length })
    await fc.assert(
      fc.property(fc.array(row, { minLength: minUpdates, maxLength: minUpdates + 3 }), async (rows) => {
        let last: MergeResult | undefined
        for (const round of [1, 2, 3]) {
          const updates = rows.map((values, k) => ({ participant: `n${k}`, samples: k + 1, values }))
          const context = { round, participants: updates.length, learningRate: 0.1 }
          const carried = last ? { base: last.parameters, state: last.state } : {}
          last = await mergeInMemory({ strategy, updates, parameterCount: 3, context, ...carried })
        }
        expect(last?.parameters.every(Number.isFinite)).toBe(true)
      }),
      { numRuns: 30 },
    )
  })
}
