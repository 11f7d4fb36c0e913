// Checks that merging through a random tree of zones equals a flat merge. The cases include running state and nodes
// outside any zone. Integer inputs must match exactly, and other inputs within a relative error of 1e-6.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { readStrategyConfiguration } from './configuration.ts'
import { contractCases } from './contract.case.ts'
import { sameBits } from '#kernels/testing/values.ts'
import { inMemory } from './reader.ts'
import { createStrategy } from './create-strategy.ts'
import type { Strategy } from './strategy.ts'
import { sumUpdates, type SumOptions } from './partial-sum.ts'
import { createCollector, mergeInMemory, type MergeResult, type TestUpdate } from './testing/merging.ts'

/** A leaf is an update's index; an inner node is a zone. */
type Tree = number | readonly Tree[]
type Member = TestUpdate & { readonly samples: number }

const LENGTH = 9
const TRAINABLE = 6

function toAccepted({ values, ...update }: Member): SumOptions['updates'][number] {
  return { ...update, open: inMemory(Float32Array.from(values)) }
}

async function sumTree(tree: Tree, members: readonly Member[], name = 'tier'): Promise<Member> {
  if (typeof tree === 'number') return members[tree]!
  const below = await Promise.all(tree.map(async (part, k) => sumTree(part, members, `${name}-${k}`)))
  const { write, values } = createCollector()
  const samples = await sumUpdates({ updates: below.map(toAccepted), length: LENGTH, write, memoryBytes: 1 })
  return { participant: name, samples, summed: true, values: values() }
}

/** Runs two rounds so that server state is covered too. */
async function mergeTwoRounds(strategy: Strategy, updates: readonly TestUpdate[]): Promise<MergeResult> {
  const shape = { strategy, updates, parameterCount: LENGTH, trainableCount: TRAINABLE }
  const first = await mergeInMemory(shape)
  const context = { round: 2, participants: updates.length, learningRate: 0.1 }
  return mergeInMemory({ ...shape, base: first.parameters, state: first.state, context })
}

/** Generates random trees of two to four levels, including the root. */
const trees = (count: number): fc.Arbitrary<readonly Tree[]> => {
  const cut = (list: readonly Tree[], seed: readonly number[]): Tree[] => {
    const parts: Tree[][] = [[]]
    for (const [k, part] of list.entries()) {
      if (seed[k % seed.length]! % 3 === 0 && parts.at(-1)!.length > 0) parts.push([])
      parts.at(-1)!.push(part)
    }
    // A group of one becomes either a single-member zone or a bare member.
    return parts.map((part, k) => (part.length === 1 && seed[k % seed.length]! % 2 === 0 ? part[0]! : part))
  }
  return fc
    .array(fc.array(fc.nat(11), { minLength: 3, maxLength: 7 }), { minLength: 1, maxLength: 3 })
    .map((seeds) => seeds.reduce<readonly Tree[]>(cut, [...Array(count).keys()]))
}

const tiered = contractCases
  .map(({ configuration }) => createStrategy(readStrategyConfiguration(configuration)))
  .filter(({ allowsTiers }) => allowsTiers)

function members(values: (member: number, place: number) => number): Member[] {
  return Array.from({ length: 12 }, (_, k) => ({
    participant: `node-${String(k).padStart(2, '0')}`,
    samples: 1 + ((k * 7) % 5),
    values: Float32Array.from({ length: LENGTH }, (_v, i) => values(k, i)),
  }))
}

it('supports zones if and only if the strategy needs nothing but the sample-weighted mean', () => {
  const types = tiered.map(({ type }) => type)
  expect(types).toEqual(['FedAvg', 'FedProx', 'FedAvgM', 'FedAdagrad', 'FedAdam', 'FedYogi'])
})

describe.each(tiered)('merging through zones with $type', (strategy) => {
  it('matches a flat merge exactly for integer values', async () => {
    const updates = members((k, i) => Math.trunc(3000 * Math.sin(k * 13 + i)))
    const flat = await mergeTwoRounds(strategy, updates)
    await fc.assert(
      fc.property(trees(updates.length), async (tree) => {
        const sums = await Promise.all(tree.map(async (part, k) => sumTree(part, updates, `tier-${k}`)))
        const got = await mergeTwoRounds(strategy, sums)
        expect(sameBits(got.parameters, flat.parameters)).toBe(true)
        for (const [k, vector] of flat.state.entries()) expect(sameBits(got.state[k]!, vector)).toBe(true)
      }),
      { numRuns: 40 },
    )
  })

  it('matches a flat merge within a relative error of 1e-6', async () => {
    // Use one sign per coordinate, because cancellation would destroy relative precision.
    const sign = (i: number): number => (i % 2 === 0 ? 1 : -1)
    const updates = members((k, i) => sign(i) * 10 ** ((i % 5) - 2) * (1 + 0.9 * Math.sin(k * 5 + i * i)))
    const flat = await mergeTwoRounds(strategy, updates)
    await fc.assert(
      fc.property(trees(updates.length), async (tree) => {
        const sums = await Promise.all(tree.map(async (part, k) => sumTree(part, updates, `tier-${k}`)))
        const got = await mergeTwoRounds(strategy, sums)
        for (const [vector, want] of [
          [got.parameters, flat.parameters],
          ...flat.state.map((one, k) => [got.state[k]!, one] as const),
        ] as const) {
          for (const [i, value] of want.entries()) {
            expect(Math.abs(vector[i]! - value)).toBeLessThanOrEqual(1e-6 * Math.abs(value))
          }
        }
      }),
      { numRuns: 40 },
    )
  })
})

describe('sumUpdates', () => {
  const updates = members((k, i) => k + i)

  it('writes Σ samples · update and returns Σ samples', async () => {
    const { write, values } = createCollector()
    const samples = await sumUpdates({ updates: updates.map(toAccepted), length: LENGTH, write })
    expect(samples).toBe(updates.reduce((sum, update) => sum + update.samples, 0))
    const want = updates.reduce((sum, update) => sum + update.samples * update.values[2]!, 0)
    expect(values()[2]).toBe(want)
    expect(values()).toHaveLength(LENGTH)
  })

  it('accumulates in float64 so that small values are not lost', async () => {
    const big = [2 ** 24, 1, 1, 1, 1, -(2 ** 24)]
    const each = big.map((value, k) => ({ participant: `n${k}`, samples: 1, values: [value] }))
    const { write, values } = createCollector()
    await sumUpdates({ updates: each.map(toAccepted), length: 1, write })
    expect([...values()]).toEqual([4])
  })

  it('rejects a sum that overflows float32 and reports the index', async () => {
    const each = [0, 1].map((k) => ({ participant: `n${k}`, samples: 1e9, values: [1, 1e30] }))
    const sum = sumUpdates({ updates: each.map(toAccepted), length: 2, write: async () => Promise.resolve() })
    await expect(sum).rejects.toThrow('value 1 of the sum became Infinity; an update was too large')
  })

  it('rejects a duplicate participant', async () => {
    const twice = [updates[0]!, updates[0]!].map(toAccepted)
    const sum = sumUpdates({ updates: twice, length: LENGTH, write: async () => Promise.resolve() })
    await expect(sum).rejects.toThrow('participant node-00 has two updates; each counts once')
  })

  it('produces a sum that is rejected by strategies that need individual updates', async () => {
    const strategy = createStrategy(readStrategyConfiguration({ type: 'Median' }))
    const sums = [{ ...updates[0]!, summed: true }]
    await expect(mergeInMemory({ strategy, updates: sums })).rejects.toThrow(
      'the update of node-00 is a partial sum; Median requires individual updates',
    )
  })
})
