import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  LateUpdates,
  type CampaignPlan,
  type ControllerReference,
  type EvaluateAssignment,
  type KeptUpdate,
  type TrainAssignment,
  type TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import { validateCampaignPlan } from '../plan/plan.ts'
import { campaignPlan, tierNode } from '../testing/plans.ts'
import { isLate, findLostUpdates, placeDirectUpload, placeUpdate, findTrainingRound } from '../placement.ts'
import { acceptUpdate, recordLateUpdates } from './accept-update.ts'
import { Campaign } from '../campaign/campaign.ts'
import { selectEvaluators } from '#hub/campaigns/evaluators.ts'
import { buildCampaignState } from '#hub/campaigns/campaign-state.ts'
import { Round } from '../campaign/round.ts'
import { computeAssignment } from '../nodes/assignment.ts'
import { sanitizeKeptUpdates, nextTrainingRound } from '../nodes/participant-handler.ts'

const base = { digest: `sha256:${'0'.repeat(64)}`, size: 16 }
const facts = { digest: base.digest, size: 16, samples: 3, steps: 2, loss: 0.5, acceptedMs: 2_000 }
const { DROP, CARRY, DISCOUNT } = LateUpdates
const SHORT = { attempt: 1, closedMs: 61_000, reason: 'DeadlineExceeded' }

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-acceptance-'))
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

/** Creates a campaign whose round 1 is committed with node a's update. Round 2, if any, is collecting. */
async function withFirstRoundClosed(lateUpdates: LateUpdates, { rounds = 2 } = {}): Promise<Campaign> {
  const campaign = await Campaign.create(directory, validateCampaignPlan(campaignPlan({ lateUpdates })))
  const attempt = { attempt: 1, participants: ['a', 'b'], minimumUpdates: 1, base, state: {}, population: 2 }
  const times = { openedMs: 1_000, deadlineMs: 61_000, learningRate: 0.1 }
  for (let round = 1; round <= rounds; round++) {
    const opened = await Round.create(campaign.roundDirectory(round), { round, ...attempt, ...times })
    campaign.add(opened)
    if (round === 1) {
      await acceptUpdate(campaign, opened, { participant: 'a', ...facts })
      const updates = [{ participant: 'a', digest: base.digest, samples: 3, steps: 2, loss: 0.5 }]
      await opened.save('commit', { closedMs: 61_000, updates })
    }
  }
  return campaign
}

const getRound = (campaign: Campaign, number: number): Round => campaign.rounds.get(number) as Round

describe('a late update at the hub', () => {
  it.each([
    { late: DROP, rounds: 2, want: { refusal: 'round 1 no longer accepts updates' } },
    { late: CARRY, rounds: 2, want: { round: 2 } },
    { late: DISCOUNT, rounds: 2, want: { round: 2 } },
    { late: CARRY, rounds: 1, want: { round: 2 } },
  ])(
    'has the expected outcome (lateUpdates: $late, opened rounds: $rounds, outcome: $want)',
    async ({ late, rounds, want }) => {
      const campaign = await withFirstRoundClosed(late, { rounds })
      expect(placeUpdate(campaign, getRound(campaign, 1), 'b')).toEqual(want)
    },
  )

  it("blocks the node's next update after being placed in the last round", async () => {
    const campaign = await withFirstRoundClosed(CARRY)
    const { round, ...plan } = campaignPlan({ lateUpdates: CARRY })
    await campaign.applyPlan(validateCampaignPlan({ ...plan, round: { ...round!, round: 2, rounds: 2 } }), 0)
    await acceptUpdate(campaign, getRound(campaign, 1), { participant: 'b', ...facts })
    const second = acceptUpdate(campaign, getRound(campaign, 2), { participant: 'b', ...facts })
    await expect(second).rejects.toMatchObject({ kind: 'gone', reason: 'RoundClosed' })
  })

  it('keeps its assigned round across a restart', async () => {
    const campaign = await withFirstRoundClosed(CARRY)
    await acceptUpdate(campaign, getRound(campaign, 1), { participant: 'b', ...facts })
    const again = (await Campaign.load(directory)) as Campaign
    expect([...again.counted.get(2).values()]).toMatchObject([
      { participant: 'b', trainedFrom: 1, countsIn: 2 },
    ])
    expect(buildCampaignState(again, undefined, 0).current).toMatchObject({
      round: 2,
      received: 1,
      wanted: 2,
      late: { counted: 1, dropped: 0 },
    })
  })

  it('is reported as dropped only once per node, even after a restart', async () => {
    const campaign = await withFirstRoundClosed(DROP)
    const first = getRound(campaign, 1)
    for (let turn = 0; turn < 2; turn++) await recordLateUpdates(campaign, first, 'b')
    const again = (await Campaign.load(directory)) as Campaign
    for (const one of [campaign, again]) expect([...getRound(one, 1).dropped.keys()]).toEqual(['b'])
    await first.save('closed', { closedMs: 62_000 })
    expect(buildCampaignState(campaign, undefined, 0).history).toMatchObject([
      { round: 1, received: 1, late: { counted: 0, dropped: 1 } },
    ])
  })
})

