import { describe, expect, it } from 'vitest'
import { addOutliers, type RoundValues } from './outliers.ts'

interface Case {
  readonly norms?: readonly number[]
  readonly steps?: readonly number[]
  readonly losses?: readonly number[]
  readonly evaluated?: readonly number[]
  readonly diverged?: readonly string[]
  readonly isClassification?: boolean
}

/** Node `n<i>` has the i-th value of each list. */
function toValues(
  { norms = [], steps = [], losses = [], evaluated = [], ...rest }: Case,
  round = 1,
): RoundValues {
  const updates = Array.from({ length: Math.max(norms.length, losses.length) }, (_, i) => {
    return { participant: `n${i}`, norm: norms[i], steps: steps[i] ?? 10, loss: losses[i] ?? 1 }
  })
  const evaluationLosses = evaluated.map((loss, i) => [`n${i}`, loss] as const)
  return { round, updates, evaluationLosses, diverged: [], isClassification: false, ...rest }
}

const listNamed = (...rounds: Case[]): string[] => {
  let outliers = addOutliers(toValues({}))
  for (const [index, round] of rounds.entries()) outliers = addOutliers(toValues(round, index + 1), outliers)
  return outliers.nodes.map(({ node }) => node)
}

describe('addOutliers', () => {
  it.each<{ name: string; given: Case; named: string[] }>([
    { name: 'a large update of 2', given: { norms: [1, 11] }, named: ['n1'] },
    { name: 'a high training loss of 3', given: { losses: [201, 1, 2] }, named: ['n0'] },
    { name: 'a high evaluation loss', given: { evaluated: [1, 1, 101] }, named: ['n2'] },
    { name: 'a high cross-entropy', given: { losses: [1, 11], isClassification: true }, named: ['n1'] },
    {
      name: 'two bad nodes of 8, the worst first',
      given: { norms: [1, 2, 1, 50, 2, 1, 90, 1] },
      named: ['n6', 'n3'],
    },
    { name: 'a high loss among negative ones', given: { losses: [-2, -1, -1, -2, -1, 300] }, named: ['n5'] },
    { name: 'the only node that diverged', given: { losses: [1], diverged: ['x'] }, named: ['x'] },
    { name: 'no node if most diverged', given: { losses: [1], diverged: ['x', 'y'] }, named: [] },
    { name: 'no node that is alone', given: { norms: [1e9], losses: [1e9], evaluated: [1e9] }, named: [] },
    { name: 'no node within the factors', given: { norms: [1, 10], losses: [1, 100] }, named: [] },
    { name: 'no node for having more data', given: { norms: [1, 1, 40], steps: [10, 10, 1000] }, named: [] },
    { name: 'no node for having less data', given: { norms: [1, 1, 1], steps: [1000, 1000, 1] }, named: [] },
    {
      name: 'no node for being much better',
      given: { norms: [1, 1, 1e-6], losses: [1, 1, 1e-6] },
      named: [],
    },
    {
      name: 'no node beside nodes with one class',
      given: { losses: [1e-5, 1e-5, 2], isClassification: true },
      named: [],
    },
    {
      name: 'only the cause of ruined evaluations',
      given: { norms: [1, 1, 1e5], evaluated: [1e9, 1e5, 1e4] },
      named: ['n2'],
    },
  ])('names $name', ({ given, named }) => {
    expect(listNamed(given)).toEqual(named)
  })

  it('ignores a node that is merely the last to converge', () => {
    expect(listNamed({ losses: [1, 1, 1] }, { losses: [1e-4, 1e-4, 0.5] })).toEqual([])
  })

  it('keeps the first finding of each node after the others have become as bad', () => {
    const first = addOutliers(toValues({ norms: [0.5, 1234], losses: [0.25, 4.567e9] }))
    const message =
      'its update norm is 1230, against 0.5 on the other nodes; its training loss is 4.57e+9, against 0.25 on the other nodes'
    const second = addOutliers(toValues({ norms: [1e3, 1e9], losses: [1e9, 1e9] }, 2), first)
    expect(second.nodes).toEqual([{ node: 'n1', round: 1, message }])
  })

  it.each([200, 10_000])('names only the faulty node among %i that differ widely', (length) => {
    // Evenly spaced quantiles of a log-logistic distribution: a factor of 3 between the quartiles, and a long tail.
    const norms = Array.from({ length }, (_, i) => Math.sqrt((i + 0.5) / (length - i - 0.5)))
    expect(listNamed({ norms })).toEqual([])
    expect(listNamed({ norms: [1000, ...norms] })).toEqual(['n0'])
  })

  it('stays as strict in a large fleet of similar nodes', () => {
    expect(listNamed({ norms: [11, ...new Array<number>(1000).fill(1)] })).toEqual(['n0'])
  })

  it('gives the last place of a full list to a later round', () => {
    const nodes = Array.from({ length: 50 }, (_, i) => ({ node: `old${i}`, round: 1, message: '' }))
    const add = (norms: number[]) => addOutliers(toValues({ norms }, 2), { nodes, peaks: {} }).nodes
    expect(add([1, 1])).toEqual(nodes)
    expect(add([1, 1e9])).toMatchObject([...nodes.slice(0, 49), { node: 'n1', round: 2 }])
  })

  it('names at most 50 of 10,000 nodes', () => {
    const norms = Array.from({ length: 10_000 }, (_, i) => (i % 10 === 0 ? 1000 : 1))
    expect(listNamed({ norms })).toHaveLength(50)
  })
})
