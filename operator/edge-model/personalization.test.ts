import { describe, expect, it } from 'vitest'
import { ModelState } from '#federation/wire/generated/tributary.ts'
import { aNode } from '#operator/testing/builders.ts'
import { buildPersonalizationStatus } from './personalization.ts'

const SERVING = ['a', 'b', 'c', 'd'].map((name) => aNode(name))
const own = { version: 2, personal: { round: 3 } }
const expired = { reason: 'ParametersExpired', message: 'deleted' }

describe('status.personalization', () => {
  it.each([
    { name: 'is absent without personalized serving', campaigns: [], agents: [{ node: 'a', version: 2 }] },
    { name: 'is absent before the first trained version', agents: [{ node: 'a', version: 1 }] },
    {
      name: 'counts nodes without parameters, and older agents, as global',
      agents: [{ node: 'a', version: 2 }],
      want: { personalized: 0, global: 1 },
    },
    {
      name: 'outlives the campaign, and ignores nodes that do not serve or have loaded nothing',
      campaigns: [],
      agents: [
        { node: 'a', ...own },
        { node: 'b', version: 2 },
        { node: 'c', version: 0 },
        { node: 'z', ...own },
      ],
      want: { personalized: 1, global: 1 },
    },
    {
      name: 'names the nodes that cannot use their parameters',
      agents: [
        { node: 'b', version: 2, personal: expired },
        { node: 'a', ...own },
      ],
      want: { personalized: 1, global: 1, rejected: 1, rejections: [{ node: 'b', version: 2, ...expired }] },
    },
  ])('$name', ({ campaigns = ['uid'], agents, want }) => {
    const state = ModelState.fromPartial({
      agents,
      versions: [{ version: 2, campaign: 'uid' }, { version: 1 }],
    })
    const { personalization } = buildPersonalizationStatus(
      { personalizedCampaigns: campaigns },
      state,
      SERVING,
    )
    expect(personalization).toEqual(want)
  })
})
