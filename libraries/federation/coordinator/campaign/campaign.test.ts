import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { TrainingPlan } from '#federation/wire/generated/tributary.ts'
import { getMaskingFacts } from '../groups/facts.ts'
import { validateCampaignPlan } from '../plan/plan.ts'
import { campaignPlan, tierNode } from '../testing/plans.ts'
import { LOST_AFTER_MS } from '../presence/edge-controllers.ts'
import { acceptUpdate } from '../updates/accept-update.ts'
import { Campaign, RECONNECT_GRACE_MS } from './campaign.ts'
import { Round } from './round.ts'
import { getRoundFacts } from './round-facts.ts'

const planned = campaignPlan().training as TrainingPlan
const huber = JSON.stringify({ loss: { type: 'Huber' }, optimizer: { type: 'SGD' }, batchSize: 8 })
const base = { digest: `sha256:${'0'.repeat(64)}`, size: 16 }

let directory: string
let campaign: Campaign
let round: Round
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-campaign-'))
  campaign = await Campaign.create(directory, validateCampaignPlan(campaignPlan()))
  const times = { openedMs: 1_000, deadlineMs: 61_000 }
  const basis = { state: {}, learningRate: 0.1, population: 2 }
  const attempt = {
    round: 1,
    attempt: 1,
    participants: ['a', 'b'],
    minimumUpdates: 2,
    base,
    ...times,
    ...basis,
  }
  round = await Round.create(campaign.roundDirectory(1), attempt)
  campaign.add(round)
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

it.each([
  { first: undefined, later: 1 },
  { first: 1, later: undefined },
  { first: 1, later: 2 },
])('keeps and stores revision $first if a later plan has $later', async ({ first, later }) => {
  const own = join(directory, 'other')
  const created = await Campaign.create(own, validateCampaignPlan(campaignPlan({ revision: first })))
  await created.applyPlan(validateCampaignPlan(campaignPlan({ revision: later, finished: true })), 0)
  const { revision, finished } = { ...(await Campaign.load(own))?.plan }
  expect([created.plan.revision, revision, finished]).toEqual([first, first, true])
})

describe('round deadline', () => {
  it('comes from the plan', () => {
    campaign.begin(500)
    expect(campaign.getDeadline(round)).toBe(61_000)
  })

  it('is extended after a hub restart so that nodes can reconnect', () => {
    campaign.begin(90_000)
    expect(campaign.getDeadline(round)).toBe(90_000 + RECONNECT_GRACE_MS)
  })

  it('is not extended once the round is committed', async () => {
    campaign.begin(90_000)
    await round.save('commit', { closedMs: 61_000, updates: [] })
    expect(campaign.getDeadline(round)).toBe(61_000)
  })

  it('is paused while the plan has no round', async () => {
    await campaign.applyPlan(validateCampaignPlan(campaignPlan({ round: undefined })), 31_000)
    expect(getRoundFacts(campaign, round).paused).toBe(true)
    await campaign.applyPlan(validateCampaignPlan(campaignPlan()), 131_000)
    expect(getRoundFacts(campaign, round)).toMatchObject({ paused: false, deadlineMs: 161_000 })
  })

  it.each([5, 600])(
    'gives groups the length of the attempt, despite pauses and a new deadline of %d s',
    async (deadlineSeconds) => {
      const edited = campaignPlan({ round: { ...campaignPlan().round!, deadlineSeconds } })
      for (const pausedMs of [10_000, 200_000]) {
        await campaign.applyPlan(validateCampaignPlan(campaignPlan({ round: undefined })), pausedMs)
        await campaign.applyPlan(validateCampaignPlan(edited), pausedMs + 150_000)
      }
      const loaded = (await Campaign.load(directory))!
      const facts = getMaskingFacts(loaded, loaded.current!, { minMembers: 3, availableMs: 0 })
      expect(facts).toMatchObject({ attemptMs: 60_000, deadlineMs: 361_000 })
    },
  )
})

