import { describe, expect, it } from 'vitest'
import { pino } from 'pino'
import { CampaignPlan, ModelPlan } from '#federation/wire/generated/tributary.ts'
import type { KubeClient } from './kube/api.ts'
import { handleOrphan, orphanKey } from './orphans.ts'
import { ScriptedHub } from './testing/scripted-hub.ts'

const campaign = { namespace: 'city', name: 'traffic', uid: 'uid-1' }
const deleted = { uids: () => Promise.resolve([]) }
const log = pino({ level: 'silent' })

/** What the API server has under the campaign's name. */
const apiServer = (answer: () => unknown): KubeClient =>
  ({ get: async () => Promise.resolve(answer()) }) as never

async function hubWithCampaign(): Promise<ScriptedHub> {
  const hub = new ScriptedHub()
  await hub.applyCampaign(CampaignPlan.fromPartial(campaign))
  return hub
}

describe('a campaign that the operator does not know is', () => {
  it.each([
    { name: 'dropped when there is no FederatedRound of its name', found: undefined, kept: false },
    { name: 'dropped when that is another one', found: { metadata: { uid: 'uid-2' } }, kept: false },
    { name: 'left alone when it is there after all', found: { metadata: { uid: 'uid-1' } }, kept: true },
  ])('$name', async ({ found, kept }) => {
    const hub = await hubWithCampaign()
    await handleOrphan({ client: apiServer(() => found), hub, deleted, log }, orphanKey('campaign', campaign))
    expect(hub.campaigns.has('uid-1')).toBe(kept)
  })

  it.each([
    { name: 'remembered if it vanished', uids: [], records: 1 },
    { name: 'forgotten if it was deleted while the hub was away', uids: ['uid-1'], records: 0 },
  ])('$name', async ({ uids, records }) => {
    const hub = await hubWithCampaign()
    await hub.applyCampaign(CampaignPlan.fromPartial({ ...campaign, completion: '{}' }))
    const context = { client: apiServer(() => undefined), hub, log }
    await handleOrphan(
      { ...context, deleted: { uids: () => Promise.resolve(uids) } },
      orphanKey('campaign', campaign),
    )
    expect(hub.completions.size).toBe(records)
  })

  it('left alone when the API server does not answer: it is tried again', async () => {
    const hub = await hubWithCampaign()
    const client = apiServer(() => {
      throw new Error('no answer')
    })
    await expect(
      handleOrphan({ client, hub, deleted, log }, orphanKey('campaign', campaign)),
    ).rejects.toThrow('no answer')
    expect(hub.campaigns.has('uid-1')).toBe(true)
  })
})

describe('a model that the operator does not know is', () => {
  it.each([
    { name: 'reported when no EdgeModel has its name', found: undefined, reported: ['uid-1'] },
    {
      name: 'reported when that has another UID',
      found: { metadata: { uid: 'uid-2' } },
      reported: ['uid-1'],
    },
    { name: 'not reported when the cache was behind', found: { metadata: { uid: 'uid-1' } }, reported: [] },
  ])('$name, and stays on the hub', async ({ found, reported }) => {
    const hub = new ScriptedHub()
    await hub.applyModel(ModelPlan.fromPartial(campaign))
    await handleOrphan({ client: apiServer(() => found), hub, deleted, log }, orphanKey('model', campaign))
    expect([...hub.orphanedModels]).toEqual(reported)
    expect(hub.models.has('uid-1')).toBe(true)
  })
})
