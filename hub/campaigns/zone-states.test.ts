import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import { LOST_AFTER_MS } from '#federation/coordinator/presence/edge-controllers.ts'
import { buildZoneStates } from './zone-states.ts'

const plan = (nodes: string[]) => validateCampaignPlan(campaignPlan({ tiers: [tierNode('east', nodes)] }))

let directory: string
let campaign: Campaign
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-tier-states-'))
  campaign = await Campaign.create(directory, plan(['a', 'b']))
})
afterEach(async () => {
  campaign.presence.controllers.stop()
  await rm(directory, { recursive: true, force: true })
})

async function connect(): Promise<void> {
  const [east] = campaign.plan.tiers
  const introduction = { address: 'east.invalid:7443', certificate: 'certificate' }
  await campaign.presence.controllers.connect(east!, introduction, {
    session: {},
    sinceMs: 0,
    release: '0.7.0',
  })
}

it('reports a known controller as last seen when the hub restarted', async () => {
  const lastSeen = (seen: Campaign) => buildZoneStates(seen).map(({ lastSeenUnixMs }) => lastSeenUnixMs)
  campaign.begin(500)
  expect(lastSeen(campaign)).toEqual([0])
  await connect()
  const again = (await Campaign.load(directory))!
  again.begin(900)
  expect(lastSeen(again)).toEqual([900])
  again.presence.controllers.stop()
})

it('reports a quiet controller as last seen when it disconnected', async () => {
  const [east] = campaign.plan.tiers
  const session = {}
  const introduction = { address: 'east.invalid:7443', certificate: 'certificate' }
  await campaign.presence.controllers.connect(east!, introduction, { session, sinceMs: 0, release: '0.7.0' })
  campaign.presence.controllers.markSeen('east', 100)
  campaign.presence.controllers.disconnect('east', session, 90_000)
  expect(buildZoneStates(campaign)[0]?.lastSeenUnixMs).toBe(90_000)
})

it('stops listing a node as unable to reach its controller once the node leaves the zone', async () => {
  const problem = () => buildZoneStates(campaign)[0]?.problemMessage
  await connect()
  for (const node of ['a', 'b'])
    campaign.presence.controllers.recordUnreachable(node, campaign.plan.tiers[0]!, LOST_AFTER_MS)
  expect(problem()).toBe('nodes that cannot reach east.invalid:7443 fell back to the hub: a, b')
  const short = { problemReason: 'QuorumNotReached', problemMessage: '0 of 2 nodes submitted an update' }
  const report = {
    round: 1,
    attempt: 1,
    participants: new Map(),
    contactsMs: new Map(),
    givenUp: [],
    ...short,
  }
  campaign.presence.controllers.report('east', report)
  expect(problem()).toBe('nodes that cannot reach east.invalid:7443 fell back to the hub: a, b')
  await campaign.applyPlan(plan(['b']), 0)
  expect(problem()).toBe('nodes that cannot reach east.invalid:7443 fell back to the hub: b')
})
