import { expect, it } from 'vitest'
import { DominantNodes } from './dominant-nodes.ts'

type Spread = readonly [mean: number, deviation: number]

const toColumn = ([mean, deviation]: Spread) => ({
  count: 100,
  mean,
  squares: 100 * deviation ** 2,
  missing: 0,
})

it.each<{ name: string; nodes: Spread[]; named: string[] }>([
  {
    name: 'a huge cell on the first node',
    nodes: [
      [1e28, 1e29],
      [0, 1],
      [0, 2],
    ],
    named: ['n0'],
  },
  {
    name: 'a huge cell on the second of two nodes',
    nodes: [
      [20, 5],
      [-80, 1000],
    ],
    named: ['n1'],
  },
  {
    name: 'nodes with different means',
    nodes: [
      [0, 100],
      [50, 1],
      [-50, 1],
    ],
    named: [],
  },
  {
    name: 'a column that is constant on the other nodes',
    nodes: [
      [0, 0],
      [0.1, 0.3],
      [0, 0],
    ],
    named: [],
  },
  { name: 'a single node', nodes: [[0, 1e9]], named: [] },
])('names $named for $name', ({ nodes, named }) => {
  const dominant = new DominantNodes()
  for (const [i, spread] of nodes.entries())
    dominant.add(`n${i}`, { samples: 100, columns: [toColumn([0, 1]), toColumn(spread)] })
  expect(dominant.list()).toMatchObject(named.map((node) => ({ node, place: 1 })))
})

it('covers the label', () => {
  const dominant = new DominantNodes()
  dominant.add('a', { samples: 100, columns: [], labels: { columns: [toColumn([0, 1])] } })
  dominant.add('b', { samples: 100, columns: [], labels: { columns: [toColumn([0, 50])] } })
  expect(dominant.list()).toEqual([{ node: 'b', place: undefined, ratio: 50 }])
})