describe('a late update at an edge controller', () => {
  const parent = { settledRound: 0, takesLate: true }

  it.each([
    { name: 'stays in its own round for the hub to place', parent, rounds: 2, want: { round: 1 } },
    { name: 'is accepted before the next round opens', parent, rounds: 1, want: { round: 1 } },
    {
      name: 'is rejected if the hub drops late updates',
      rounds: 2,
      parent: { ...parent, takesLate: false },
      want: { refusal: 'round 1 no longer accepts updates' },
    },
    {
      name: 'is rejected if the hub has finalized its round',
      rounds: 2,
      parent: { ...parent, settledRound: 1 },
      want: { refusal: 'round 1 no longer accepts updates' },
    },
  ])('$name', async ({ parent: rules, rounds, want }) => {
    const campaign = await withFirstRoundClosed(DROP, { rounds })
    campaign.setHubRules(rules)
    expect(placeUpdate(campaign, getRound(campaign, 1), 'b')).toEqual(want)
  })

  it.each([
    { takesLate: true, want: { round: 2 } },
    { takesLate: false, want: { refusal: 'round 2 no longer accepts updates' } },
  ])(
    'has the expected outcome ($want) after a missed quorum (takesLate: $takesLate)',
    async ({ takesLate, want }) => {
      const campaign = await withFirstRoundClosed(DROP)
      campaign.setHubRules({ ...parent, takesLate })
      const second = getRound(campaign, 2)
      await second.save('short', SHORT)
      expect(placeUpdate(campaign, second, 'b')).toEqual(want)
    },
  )

  it('gets a retryable error while its round may reopen', async () => {
    const campaign = await withFirstRoundClosed(DROP)
    campaign.setHubRules({ ...parent, takesLate: false })
    const second = getRound(campaign, 2)
    await second.save('short', SHORT)
    const accept = async () => await acceptUpdate(campaign, second, { participant: 'b', ...facts })
    await expect(accept()).rejects.toMatchObject({ kind: 'unavailable', reason: 'RoundShort' })
    const times = { mergedMs: 62_000, evaluationDeadlineMs: 63_000 }
    await second.save('result', { parameters: base, state: {}, evaluators: [], deltas: [], ...times })
    await expect(accept()).rejects.toMatchObject({ kind: 'gone', reason: 'RoundClosed' })
  })

  it.each([
    { takesLate: true, want: 1 },
    { takesLate: false, want: undefined },
  ])(
    'is awaited only if the hub accepts late updates (takesLate: $takesLate)',
    async ({ takesLate, want }) => {
      const campaign = await withFirstRoundClosed(DROP)
      campaign.setHubRules({ ...parent, takesLate })
      campaign.presence.update('b', { trainsFrom: 1 })
      expect(findTrainingRound(campaign, 'b')?.number).toBe(want)
    },
  )

  it('is awaited by the hub even if only the controller knows that the node is training', async () => {
    const campaign = await withFirstRoundClosed(CARRY)
    const tiers = [tierNode('east', ['b'])]
    await campaign.applyPlan(validateCampaignPlan(campaignPlan({ lateUpdates: CARRY, tiers })), 0)
    expect(findTrainingRound(campaign, 'b')).toBeUndefined()
    const { participants } = buildCampaignState(campaign, undefined, 0)
    const states = participants.map((state) => ({ ...state, trainsFrom: state.node === 'b' ? 1 : 0 }))
    campaign.presence.controllers.report('east', {
      round: 2,
      attempt: 1,
      contactsMs: new Map(),
      problemReason: '',
      problemMessage: '',
      givenUp: [],
      participants: new Map(states.map((state) => [state.node, state])),
    })
    expect(findTrainingRound(campaign, 'b')?.number).toBe(1)
  })
})

