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

/** A tier with rounds up to this one, which collects; those before had too few updates when the next one began. */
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

/** All that a tier says on a new stream. */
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

describe('what a controller refuses for good', () => {
  it('is known at the hub once, whoever starts or says it again', async () => {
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

  it('is not told of an update that came another way', async () => {
    const [zone, hub] = [await tierAt('zone'), await tierAt('hub', 1)]
    await noteDropped(zone, zone.rounds.get(1)!, 'b')
    await tell(zone, hub, 5_000)
    expect(campaignState(hub, undefined).current?.late).toEqual({ counted: 0, dropped: 1 })
    const facts = { digest: base.digest, size: 16, samples: 3, steps: 2, loss: 0.5, acceptedMs: 9_000 }
    await hub.rounds.get(1)!.addUpdate({ participant: 'b', ...facts })
    expect(campaignState(hub, undefined).current?.late).toEqual({ counted: 0, dropped: 0 })
  })
})

it('pods that cannot train are told of in the newest round, also after a restart in the tenth', async () => {
  const zone = await tierAt('zone', 10)
  const failure = { attempt: 1, during: 'training', reason: 'DatasetUnreadable', message: '' } as const
  for (const round of zone.rounds.values()) await round.addFailure({ participant: 'a', ...failure })
  const keys = ['9/a/training/1', '10/a/training/1']
  for (const tier of [zone, await again('zone')]) {
    expect(saidOfPods(tier).map(([key]) => key)).toEqual(expect.arrayContaining(keys))
    expect(saidOfPods(tier)).toHaveLength(2)
  }
})

describe('of whom nothing comes in an attempt any more', () => {
  const update = { digest: base.digest, size: 16, samples: 3, steps: 2, loss: 0.5, acceptedMs: 9_000 }
  const short = { attempt: 1, closedMs: 9_000, reason: 'QuorumOutOfReach' }
  const commit = { closedMs: 9_000, updates: [] }

  it.each([
    { name: 'nobody, while the round takes updates', end: {}, takesLate: false, want: [] },
    { name: 'everybody, once the zone fell short', end: { short }, takesLate: true, want: ['a', 'b'] },
    { name: 'the others, once the zone has its sum', end: { commit }, takesLate: false, want: ['b'] },
    { name: 'nobody, where what is late is handed on', end: { commit }, takesLate: true, want: [] },
  ])('$name', async ({ end, takesLate, want }) => {
    const zone = await tierAt('zone')
    zone.followHub({ settledRound: 0, takesLate })
    const round = zone.current!
    await round.addUpdate({ participant: 'a', ...update })
    if (end.short) await round.save('short', end.short)
    if (end.commit) await round.save('commit', end.commit)
    expect(zoneReport(zone, undefined).givenUp).toEqual(want)
  })

  it('not who was in a sum of an earlier attempt, as that may still be on its way', async () => {
    const zone = await tierAt('zone')
    const round = zone.current!
    await round.addUpdate({ participant: 'a', ...update })
    await round.save('commit', commit)
    await round.saveAttempt({ ...round.attempt, attempt: 2 })
    await round.save('short', { ...short, attempt: 2 })
    expect(zoneReport(zone, undefined).givenUp).toEqual(['b'])
    expect(zoneReport(await again('zone'), undefined).givenUp).toEqual(['b'])
  })

  it('a zone whose nodes have all been heard by the hub lacks nothing', async () => {
    const zone = await tierAt('zone')
    await zone.current!.saveAttempt({ ...zone.current!.attempt, participants: [] })
    await zone.current!.save('short', short)
    expect(zoneReport(zone, undefined)).toMatchObject({ givenUp: [], problemReason: '' })
  })

  it('who failed is told by itself, and why the zone fell short is said', async () => {
    const zone = await tierAt('zone')
    const round = zone.current!
    const failure = { attempt: 1, during: 'training', reason: 'DatasetUnreadable', message: '' } as const
    await round.addFailure({ participant: 'a', ...failure })
    await round.save('short', short)
    expect(zoneReport(zone, undefined)).toMatchObject({
      givenUp: ['b'],
      problemReason: 'QuorumNotReached',
      problemMessage: '0 of 2 nodes brought their update; the quorum of the zone is 1',
    })
  })
})

it("an evaluation goes on to the hub with the node's columns and device", async () => {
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
