import { describe, expect, it } from 'vitest'
import { pino } from 'pino'
import { HELM_TEST_NAME } from '#crds/common/names.ts'
import { CampaignPlan, ModelPlan, type TwinPlan } from '#federation/wire/generated/tributary.ts'
import type { KubeClient } from '../kube/api.ts'
import { handleOrphan, orphanKey } from './orphans.ts'
import { ScriptedHub } from '../testing/scripted-hub.ts'

const campaign = { namespace: 'city', name: 'traffic', uid: 'uid-1' }
const deleted = { uids: () => Promise.resolve([]), add: () => Promise.resolve() }
const now = (): number => 7
const log = pino({ level: 'silent' })

/** Fake API server whose `get` returns the callback's result. */
const apiServer = (answer: () => unknown): KubeClient =>
  ({ get: async () => Promise.resolve(answer()) }) as never

async function hubWithCampaign(): Promise<ScriptedHub> {
  const hub = new ScriptedHub()
  await hub.applyCampaign(CampaignPlan.fromPartial(campaign))
  return hub
}

describe('handleOrphan for a campaign', () => {
  it.each([
    { name: 'deletes the campaign if no FederatedRound has its name', found: undefined, kept: false },
    {
      name: 'deletes the campaign if the FederatedRound has a different UID',
      found: { metadata: { uid: 'uid-2' } },
      kept: false,
    },
    {
      name: 'keeps the campaign if its FederatedRound still exists',
      found: { metadata: { uid: 'uid-1' } },
      kept: true,
    },
  ])('$name', async ({ found, kept }) => {
    const hub = await hubWithCampaign()
    await handleOrphan(
      { client: apiServer(() => found), hub, deleted, log, now },
      orphanKey('campaign', campaign),
    )
    expect(hub.campaigns.has('uid-1')).toBe(kept)
  })

  it.each([
    {
      name: 'keeps the completion record if the FederatedRound vanished without a deletion',
      uids: [],
      records: 1,
    },
    {
      name: 'drops the completion record if the FederatedRound was deleted during a hub outage',
      uids: ['uid-1'],
      records: 0,
    },
    {
      name: 'keeps the completion record if the deleted FederatedRound was restored',
      uids: ['uid-1'],
      found: { metadata: { uid: 'uid-2', annotations: { 'tributary.dev/restored-from': 'uid-1' } } },
      records: 1,
    },
  ])('$name', async ({ uids, found, records }) => {
    const hub = await hubWithCampaign()
    await hub.applyCampaign(CampaignPlan.fromPartial({ ...campaign, completion: '{}' }))
    const context = { client: apiServer(() => found), hub, log, now }
    await handleOrphan(
      { ...context, deleted: { ...deleted, uids: () => Promise.resolve(uids) } },
      orphanKey('campaign', campaign),
    )
    expect(hub.completions.size).toBe(records)
  })

  it('keeps the campaign and throws if the API server is unreachable', async () => {
    const hub = await hubWithCampaign()
    const client = apiServer(() => {
      throw new Error('no answer')
    })
    await expect(
      handleOrphan({ client, hub, deleted, log, now }, orphanKey('campaign', campaign)),
    ).rejects.toThrow('no answer')
    expect(hub.campaigns.has('uid-1')).toBe(true)
  })
})

describe('handleOrphan for a model', () => {
  it.each([
    { name: 'reports the model if no EdgeModel has its name', found: undefined, reported: ['uid-1'] },
    {
      name: 'reports the model if the EdgeModel has a different UID',
      found: { metadata: { uid: 'uid-2' } },
      reported: ['uid-1'],
    },
    {
      name: 'does not report the model if the cache was stale',
      found: { metadata: { uid: 'uid-1' } },
      reported: [],
    },
  ])('keeps the model on the hub: $name', async ({ found, reported }) => {
    const hub = new ScriptedHub()
    await hub.applyModel(ModelPlan.fromPartial(campaign))
    await handleOrphan(
      { client: apiServer(() => found), hub, deleted, log, now },
      orphanKey('model', campaign),
    )
    expect([...hub.orphanedModels]).toEqual(reported)
    expect(hub.models.has('uid-1')).toBe(true)
  })
})

it.each([
  { found: undefined, removed: [{ ...campaign, datasets: [] }] },
  { found: { metadata: { uid: 'uid-2' } }, removed: [{ ...campaign, datasets: [] }] },
  { found: { metadata: { uid: 'uid-1' } }, removed: [] },
])(
  "removes a profile's twins only if the API server confirms that it is gone: $found",
  async ({ found, removed }) => {
    const plans: TwinPlan[] = []
    const hub = { applyTwinPlan: async (plan: TwinPlan) => void plans.push(plan) } as never
    await handleOrphan(
      { client: apiServer(() => found), hub, deleted, log, now },
      orphanKey('profile', campaign),
    )
    expect(plans).toMatchObject(removed)
  },
)

it("deletes the data of `helm test` as a finalizer would, and remembers the campaign for the nodes' clean-up", async () => {
  const test = { ...campaign, name: HELM_TEST_NAME }
  const hub = new ScriptedHub()
  await hub.applyModel(ModelPlan.fromPartial(test))
  await hub.applyCampaign(CampaignPlan.fromPartial({ ...test, completion: '{}' }))
  const uids: string[] = []
  const remembered = { uids: () => Promise.resolve(uids), add: async (uid: string) => void uids.push(uid) }
  const context = { client: apiServer(() => undefined), hub, deleted: remembered, log, now }
  for (const kind of ['model', 'campaign'] as const) await handleOrphan(context, orphanKey(kind, test))
  expect([hub.models.size, hub.campaigns.size, hub.completions.size]).toEqual([0, 0, 0])
  expect(uids).toEqual(['uid-1'])
})