describe('recovery of updates lost with an edge controller', () => {
  const by = (epoch: number, tier = 'east') => ({ tier, epoch })
  const keeps = (...by: (ControllerReference | undefined)[]): KeptUpdate[] =>
    by.map((acceptedBy, index) => ({ round: index + 1, acceptedBy }))

  it.each([
    { late: CARRY, want: [1] },
    { late: DROP, want: [] },
  ])(
    'requests an update for a closed round only while that update can still be merged (lateUpdates: $late)',
    async ({ late, want }) => {
      const campaign = await withFirstRoundClosed(late)
      campaign.presence.update('b', { kept: keeps(by(1), by(1)) })
      expect(findLostUpdates(campaign, 'b')).toEqual(want)
      if (late === DROP) return
      await acceptUpdate(campaign, getRound(campaign, 1), { participant: 'b', ...facts })
      expect(findLostUpdates(campaign, 'b')).toEqual([])
    },
  )

  /**
   * Puts node b in zone east. The zone's second controller reports that it is collecting round `collects`. If
   * `collects` is undefined, that controller is absent.
   */
  async function inZone(collects: number | undefined, lateUpdates: LateUpdates = CARRY): Promise<Campaign> {
    const campaign = await withFirstRoundClosed(lateUpdates)
    const tier = { ...tierNode('east', ['b']), epoch: 2 }
    await campaign.applyPlan(validateCampaignPlan(campaignPlan({ lateUpdates, tiers: [tier] })), 0)
    if (collects === undefined) return campaign
    const introduction = { address: 'a:1', certificate: '' }
    await campaign.presence.controllers.connect(tier, introduction, {
      session: 1,
      sinceMs: 0,
      release: '0.7.0',
    })
    const report = { round: collects, attempt: 1, problemReason: '', problemMessage: '', givenUp: [] }
    campaign.presence.controllers.report('east', {
      ...report,
      participants: new Map(),
      contactsMs: new Map(),
    })
    return campaign
  }

  it.each([
    {
      name: 'while no controller is available',
      kept: keeps(by(1)),
      collects: undefined,
      kind: 'idle',
      want: [1],
    },
    {
      name: 'that an earlier controller accepted',
      kept: keeps(by(1)),
      collects: 2,
      kind: 'parent',
      want: [1],
    },
    { name: 'that no controller accepted', kept: keeps(undefined), collects: 2, kind: 'parent', want: [1] },
    {
      name: 'that the controller of another zone accepted',
      kept: keeps(by(2, 'west')),
      collects: 2,
      kind: 'parent',
      want: [1],
    },
    {
      name: 'unless the current controller accepted them',
      kept: keeps(by(2)),
      collects: 2,
      kind: 'parent',
      want: undefined,
    },
    {
      name: 'and delays the redirect while the controller lags behind',
      kept: keeps(by(1), by(1)),
      collects: 0,
      kind: 'idle',
      want: [1],
    },
    {
      name: 'except the newest, which the controller will request',
      kept: keeps(by(1), by(1)),
      collects: 2,
      kind: 'parent',
      want: [1],
    },
  ])('requests the expected updates ($name)', async ({ kept, collects, kind, want }) => {
    const campaign = await inZone(collects)
    campaign.presence.update('b', { kept })
    const assignment = computeAssignment(campaign, 'b')
    expect([assignment.kind?.$case, assignment.wanted?.rounds]).toEqual([kind, want])
    campaign.presence.controllers.stop()
  })

  it.each([DROP, CARRY])(
    'requests an update between attempts from a node that is moving to a new controller (lateUpdates: %s)',
    async (late) => {
      const campaign = await inZone(0, late)
      campaign.presence.update('b', { kept: [{ round: 2, acceptedBy: by(1) }] })
      await getRound(campaign, 2).save('short', SHORT)
      expect(computeAssignment(campaign, 'b').wanted?.rounds).toEqual([2])
      campaign.presence.controllers.stop()
    },
  )

  it("requests the current round's update from a node that changed zones", async () => {
    const campaign = await inZone(2)
    campaign.presence.update('b', { kept: [{ round: 2, acceptedBy: by(1, 'west') }] })
    expect(computeAssignment(campaign, 'b')).toMatchObject({
      kind: { $case: 'parent' },
      wanted: { rounds: [2] },
    })
    expect(placeDirectUpload(campaign, getRound(campaign, 2), 'b')).toEqual({ round: 2 })
    campaign.presence.controllers.stop()
  })

  it.each([
    { takesLate: true, want: 1 },
    { takesLate: false, want: 2 },
  ])(
    'lets a controller request an update that is missing from a round it has closed (takesLate: $takesLate)',
    async ({ takesLate, want }) => {
      const campaign = await withFirstRoundClosed(DROP)
      campaign.setHubRules({ settledRound: 0, takesLate })
      await campaign.saveStart({ graphs: {}, parameters: {} } as never)
      campaign.presence.update('b', { kept: keeps(by(1), by(1)) })
      expect(computeAssignment(campaign, 'b').kind).toMatchObject({ $case: 'train', value: { round: want } })
    },
  )

  it.each([DROP, CARRY])(
    'asks a node for its update although the new attempt did not select that node (lateUpdates: %s)',
    async (late) => {
      const campaign = await withFirstRoundClosed(late)
      const second = getRound(campaign, 2)
      campaign.presence.update('b', { kept: [{ round: 2, acceptedBy: by(1) }] })
      expect(findLostUpdates(campaign, 'b')).toEqual([])
      await second.saveAttempt({ ...second.attempt, attempt: 2, participants: ['a'] })
      expect(findLostUpdates(campaign, 'b')).toEqual([2])
      const [again] = [...((await Campaign.load(directory))?.rounds.values() ?? [])].slice(-1)
      expect(['a', 'b', 'c'].map((node) => again?.wasAsked(node))).toEqual([true, true, false])
    },
  )

  it.each([DROP, CARRY])('requests an update between two attempts (lateUpdates: %s)', async (late) => {
    const campaign = await withFirstRoundClosed(late)
    campaign.presence.update('b', { kept: [{ round: 2, acceptedBy: by(1) }] })
    await getRound(campaign, 2).save('short', SHORT)
    expect(findLostUpdates(campaign, 'b')).toEqual([2])
  })

  it("requests a round's update even if the node failed to evaluate that round", async () => {
    const campaign = await withFirstRoundClosed(CARRY)
    campaign.presence.update('b', { kept: keeps(by(1)) })
    const failure = { attempt: 1, during: 'evaluation', reason: 'EvaluationRefused', message: '' } as const
    await getRound(campaign, 1).addFailure({ participant: 'b', ...failure })
    expect(findLostUpdates(campaign, 'b')).toEqual([1])
  })

  it("reserves the node's place in the current round while the node is training with its zone", async () => {
    const campaign = await inZone(2)
    expect(placeDirectUpload(campaign, getRound(campaign, 1), 'b')).toEqual({ round: 3 })
    expect(placeUpdate(campaign, getRound(campaign, 1), 'b')).toEqual({ round: 2 })
    campaign.presence.controllers.stop()
  })

  it("limits the number of updates and the length of zone names in a pod's report of stored updates", () => {
    const long = { round: 1, acceptedBy: by(1, 'z'.repeat(254)) }
    const many = Array.from({ length: 30 }, (_, index) => ({ round: index + 1 }))
    expect(sanitizeKeptUpdates({ updates: [long, { round: 2 }] })).toEqual([{ round: 2 }])
    expect(sanitizeKeptUpdates({ updates: many })).toHaveLength(10)
    expect(sanitizeKeptUpdates(undefined)).toEqual([])
  })
})

