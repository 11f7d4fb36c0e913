// Runs campaigns with mixed versions, as during an upgrade: a newer hub with older nodes, an older hub with newer
// nodes as after a rollback, and a hub upgrade in the middle of a round.
import { afterEach, beforeEach, expect, it } from 'vitest'

import { type CampaignPlan, ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { PRESENT, type Release } from '../release.ts'
import { type NodeName, buildPlan } from '../testing/campaign.ts'
import { describeRelease } from '../testing/describe-release.ts'
import { Site } from '../testing/site.ts'

const ZONE_NODE = 'edge-a'
const DIRECT_NODE = 'edge-e'
const MEMBERS: readonly NodeName[] = [ZONE_NODE, DIRECT_NODE]

let site: Site

function plan(round?: number): CampaignPlan {
  const { tiers, ...others } = buildPlan(round, MEMBERS)
  return { ...others, tiers: tiers.filter(({ name }) => name === 'east') }
}

async function startCampaign(hub: string, nodes: string): Promise<void> {
  await site.startHub(hub)
  await site.applyModel()
  await site.until(
    async () => (await site.model()).phase === ModelState_Phase.READY,
    'the model to be admitted',
  )
  await site.apply(plan())
  await site.startController(nodes, 'east')
}

/** Waits for the round to finish and returns its update count, including updates sent through a controller. */
async function finishRound(round: number): Promise<number | undefined> {
  await site.waitForRound(round)
  return (await site.campaign()).current?.received
}

async function publishTo(sources: string, round: number): Promise<void> {
  const { version } = await site.publish(round)
  await site.startAgent(sources, await findStablePort())
  await site.waitForAgent(version)
}

async function runWithOlderHub(released: string): Promise<void> {
  await startCampaign(released, PRESENT)
  for (const node of MEMBERS) await site.startPod(PRESENT, node)
  await site.apply(plan(1))
  expect(await finishRound(1)).toBe(MEMBERS.length)
  const logged = await site.operator.readRounds(plan().uid, 0)
  expect(logged).toMatchObject([{ round: 1, updates: MEMBERS.length }])
  await publishTo(PRESENT, 1)

  await site.startHub(PRESENT)
  expect(await site.operator.readRounds(plan().uid, 0)).toMatchObject(logged)
}

async function upgradeMidRound(released: string): Promise<void> {
  await startCampaign(released, released)
  await site.startPod(released, DIRECT_NODE)
  await site.apply(plan(1))
  await site.until(async () => (await site.campaign()).current?.received === 1, 'the hub to accept an update')
  await site.startHub(PRESENT)
  await site.apply(plan(1))
  await site.startPod(released, ZONE_NODE)
  expect(await finishRound(1)).toBe(MEMBERS.length)
  await publishTo(released, 1)
  // An agent from an earlier release accepts a lower model version only if its signature is newer.
  await site.applyModel({ version: 1 })
  await site.waitForAgent(1)
  await site.applyModel({})
  await site.waitForAgent(2)

  await site.apply(plan(2))
  await site.startController(PRESENT, 'east')
  for (const node of MEMBERS) await site.startPod(PRESENT, node)
  expect(await finishRound(2)).toBe(MEMBERS.length)
  const [first, second] = await site.operator.readRounds(plan().uid, 0)
  expect(second).toMatchObject({
    round: 2,
    bytesUp: first?.bytesUp,
    totalBytesUp: 2 * (first?.bytesUp ?? 0),
  })
  expect(second?.bytesDown).toBeGreaterThan(0)
}

export function describeMixedCampaign(release: Release): void {
  describeRelease('a campaign with programs of release', release, (released) => {
    beforeEach(async () => {
      site = await Site.open()
    })
    afterEach(async () => {
      await site.close()
    })

    it('completes a round with an older hub and newer nodes', async () => {
      await runWithOlderHub(released())
    })

    it('continues when the hub is upgraded mid-round and the nodes are upgraded afterwards', async () => {
      await upgradeMidRound(released())
    })
  })
}
