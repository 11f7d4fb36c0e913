import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { checkCampaignPlan } from '#federation/coordinator/plan/plans.ts'
import { noteConflict, noteDropped } from '#federation/coordinator/updates/acceptance.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { campaignState } from '#federation/coordinator/hub/report.ts'
import { Round } from '#federation/coordinator/campaign/round.ts'
import { recordPassedOn } from '#federation/coordinator/nodes/said-by-nodes.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'

import { saidOfPods, zoneReport } from './zone-report.ts'

const [ACCEPTED, REFUSED] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`) as [string, string]
const base = { digest: ACCEPTED, size: 16 }

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tier-report-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true, force: true })
})

/** Creates a campaign whose round `newest` is open and whose earlier rounds missed their quorum. */
async function tierAt(name: string, newest = 2): Promise<Campaign> {
  const campaign = await Campaign.create(join(folder, name), checkCampaignPlan(campaignPlan()))
  for (let round = 1; round <= newest; round++) {
    const opened = await Round.create(campaign.roundDirectory(round), {
      ...{ round, attempt: 1, participants: ['a', 'b'], minimumUpdates: 1, base, state: {}, population: 2 },
      ...{ openedMs: 1_000, deadlineMs: 61_000, learningRate: 0.1 },
    })
    campaign.add(opened)
    const short = { attempt: 1, closedMs: 61_000, reason: 'RoundOvertaken' }
    if (round < newest) await opened.save('short', short)
  }
  return campaign
}

const again = async (name: string): Promise<Campaign> => (await Campaign.load(join(folder, name)))!

/** Replays the messages that a controller sends on a new stream. */
async function tell(from: Campaign, to: Campaign, nowMs: number): Promise<void> {
  for (const [, { kind }] of saidOfPods(from)) {
    if (kind && kind.$case !== 'hello' && kind.$case !== 'report') await recordPassedOn(to, kind, nowMs)
  }
}

const toldBy = (hub: Campaign): Pick<CampaignState, 'conflicts'> & { dropped: unknown } => {
  const { current, conflicts } = campaignState(hub, undefined)
  const rounds = [...hub.rounds.values()].map(({ number, dropped }) => [number, [...dropped.keys()]])
  return { conflicts, dropped: [current?.late?.dropped, ...rounds] }
}

describe('updates that a controller rejects permanently', () => {
  it('records each rejection once at the hub, despite restarts and resends', async () => {
    const [zone, hub] = [await tierAt('zone'), await tierAt('hub')]
    const first = zone.rounds.get(1)!
    await noteDropped(zone, first, 'b')
    await noteConflict(zone, first, {
      ...{ participant: 'a', accepted: ACCEPTED, refused: REFUSED, refusedMs: 99_000 },
    })
    const wanted = {
      conflicts: [{ round: 1, node: 'a', acceptedDigest: ACCEPTED, refusedDigest: REFUSED }],
      dropped: [0, [1, ['b']], [2, []]],
    }
    await tell(zone, hub, 5_000)
    expect(toldBy(hub)).toEqual(wanted)
    await tell(await again('zone'), await again('hub'), 6_000)
    expect(toldBy(await again('hub'))).toEqual(wanted)
  })

  it('stops reporting an update as dropped once it reaches the hub by another route', async () => {
    const [zone, hub] = [await tierAt('zone'), await tierAt('hub', 1)]
    await noteDropped(zone, zone.rounds.get(1)!, 'b')
    await tell(zone, hub, 5_000)
    expect(campaignState(hub, undefined).current?.late).toEqual({ counted: 0, dropped: 1 })
    const facts = { digest: base.digest, size: 16, samples: 3, steps: 2, loss: 0.5, acceptedMs: 9_000 }
    await hub.rounds.get(1)!.addUpdate({ participant: 'b', ...facts })
    expect(campaignState(hub, undefined).current?.late).toEqual({ counted: 0, dropped: 0 })
  })
})

it('reports failures of the two newest rounds, even after a restart in round 10', async () => {
  const zone = await tierAt('zone', 10)
  const failure = { attempt: 1, during: 'training', reason: 'DatasetUnreadable', message: '' } as const
  for (const round of zone.rounds.values()) await round.addFailure({ participant: 'a', ...failure })
  const keys = ['9/a/training/1', '10/a/training/1']
  for (const tier of [zone, await again('zone')]) {
    expect(saidOfPods(tier).map(([key]) => key)).toEqual(expect.arrayContaining(keys))
    expect(saidOfPods(tier)).toHaveLength(2)
  }
})

describe('givenUp in the zone report', () => {
  const update = { digest: base.digest, size: 16, samples: 3, steps: 2, loss: 0.5, acceptedMs: 9_000 }
  const short = { attempt: 1, closedMs: 9_000, reason: 'QuorumOutOfReach' }
  const commit = { closedMs: 9_000, updates: [] }

  it.each([
    { name: 'is empty while the round is collecting', end: {}, takesLate: false, want: [] },
    {
      name: 'lists all nodes once the zone has missed its quorum',
      end: { short },
      takesLate: true,
      want: ['a', 'b'],
    },
    {
      name: 'lists the nodes without an update once the round is committed',
      end: { commit },
      takesLate: false,
      want: ['b'],
    },
    {
      name: 'is empty after a commit if late updates are forwarded',
      end: { commit },
      takesLate: true,
      want: [],
    },
  ])('$name', async ({ end, takesLate, want }) => {
    const zone = await tierAt('zone')
    zone.followHub({ settledRound: 0, takesLate })
    const round = zone.current!
    await round.addUpdate({ participant: 'a', ...update })
    if (end.short) await round.save('short', end.short)
    if (end.commit) await round.save('commit', end.commit)
    expect(zoneReport(zone, undefined).givenUp).toEqual(want)
  })

  it('omits nodes whose update was forwarded in an earlier attempt', async () => {
    const zone = await tierAt('zone')
    const round = zone.current!
    await round.addUpdate({ participant: 'a', ...update })
    await round.save('commit', commit)
    await round.saveAttempt({ ...round.attempt, attempt: 2 })
    await round.save('short', { ...short, attempt: 2 })
    expect(zoneReport(zone, undefined).givenUp).toEqual(['b'])
    expect(zoneReport(await again('zone'), undefined).givenUp).toEqual(['b'])
  })

  it('reports no problem if all nodes have reported directly to the hub', async () => {
    const zone = await tierAt('zone')
    await zone.current!.saveAttempt({ ...zone.current!.attempt, participants: [] })
    await zone.current!.save('short', short)
    expect(zoneReport(zone, undefined)).toMatchObject({ givenUp: [], problemReason: '' })
  })

  it('omits failed nodes, and the report explains the missed quorum', async () => {
    const zone = await tierAt('zone')
    const round = zone.current!
    const failure = { attempt: 1, during: 'training', reason: 'DatasetUnreadable', message: '' } as const
    await round.addFailure({ participant: 'a', ...failure })
    await round.save('short', short)
    expect(zoneReport(zone, undefined)).toMatchObject({
      givenUp: ['b'],
      problemReason: 'QuorumNotReached',
      problemMessage: '0 of 2 nodes submitted an update; the quorum of the zone is 1',
    })
  })
})

it("forwards an evaluation to the hub with the node's columns digest and accelerator", async () => {
  const zone = await tierAt('zone')
  const said = {
    samples: 3,
    metrics: { loss: 1 },
    columns: ACCEPTED,
    device: { device: 'GPU', reason: 'Faster', message: '' },
  } as const
  await zone.rounds.get(1)!.addEvaluation({ participant: 'a', ...said })
  expect([...saidOfPods(zone)].map(([, { kind }]) => kind)).toMatchObject([
    { $case: 'evaluation', value: { node: 'a', result: said } },
  ])
})