describe('a pod that is training from round 3', () => {
  it.each([
    { kind: { $case: 'idle', value: { reason: 'WaitingForController' } }, want: 3 },
    { kind: { $case: 'idle', value: { reason: 'RoundShort' } }, want: 3 },
    { kind: { $case: 'idle', value: { reason: 'RoundDone' } }, want: 0 },
    { kind: { $case: 'evaluate', value: { round: 4 } as EvaluateAssignment }, want: 0 },
    { kind: { $case: 'train', value: { round: 4 } as TrainAssignment }, want: 4 },
  ] as const)('trains from the expected round ($want) after an assignment ($kind)', ({ kind, want }) => {
    expect(nextTrainingRound({ kind }, 3)).toBe(want)
  })
})

describe('isLate', () => {
  it.each([
    { name: 'is true for a selected node without an update', node: 'b', round: 1, late: DROP, want: true },
    { name: 'is false for a node with an accepted update', node: 'a', round: 1, late: DROP, want: false },
    { name: 'is false for a node that was not selected', node: 'c', round: 1, late: DROP, want: false },
    { name: 'is false while the round is collecting', node: 'b', round: 2, late: DROP, want: false },
    { name: 'is false if the update is carried over', node: 'b', round: 1, late: CARRY, want: false },
  ])('$name', async ({ node, round, late, want }) => {
    const campaign = await withFirstRoundClosed(late)
    expect(isLate(campaign, getRound(campaign, round), node)).toBe(want)
  })

  it('is false after a missed quorum, because another attempt follows', async () => {
    const campaign = await withFirstRoundClosed(DROP)
    const second = getRound(campaign, 2)
    await second.save('short', SHORT)
    expect(placeUpdate(campaign, second, 'b')).toEqual({ round: 2 })
    await recordLateUpdates(campaign, second, 'b')
    expect(second.dropped.size).toBe(0)
  })
})

