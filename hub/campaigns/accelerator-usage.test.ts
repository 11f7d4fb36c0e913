import { expect, it } from 'vitest'

import type { AcceleratorUse } from '#federation/wire/reports/accelerator.ts'
import { groupByAccelerator } from './accelerator-usage.ts'

const GPU = { device: 'GPU', reason: 'Faster', message: 'fast' } as const
const CPU = { device: 'CPU', reason: 'NoGpu', message: 'none' } as const

function round(number: number, nodes: readonly string[], device?: AcceleratorUse) {
  const evaluations = nodes.map(
    (participant) => [participant, { participant, samples: 1, metrics: {}, device }] as const,
  )
  return { number, evaluations: new Map(evaluations) }
}

it("uses only each node's latest report", () => {
  expect(groupByAccelerator([round(2, ['b'], GPU), round(1, ['c', 'b', 'a'], CPU)])?.groups).toEqual([
    { ...CPU, count: 2, nodes: ['a', 'c'] },
    { ...GPU, count: 1, nodes: ['b'] },
  ])
})

it('counts all nodes but lists the names of only 50', () => {
  const nodes = Array.from({ length: 1000 }, (_, index) => `node-${index}`)
  expect(groupByAccelerator([round(1, nodes, GPU)])?.groups).toEqual([
    { ...GPU, count: 1000, nodes: nodes.toSorted().slice(0, 50) },
  ])
})

it('returns undefined for a CPU-only campaign', () => {
  expect(groupByAccelerator([round(1, ['a'])])).toBeUndefined()
})
