// Tests `offlineSeconds` with real pods and a real edge controller, whose clock is an hour ahead of the hub's.
import { afterEach, expect, it } from 'vitest'

import { LateUpdates } from '#federation/wire/generated/tributary.ts'

import { SETTINGS } from './testing/flat-model.ts'
import { NODES } from './testing/local-campaign.ts'
import { Zones } from './testing/zones.ts'

const [FIRST, SECOND, DEAD] = NODES

let zones: Zones
afterEach(async () => zones.end())

it('closes a round without the node of a zone that never connects, and does not cut it off', async () => {
  const settings = { ...SETTINGS, lateUpdates: LateUpdates.CARRY }
  zones = await Zones.begin(settings)
  const { campaign } = zones
  const east = zones.zone('east', NODES, { deadlineSeconds: 8000 })
  east.clockAheadMs = 3_600_000
  const planned = campaign.buildPlan(1, {
    tiers: [east.node],
    offlineSeconds: 5000,
    evaluationDeadlineSeconds: 5000,
  })
  const round = { ...planned.round!, minimumUpdates: 2, deadlineSeconds: 10_000 }
  await campaign.apply({ ...planned, round })
  await east.start()
  await zones.startPods(FIRST, SECOND)
  await expect.poll(async () => (await campaign.state()).tiers[0]?.received).toBe(2)
  expect((await campaign.state()).disconnected).toMatchObject({ nodes: [DEAD], areNeeded: false })
  await campaign.apply({ ...planned, round, offlineSeconds: 1 })
  await expect
    .poll(async () => (await campaign.state()).history[0])
    .toMatchObject({ received: 2, evaluations: 2 })
  expect((await campaign.state()).participants.map(({ cutOff }) => cutOff)).not.toContain(true)
})