describe('selectEvaluators', () => {
  it.each([
    { late: DROP, trains: 1, want: ['a', 'b'] },
    { late: CARRY, trains: 0, want: ['a', 'b'] },
    { late: CARRY, trains: 1, want: ['a'] },
  ])(
    'selects the expected nodes (lateUpdates: $late, nodes: $want, node b trains from round $trains)',
    async ({ late, trains, want }) => {
      const campaign = await withFirstRoundClosed(late, { rounds: 1 })
      campaign.presence.update('b', { trainsFrom: trains })
      expect(selectEvaluators(campaign, getRound(campaign, 1))).toEqual(want)
    },
  )
})

describe('lateUpdates in a plan', () => {
  const createPlan = (changes: Partial<CampaignPlan>) => validateCampaignPlan(campaignPlan(changes))

  it('defaults to DROP', () => {
    expect(createPlan({ lateUpdates: LateUpdates.UNSPECIFIED }).lateUpdates).toBe(DROP)
  })

  it.each([
    { strategy: { type: 'FedNova' } },
    { strategy: { type: 'Median' } },
    { strategy: { type: 'FedBuff', bufferSize: 2 } },
  ])('cannot be CARRY with the strategy $strategy.type', ({ strategy }) => {
    const training = { ...(campaignPlan().training as TrainingPlan), strategy: JSON.stringify(strategy) }
    expect(() => createPlan({ training, lateUpdates: CARRY })).toThrow(
      `lateUpdates: is CARRY; ${strategy.type} is not a plain sample-weighted mean and requires DROP`,
    )
    expect(createPlan({ training, lateUpdates: DROP }).lateUpdates).toBe(DROP)
  })

  it('is immutable', async () => {
    const campaign = await withFirstRoundClosed(CARRY)
    await expect(campaign.applyPlan(createPlan({ lateUpdates: DISCOUNT }), 0)).rejects.toMatchObject({
      reason: 'PlanImmutable',
    })
  })
})
