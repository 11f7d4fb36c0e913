// Pods start with only the hub's address and are redirected to edge controllers, which run as separate processes. When
// a controller crashes with accepted updates, the round must finish with those same updates, each counted once. The
// pods' clocks are sped up while they wait for an unresponsive controller.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import type { TierNode } from '#federation/wire/generated/tributary.ts'

import { expectClose, flatModel, SETTINGS } from './testing/flat-model.ts'
import { NODES } from './testing/local-campaign.ts'
import { type Zone, Zones } from './testing/zones.ts'

const [A, B, C] = NODES

let zones: Zones
let east: Zone
let west: Zone

beforeEach(async () => {
  zones = await Zones.begin(SETTINGS)
  east = zones.zone('east', [A, B], { minimumUpdates: 2 })
  west = zones.zone('west', [C])
  await plan([east.node, west.node], false)
  await Promise.all([east.startProcess(), west.startProcess()])
})
afterEach(async () => {
  await zones.end()
})

async function plan(tiers: TierNode[], withRound = true): Promise<void> {
  const { campaign } = zones
  await campaign.apply(campaign.buildPlan(1, { tiers, ...(!withRound && { round: undefined }) }))
}

async function received(tier: string): Promise<number | undefined> {
  return (await zones.campaign.state()).tiers.find(({ name }) => name === tier)?.received
}

/** Returns the inode of the node's round 1 update, which changes if the node retrains. */
async function readUpdateInode(node: string): Promise<number> {
  return (await stat(join(zones.campaign.workFolder(node), 'outbox', '1.update'))).ino
}

async function expectFlatModel(): Promise<void> {
  await zones.waitForRound()
  expectClose(await zones.model(), await flatModel())
}

describe('training pods of a zone', () => {
  it('finish the round through an edge controller after the hub redirects them', async () => {
    await plan([east.node, west.node])
    await zones.startPods(A, B, C)
    await expectFlatModel()
    expect([await received('east'), await received('west')]).toEqual([2, 1])
  })

  it('resend their existing updates to the hub when their controller is lost', async () => {
    await plan([east.node, west.node])
    await zones.startPods(A, C)
    await expect.poll(async () => await received('east')).toBe(1)
    const trained = await readUpdateInode(A)
    await east.kill()
    zones.campaign.clock.accelerate()
    await plan([west.node])
    await zones.startPods(B)
    await expectFlatModel()
    expect(await readUpdateInode(A)).toBe(trained)
  })

  it('resend updates to the replacement controller after their controller is lost', async () => {
    await plan([east.node, west.node])
    await zones.startPods(A, C)
    await expect.poll(async () => await received('east')).toBe(1)
    const trained = await readUpdateInode(A)
    await east.kill()
    zones.campaign.clock.accelerate()
    const next = zones.zone('east', [A, B], { minimumUpdates: 2, epoch: 2, pod: 'pod-of-east-2' })
    await plan([next.node, west.node])
    await next.startProcess()
    await zones.startPods(B)
    await expectFlatModel()
    expect(await readUpdateInode(A)).toBe(trained)
    expect(await received('east')).toBe(2)
  })
})