describe('Campaign', () => {
  it('has the same state after reloading from disk', async () => {
    const update = { digest: base.digest, size: 16, samples: 3, steps: 2, loss: 0.5, acceptedMs: 2_000 }
    await acceptUpdate(campaign, round, { participant: 'a', ...update })
    await round.addFailure({ participant: 'b', attempt: 1, during: 'training', reason: 'X', message: 'y' })
    const again = await Campaign.load(directory)
    expect(again?.plan).toEqual(campaign.plan)
    expect(again?.current && getRoundFacts(again, again.current)).toEqual(getRoundFacts(campaign, round))
  })

  it('rejects an update to a committed round', async () => {
    await round.save('commit', { closedMs: 61_000, updates: [] })
    const update = {
      participant: 'a',
      digest: base.digest,
      size: 16,
      samples: 3,
      steps: 2,
      loss: 0.5,
      acceptedMs: 2_000,
    }
    await expect(acceptUpdate(campaign, round, update)).rejects.toMatchObject({ reason: 'RoundClosed' })
    expect(round.updates.size).toBe(0)
  })

  it.each([
    { field: 'training', change: { training: { ...planned, training: huber } } },
    { field: 'modelUid', change: { modelUid: 'other' } },
  ])('rejects a plan that changes $field', async ({ field, change }) => {
    const plan = validateCampaignPlan(campaignPlan(change))
    await expect(campaign.applyPlan(plan, 0)).rejects.toMatchObject({
      reason: 'PlanImmutable',
      message: expect.stringContaining(field) as string,
    })
  })
})

describe('a node that its edge controller has abandoned', () => {
  const tier = tierNode('east', ['b'])
  const report = {
    round: 1,
    attempt: 1,
    participants: new Map(),
    contactsMs: new Map(),
    problemReason: '',
    problemMessage: '',
  }

  beforeEach(async () => {
    await campaign.applyPlan(validateCampaignPlan(campaignPlan({ tiers: [tier] })), 0)
    await campaign.presence.controllers.connect(
      tier,
      { address: 'a:1', certificate: '' },
      { session: 1, sinceMs: 0, release: '0.7.0' },
    )
  })
  afterEach(() => campaign.presence.controllers.stop())

  it.each([
    { name: 'counts as failed', changes: {}, want: ['b'] },
    { name: 'does not count as failed in a later attempt', changes: { attempt: 2 }, want: [] },
    { name: 'does not count as failed in a later round', changes: { round: 2 }, want: [] },
  ])('$name', ({ changes: { round: number = 1, attempt = 1 }, want }) => {
    // The report refers to round 1, attempt 1.
    campaign.presence.controllers.report('east', { ...report, givenUp: ['b'] })
    const current = { ...round.attempt, round: number, attempt }
    Object.assign(round, { attempt: current })
    expect([...getRoundFacts(campaign, round).failed]).toEqual(want)
  })

  it('is not treated as failed once it has switched to the hub', () => {
    campaign.presence.controllers.report('east', { ...report, givenUp: ['b'] })
    campaign.presence.controllers.recordUnreachable('b', campaign.plan.tiers[0]!, LOST_AFTER_MS)
    expect([...getRoundFacts(campaign, round).failed]).toEqual([])
  })

  it.each([
    {
      name: 'does not count as failed if the hub directly assigned it training in this attempt',
      toldMs: 7,
      startedMs: 0,
      want: [],
    },
    {
      name: 'counts as failed if the hub directly assigned it training only in an earlier attempt',
      toldMs: 4,
      startedMs: 0,
      want: ['b'],
    },
    {
      name: 'does not count as failed if the hub restarted during the attempt',
      toldMs: 4,
      startedMs: 8,
      want: [],
    },
  ])('$name', ({ toldMs, startedMs, want }) => {
    Object.assign(round, { attempt: { ...round.attempt, openedMs: 5 } })
    campaign.begin(startedMs)
    campaign.presence.update('b', { assignedMs: toldMs })
    campaign.presence.controllers.report('east', { ...report, givenUp: ['b'] })
    expect([...getRoundFacts(campaign, round).failed]).toEqual(want)
  })
})

