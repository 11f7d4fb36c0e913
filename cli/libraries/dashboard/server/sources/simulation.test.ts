import { expect, it } from 'vitest'
import { campaign } from '#insights/testing/objects.ts'
import { SimulationSource } from './simulation.ts'

it('does not set the time back when the next campaign starts', () => {
  const source = new SimulationSource({ title: '', rounds: [], models: [], profiles: [] })
  for (const [name, now] of Object.entries({ first: 9000, second: 1000 }))
    source.update({
      campaign: campaign({}, {}, name),
      now: () => now,
      listEvents: () => [],
      listNodes: () => ({}),
    })
  expect(source.describe().virtualNow).toBe(9000)
})
