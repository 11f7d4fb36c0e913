import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'

import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { saveConflict, recordLateUpdates } from '#federation/coordinator/updates/accept-update.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { buildCampaignState } from '#hub/campaigns/campaign-state.ts'
import { Round } from '#federation/coordinator/campaign/round.ts'
import { recordForwarded } from '#federation/coordinator/nodes/node-reports.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'

import { listNodeMessages, buildZoneReport, Reporter } from './zone-report.ts'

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
async function createCampaign(name: string, newest = 2): Promise<Campaign> {
  const campaign = await Campaign.create(join(folder, name), validateCampaignPlan(campaignPlan()))
  for (let round = 1; round <= newest; round++) {
    const opened = await Round.create(campaign.roundDirectory(round), {
      round,
      attempt: 1,
      participants: ['a', 'b'],
      minimumUpdates: 1,
      base,
      state: {},
      population: 2,
      openedMs: 1_000,
      deadlineMs: 61_000,
      learningRate: 0.1,
    })
    campaign.add(opened)
    const short = { attempt: 1, closedMs: 61_000, reason: 'RoundOvertaken' }
    if (round < newest) await opened.save('short', short)
  }
  return campaign
}

const reload = async (name: string): Promise<Campaign> => (await Campaign.load(join(folder, name)))!

/** Replays the messages that a controller sends on a new stream. */
async function replayMessages(from: Campaign, to: Campaign, nowMs: number): Promise<void> {
  for (const [, { kind }] of listNodeMessages(from)) {
    if (kind && kind.$case !== 'hello' && kind.$case !== 'report') await recordForwarded(to, kind, nowMs)
  }
}

const getRejections = (hub: Campaign): Pick<CampaignState, 'conflicts'> & { dropped: unknown } => {
  const { current, conflicts } = buildCampaignState(hub, undefined, 0)
  const rounds = [...hub.rounds.values()].map(({ number, dropped }) => [number, [...dropped.keys()]])
  return { conflicts, dropped: [current?.late?.dropped, ...rounds] }
}

describe('permanently rejected updates', () => {
  it('records each rejection once at the hub, despite restarts and resends', async () => {
    const zone = await createCampaign('zone')
    const hub = await createCampaign('hub')
    const first = zone.rounds.get(1)!
    await recordLateUpdates(zone, first, 'b')
    await saveConflict(zone, first, {
      participant: 'a',
      accepted: ACCEPTED,
      refused: REFUSED,
      refusedMs: 99_000,
    })
    const wanted = {
      conflicts: [{ round: 1, node: 'a', acceptedDigest: ACCEPTED, refusedDigest: REFUSED }],
      dropped: [0, [1, ['b']], [2, []]],
    }
    await replayMessages(zone, hub, 5_000)
    expect(getRejections(hub)).toEqual(wanted)
    await replayMessages(await reload('zone'), await reload('hub'), 6_000)
    expect(getRejections(await reload('hub'))).toEqual(wanted)
  })

  it('stops reporting an update as dropped once it reaches the hub by another route', async () => {
    const zone = await createCampaign('zone')
    const hub = await createCampaign('hub', 1)
    await recordLateUpdates(zone, zone.rounds.get(1)!, 'b')
    await replayMessages(zone, hub, 5_000)
    expect(buildCampaignState(hub, undefined, 0).current?.late).toEqual({ counted: 0, dropped: 1 })
    const facts = { digest: base.digest, size: 16, samples: 3, steps: 2, loss: 0.5, acceptedMs: 9_000 }
    await hub.rounds.get(1)!.addUpdate({ participant: 'b', ...facts })
    expect(buildCampaignState(hub, undefined, 0).current?.late).toEqual({ counted: 0, dropped: 0 })
  })
})

it('reports failures from the two newest rounds, even after a restart in round 10', async () => {
  const zone = await createCampaign('zone', 10)
  const failure = { attempt: 1, during: 'training', reason: 'DatasetUnreadable', message: '' } as const
  for (const round of zone.rounds.values()) await round.addFailure({ participant: 'a', ...failure })
  const keys = ['9/a/training/1', '10/a/training/1']
  for (const tier of [zone, await reload('zone')]) {
    expect(listNodeMessages(tier).map(([key]) => key)).toEqual(expect.arrayContaining(keys))
    expect(listNodeMessages(tier)).toHaveLength(2)
  }
})

