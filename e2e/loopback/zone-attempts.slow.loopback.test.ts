// Tests round attempts that end while some or all of a zone's updates are missing. If the hub misses its quorum after a
// zone has committed, the zone sends its remaining updates in the next attempt. The result must match a campaign
// without zones.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { RELEASE } from '#federation/releases.ts'
import { createHubClient } from '#federation/wire/channel.ts'
import {
  type Assignment,
  ParticipationClient,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'

import { expectClose, flatModel, SETTINGS } from './testing/flat-model.ts'
import { CAMPAIGN, NODES } from './testing/local-campaign.ts'
import { type Zone, Zones } from './testing/zones.ts'

const [A, B, C] = NODES

let zones: Zones
let east: Zone

beforeEach(async () => {
  zones = await Zones.begin(SETTINGS)
  east = zones.zone('east', [A, B])
  zones.planWith(east)
  await zones.campaign.apply(zones.campaign.buildPlan(1, { round: undefined }))
  await east.startProcess()
})
afterEach(async () => {
  await zones.end()
})

/** Connects to the controller as the node's pod and reports a training failure for the assigned round. */
async function failToTrain(node: string): Promise<void> {
  const client = createHubClient(ParticipationClient, await east.endpointFor(node))
  const call = client.participate()
  call.on('error', () => undefined)
  call.write({
    kind: {
      $case: 'hello',
      value: { campaign: CAMPAIGN, softwareVersion: RELEASE, round: 0 },
    },
  })
  for await (const { kind } of call as AsyncIterable<Assignment>) {
    if (kind?.$case !== 'train') continue
    const failure = { round: kind.value.round, reason: 'DatasetUnreadable', message: 'no such file' }
    call.write({ kind: { $case: 'failure', value: failure } })
    break
  }
  client.close()
}

async function attempt(number: number): Promise<void> {
  const planned = zones.campaign.buildPlan(1)
  // Use a short evaluation deadline, because pods may reconnect to a restarted controller too late to evaluate.
  const round = { ...planned.round!, attempt: number }
  await zones.campaign.apply({ ...planned, round, evaluationDeadlineSeconds: 5 })
}

const received = async (): Promise<unknown> => {
  const { tiers, current } = await zones.campaign.state()
  return { east: tiers[0]?.received, hub: current?.received }
}
const phase = async (): Promise<unknown> => (await zones.campaign.state()).current?.phase

describe('a second attempt at a round', () => {
  it('adds the updates that are missing from a committed zone sum, and merges no update twice', async () => {
    await attempt(1)
    await zones.startPods(A, C)
    await expect.poll(received).toEqual({ east: 1, hub: 1 })
    await failToTrain(B)
    await expect.poll(phase).toBe(RoundState_Phase.SHORT)
    // Check the commit at the controller. B's failure report ends the attempt and may reach the hub before the zone's
    // sum does.
    await expect.poll(async () => await east.hasCommitted(1)).toBe(true)
    await zones.startPods(B)
    await east.kill()
    await east.startProcess()
    await attempt(2)
    await zones.waitForRound()
    expectClose(await zones.model(), await flatModel())
  })
})

it('closes a round without waiting for a zone that missed its quorum', async () => {
  const { campaign } = zones
  const planned = campaign.buildPlan(1)
  const tiers = [{ ...east.node, minimumUpdates: 2 }]
  await campaign.apply({ ...planned, tiers, round: { ...planned.round!, minimumUpdates: 1 } })
  await zones.startPods(A, C)
  await expect.poll(received).toEqual({ east: 1, hub: 1 })
  await failToTrain(B)
  await expect.poll(phase).toBe(RoundState_Phase.EVALUATING)
  expect(await received()).toMatchObject({ hub: 1 })
  // The update that the zone accepted is never merged, because this campaign drops late updates.
  const dropped = async (): Promise<unknown> => (await campaign.state()).current?.late?.dropped
  await expect.poll(dropped).toBe(1)
})
