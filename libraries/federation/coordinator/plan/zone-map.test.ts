import { describe, expect, it } from 'vitest'
import { validateCampaignPlan } from './plan.ts'
import { campaignPlan, tierNode } from '../testing/plans.ts'
import { withNewestEpochs, getZoneMap } from './zone-map.ts'

const round = campaignPlan().round!
const training = campaignPlan().training!

describe('zones in a plan', () => {
  const east = tierNode('east', ['a', 'b'])
  const west = tierNode('west', ['c'])

  it('accepts two disjoint zones', () => {
    expect(validateCampaignPlan(campaignPlan({ tiers: [east, west] })).tiers).toEqual([east, west])
  })

  it.each([
    { tiers: [east, { ...west, name: 'east' }], says: 'tiers.1.name: duplicate zone east' },
    { tiers: [east, { ...west, parent: 'east' }], says: 'tiers.1.parent: must be empty' },
    { tiers: [east, { ...west, nodes: ['b'] }], says: 'tiers.1.nodes: b is also in east' },
    { tiers: [{ ...east, nodes: ['a', 'a'] }], says: 'tiers.0.nodes: a is also in east' },
    {
      tiers: [east, { ...west, pod: east.pod }],
      says: 'tiers.1.pod: pod-of-east-1 is the edge controller of two zones',
    },
    { tiers: [{ ...east, minimumUpdates: 3 }], says: 'minimumUpdates: is 3; 2 nodes belong to east' },
    {
      tiers: [{ ...east, deadlineSeconds: 61 }],
      says: "deadlineSeconds: is 61; must not exceed the round's deadline of 60",
    },
    { tiers: [{ ...east, epoch: 0 }], says: 'tiers.0.epoch' },
    { tiers: [{ ...east, name: '..' }], says: 'tiers.0.name' },
    { tiers: [{ ...east, name: 'a/b' }], says: 'tiers.0.name' },
  ])('rejects invalid zones (error: $says)', ({ tiers, says }) => {
    expect(() => validateCampaignPlan(campaignPlan({ tiers }))).toThrow(says)
  })

  it('rejects zones if the strategy needs individual updates, and names that strategy', () => {
    const plan = campaignPlan({
      tiers: [east],
      round: { ...round, minimumUpdates: 2 },
      training: { ...training, strategy: '{"type":"Median"}' },
    })
    expect(() => validateCampaignPlan(plan)).toThrow(
      'tiers: Median needs individual updates and does not support edge controllers',
    )
  })

  it('keeps the newer controller when a stale plan arrives', () => {
    const newer = { ...east, epoch: 2, pod: 'pod-of-east-2', node: 'b' }
    expect(withNewestEpochs([newer], [east, west])).toEqual([newer, west])
    expect(withNewestEpochs([east], [newer])).toEqual([newer])
  })

  it('caches the zone map of each plan, and finds a zone by name or by node', () => {
    const plan = { tiers: [east, west] }
    const zones = getZoneMap(plan)
    expect(getZoneMap(plan)).toBe(zones)
    expect([zones.zone('west'), zones.zone('north')]).toEqual([west, undefined])
    expect(['a', 'b', 'c', 'd'].map((node) => zones.getZoneByNode(node)?.name)).toEqual([
      'east',
      'east',
      'west',
      undefined,
    ])
    expect(['east', 'north'].map((name) => [...zones.members(name)])).toEqual([['a', 'b'], []])
  })
})