it('relays both failures of a node that failed in training and in evaluation', async () => {
  const zone = await createCampaign('zone', 1)
  await zone.current!.addFailure({
    participant: 'a',
    attempt: 1,
    during: 'training',
    reason: 'TrainerFailed',
    message: '',
    evaluation: { reason: 'TrainingDiverged', message: '' },
  })
  expect(listNodeMessages(zone).map(([, { kind }]) => kind?.value)).toMatchObject([
    { attempt: 1, failure: { reason: 'TrainerFailed' } },
    { attempt: undefined, failure: { reason: 'TrainingDiverged' } },
  ])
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
    const zone = await createCampaign('zone')
    zone.setHubRules({ settledRound: 0, takesLate })
    const round = zone.current!
    await round.addUpdate({ participant: 'a', ...update })
    if (end.short) await round.save('short', end.short)
    if (end.commit) await round.save('commit', end.commit)
    expect(buildZoneReport(zone, undefined).givenUp).toEqual(want)
  })

  it('omits nodes whose update was forwarded in an earlier attempt', async () => {
    const zone = await createCampaign('zone')
    const round = zone.current!
    await round.addUpdate({ participant: 'a', ...update })
    await round.save('commit', commit)
    await round.saveAttempt({ ...round.attempt, attempt: 2 })
    await round.save('short', { ...short, attempt: 2 })
    expect(buildZoneReport(zone, undefined).givenUp).toEqual(['b'])
    expect(buildZoneReport(await reload('zone'), undefined).givenUp).toEqual(['b'])
  })

  it('reports no problem if all nodes have reported directly to the hub', async () => {
    const zone = await createCampaign('zone')
    await zone.current!.saveAttempt({ ...zone.current!.attempt, participants: [] })
    await zone.current!.save('short', short)
    expect(buildZoneReport(zone, undefined)).toMatchObject({ givenUp: [], problemReason: '' })
  })

  it('omits nodes that reported a failure', async () => {
    const zone = await createCampaign('zone')
    const round = zone.current!
    const failure = { attempt: 1, during: 'training', reason: 'DatasetUnreadable', message: '' } as const
    await round.addFailure({ participant: 'a', ...failure })
    await round.save('short', short)
    expect(buildZoneReport(zone, undefined)).toMatchObject({
      givenUp: ['b'],
      problemReason: 'QuorumNotReached',
      problemMessage: '0 of 2 nodes submitted an update; the quorum of the zone is 1',
    })
  })
})

it("forwards an evaluation to the hub, including the node's accelerator and the digest of its columns", async () => {
  const zone = await createCampaign('zone')
  const evaluation = {
    samples: 3,
    metrics: { loss: 1 },
    columns: ACCEPTED,
    heldOutChanged: true,
    device: { device: 'GPU', reason: 'Faster', message: '' },
  } as const
  await zone.rounds.get(1)!.addEvaluation({ participant: 'a', ...evaluation })
  expect([...listNodeMessages(zone)].map(([, { kind }]) => kind)).toMatchObject([
    { $case: 'evaluation', value: { node: 'a', result: evaluation } },
  ])
})

it('relays the statistics of the newest round only, and reads each file after the previous one is sent', async () => {
  const zone = await createCampaign('zone')
  const statistics = { values: {}, withheld: 'TooFewSamples' }
  for (const round of zone.rounds.values()) {
    for (const participant of ['a', 'b']) {
      await round.statistics.write(participant, { statistics })
      await round.addEvaluation({ participant, samples: 1, metrics: {}, stored: { initial: false } })
    }
  }
  const read = vi.spyOn(zone.current!.statistics, 'read')
  const sent: { value: unknown; onSent: (() => void) | undefined }[] = []
  const reporter = new Reporter(zone, () => undefined, { now: () => 0 })
  reporter.attachStream(({ kind }, onSent) => {
    if (kind?.$case === 'evaluation') sent.push({ value: kind.value, onSent })
  })
  await expect.poll(() => sent.length).toBeGreaterThan(0)
  expect(read).toHaveBeenCalledTimes(1)
  sent[0]!.onSent!()
  await expect
    .poll(() => sent.map(({ value }) => value))
    .toMatchObject(['a', 'b'].map((node) => ({ node, result: { round: 2, statistics } })))
  reporter.stop()
})