describe('referencedBlobs', () => {
  const blob = (name: string) => ({ digest: name, size: 16 })
  const over = { round: undefined, finished: true, finishedReason: 'Completed' }
  const merged = (number: number) => ({
    parameters: blob(`parameters ${number}`),
    state: { moment: blob(`moment ${number}`) },
    mergedMs: 0,
    evaluationDeadlineMs: 0,
    evaluators: [],
    deltas: [{ baseDigest: `parameters ${number - 1}`, blob: blob(`delta ${number}`) }],
  })

  beforeEach(async () => {
    await round.save('commit', { closedMs: 0, updates: [] })
    await round.save('result', merged(1))
    const { parameters, state } = merged(1)
    const attempt = { ...round.attempt, round: 2, base: parameters, state }
    campaign.add(await Round.create(campaign.roundDirectory(2), attempt))
  })

  it('keeps the parameters of every round, but only the newest strategy state', async () => {
    expect(campaign.referencedBlobs()).toEqual([
      base.digest,
      'parameters 1',
      'delta 1',
      'parameters 1',
      'moment 1',
    ])
    await campaign.current?.save('result', merged(2))
    const parameters = [base.digest, 'parameters 1', 'delta 1', 'parameters 1', 'parameters 2', 'delta 2']
    expect(campaign.referencedBlobs()).toEqual([...parameters, 'moment 1', 'moment 2'])
  })

  it('keeps only the final parameters once the campaign has finished and no merge is pending', async () => {
    await campaign.applyPlan(validateCampaignPlan(campaignPlan(over)), 0)
    expect(campaign.referencedBlobs()).toEqual(['parameters 1'])
    await campaign.current?.save('commit', { closedMs: 0, updates: [] })
    expect(campaign.referencedBlobs()).toContain(base.digest)
    await campaign.current?.save('result', merged(2))
    expect(campaign.referencedBlobs()).toEqual(['parameters 2'])
  })
})

describe('validateCampaignPlan', () => {
  it('normalizes omitted defaults and field order', () => {
    const written = {
      batchSize: 8,
      optimizer: { momentum: 0, type: 'SGD' },
      loss: { type: 'MeanSquaredError' },
    }
    const plan = campaignPlan({ training: { ...planned, training: JSON.stringify(written) } })
    expect(validateCampaignPlan(plan)).toEqual(validateCampaignPlan(campaignPlan()))
  })

  it.each([
    { said: 'uid: is not a UID', change: { uid: 'a/b' } },
    { said: 'name: is not a Kubernetes name', change: { name: '..' } },
    {
      said: 'participants: contains a duplicate node',
      change: {
        participants: [
          { node: 'a', pod: 'x' },
          { node: 'a', pod: 'y' },
        ],
      },
    },
    { said: 'participants.0.node', change: { participants: [{ node: '../x', pod: 'x' }] } },
    { said: 'evaluationDeadlineSeconds', change: { evaluationDeadlineSeconds: 0 } },
    {
      said: 'training.strategy.type',
      change: { training: { ...planned, strategy: '{"type":"Best"}' } },
    },
    {
      said: 'round.minimumUpdates: is 2; must not exceed the FedBuff bufferSize of 1',
      change: { training: { ...planned, strategy: '{"type":"FedBuff","bufferSize":1}' } },
    },
    {
      said: 'round.minimumUpdates: Krum with byzantine 1 needs at least 5 updates',
      change: { training: { ...planned, strategy: '{"type":"Krum","byzantine":1}' } },
    },
    {
      said: 'training.training: objective is {"type":"Plain"}; the strategy needs {"type":"Scaffold"}',
      change: { training: { ...planned, strategy: '{"type":"Scaffold"}' } },
    },
    { said: 'training.training: is not JSON', change: { training: { ...planned, training: '{' } } },
    {
      said: 'training.training.batchSize',
      change: { training: { ...planned, training: '{"loss":{"type":"Huber"},"optimizer":{"type":"SGD"}}' } },
    },
  ])('rejects an invalid plan (error: $said)', ({ said, change }) => {
    expect(() => validateCampaignPlan(campaignPlan(change))).toThrow(said)
  })
})
