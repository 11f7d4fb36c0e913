// Programs of a release and today's in one campaign, as while an installation is upgraded: a newer hub with older nodes, an older hub
// with newer ones, and the change from the one to the other in the middle of a round.
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'

import { type CampaignPlan, ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { lastingPort } from '#federation/wire/testing/lasting-port.ts'

import { hasCommit, PRESENT, RELEASED, RELEASES, sourcesOf } from '../release.ts'
import { type NodeName, planOf } from '../testing/campaign.ts'
import { Site } from '../testing/site.ts'

const [OF_ZONE, OF_HUB] = ['edge-a', 'edge-e'] as const
const MEMBERS: readonly NodeName[] = [OF_ZONE, OF_HUB]
/** Packages may have to be installed, and a dozen programs started on a busy machine. */
const TIMEOUT_MS = 15 * 60_000

let site: Site
beforeEach(async () => {
  site = await Site.open()
})
afterEach(async () => {
  await site.close()
})

function plan(round?: number): CampaignPlan {
  const { tiers, ...others } = planOf(round, MEMBERS)
  return { ...others, tiers: tiers.filter(({ name }) => name === 'east') }
}

async function begin(hub: string, nodes: string): Promise<void> {
  await site.startHub(hub)
  await site.applyModel()
  await site.until(async () => (await site.model()).phase === ModelState_Phase.READY, 'the model is admitted')
  await site.apply(plan())
  await site.startController(nodes, 'east')
}

/** Whose updates the round has, through whomever they came. */
async function finish(round: number): Promise<number | undefined> {
  await site.roundDone(round)
  return (await site.campaign()).current?.received
}

async function publishTo(sources: string, round: number): Promise<void> {
  const { version } = await site.publish(round)
  await site.startAgent(sources, await lastingPort())
  await site.agentServes(version)
}

// A clone of limited depth does not have the release's sources; messages.test.ts and the recorded folders hold there, too.
describe.skipIf(!(await hasCommit(RELEASED))).each(RELEASES)(
  'a campaign with programs of release %s',
  { timeout: TIMEOUT_MS },
  (release) => {
    let released: string
    beforeAll(async () => {
      released = await sourcesOf(release)
    }, TIMEOUT_MS)

    it('an older hub and newer nodes understand each other', async () => {
      await begin(released, PRESENT)
      for (const node of MEMBERS) await site.startPod(PRESENT, node)
      await site.apply(plan(1))
      expect(await finish(1)).toBe(MEMBERS.length)

      // The hub of the first release knows no rollouts, and would send a version to all nodes at once.
      await site.applyModel({})
      const outdated = { rolledOut: 'HubOutdated', progressing: 'HubOutdated', publishes: false }
      const current = { progressing: 'RoundRunning', publishes: true }
      expect(await site.decisions({})).toMatchObject(release === RELEASED ? outdated : current)
      await site.applyModel()
      expect(await site.decisions()).toMatchObject({ progressing: 'RoundRunning', publishes: true })
      await publishTo(PRESENT, 1)
    })

    it('a newer hub takes over in the middle of a round, and its nodes follow one after the other', async () => {
      await begin(released, released)
      await site.startPod(released, OF_HUB)
      await site.apply(plan(1))
      await site.until(
        async () => (await site.campaign()).current?.received === 1,
        'the hub accepts an update',
      )
      await site.startHub(PRESENT)
      await site.apply(plan(1))
      await site.startPod(released, OF_ZONE)
      expect(await finish(1)).toBe(MEMBERS.length)
      await publishTo(released, 1)
      // An agent of the release takes a lower version only if it was signed later.
      await site.applyModel({ version: 1 })
      await site.agentServes(1)
      await site.applyModel({})
      await site.agentServes(2)

      await site.apply(plan(2))
      await site.startController(PRESENT, 'east')
      for (const node of MEMBERS) await site.startPod(PRESENT, node)
      expect(await finish(2)).toBe(MEMBERS.length)
    })
  },
)
