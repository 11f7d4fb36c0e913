import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { LateUpdates } from '#federation/wire/generated/tributary.ts'
import { validateCampaignPlan } from '../plan/plan.ts'
import type { MemberRecord } from '../store/records.ts'
import { campaignPlan, tierNode } from '../testing/plans.ts'
import { sumKey, offerDigest } from '../campaign/sum-members.ts'
import { acceptUpdate } from './accept-update.ts'
import { Campaign } from '../campaign/campaign.ts'
import { acceptSum, answerOffer, readOfferedMembers } from './accept-zone-sum.ts'
import { Round } from '../campaign/round.ts'

const digest = `sha256:${'0'.repeat(64)}`
const plan = campaignPlan({
  participants: ['a', 'b', 'c', 'd'].map((node) => ({ node, pod: `pod-${node}` })),
  tiers: [tierNode('east', ['a', 'b', 'x']), tierNode('west', ['c'])],
})

let directory: string
let campaign: Campaign
let round: Round
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-intermediate-'))
  campaign = await Campaign.create(directory, validateCampaignPlan(plan))
  const attempt = { round: 1, attempt: 1, participants: ['a', 'b', 'c', 'd'], minimumUpdates: 2 }
  const basis = { base: { digest, size: 16 }, state: {}, learningRate: 0.1, population: 4 }
  round = await Round.create(campaign.roundDirectory(1), {
    ...attempt,
    ...basis,
    openedMs: 1_000,
    deadlineMs: 61_000,
  })
  campaign.add(round)
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

function members(...nodes: string[]): MemberRecord[] {
  return nodes.map((node) => ({ node, digest, samples: 3, steps: 2, loss: 0.5 }))
}

async function accept(tier: string, nodes: string[]): Promise<void> {
  const list = members(...nodes)
  const facts = { digest, size: 16, acceptedMs: 2_000 }
  await acceptSum(campaign, round, {
    tier,
    epoch: 1,
    offer: offerDigest(list),
    members: list,
    ...facts,
  })
}

const countedNodes = (): string[] => [...campaign.counted.get(1).keys()].sort()

/** Situations in which a sum from zone east must be rejected. */
const cases: readonly {
  what: string
  before: () => Promise<unknown>
  nodes: string[]
  reason: string
  counts: string[]
}[] = [
  {
    what: 'a member was accepted directly',
    before: async () =>
      acceptUpdate(campaign, round, { participant: 'b', size: 16, ...own, acceptedMs: 1_500 }),
    nodes: ['a', 'b'],
    reason: 'MembersCounted',
    counts: ['b'],
  },
  {
    what: 'a member was in an earlier sum',
    before: async () => accept('east', ['a']),
    nodes: ['a', 'b'],
    reason: 'MembersCounted',
    counts: ['a'],
  },
  {
    what: 'a member belongs to another zone',
    before: async () => Promise.resolve(),
    nodes: ['a', 'c'],
    reason: 'MembersCounted',
    counts: [],
  },
  {
    what: 'a member has no pod in the campaign',
    before: async () => Promise.resolve(),
    nodes: ['a', 'x'],
    reason: 'MembersCounted',
    counts: [],
  },
  {
    what: 'the plan names a newer controller',
    before: async () => {
      const [east, west] = plan.tiers
      const tiers = [{ ...east!, epoch: 2, pod: 'pod-of-east-2' }, west!]
      await campaign.applyPlan(validateCampaignPlan({ ...plan, tiers }), 1_500)
    },
    nodes: ['a', 'b'],
    reason: 'EpochFenced',
    counts: [],
  },
  {
    what: 'the round is committed',
    before: async () => round.save('commit', { closedMs: 1_900, updates: [] }),
    nodes: ['a', 'b'],
    reason: 'RoundClosed',
    counts: [],
  },
]
const own = { digest, samples: 3, steps: 2, loss: 0.5 }

describe('acceptSum', () => {
  it('accepts and persists all members atomically', async () => {
    await accept('east', ['a', 'b'])
    expect(countedNodes()).toEqual(['a', 'b'])
    const again = await Campaign.load(directory)
    const update = again?.rounds.get(1)?.updates.get('b')
    expect(update).toMatchObject({
      digest,
      samples: 3,
      through: sumKey('east', offerDigest(members('a', 'b'))),
    })
    expect([...(again?.counted.get(1).keys() ?? [])].sort()).toEqual(['a', 'b'])
  })

  it.each(cases)('rejects the whole sum ($what)', async ({ before, nodes, reason, counts }) => {
    await before()
    await expect(accept('east', nodes)).rejects.toMatchObject({ reason })
    expect(countedNodes()).toEqual(counts)
  })

  it('accepts a member even if a later attempt dropped that node and its pod was removed', async () => {
    const { participants } = plan
    const others = participants.filter(({ node }) => node !== 'b')
    await campaign.applyPlan(validateCampaignPlan({ ...plan, participants: others }), 1_500)
    await round.saveAttempt({ ...round.attempt, attempt: 2, participants: ['a', 'c', 'd'] })
    await accept('east', ['a', 'b'])
    expect(countedNodes()).toEqual(['a', 'b'])
  })

  it('does not count a member twice when its direct upload arrives after the sum', async () => {
    await accept('east', ['a', 'b'])
    const update = { participant: 'b', size: 16, ...own, acceptedMs: 3_000 }
    expect(await acceptUpdate(campaign, round, update)).toBe(false)
    const again = (await Campaign.load(directory))?.rounds.get(1)
    for (const one of [round, again]) expect(one?.updates.get('b')?.through).toMatch(/^east\//)
  })

  it('accepts several sums with disjoint members', async () => {
    await accept('east', ['a'])
    await accept('east', ['b'])
    await accept('west', ['c'])
    expect(countedNodes()).toEqual(['a', 'b', 'c'])
  })
})

describe('answerOffer', () => {
  it('persists an offer only if no member is excluded', async () => {
    await accept('east', ['a'])
    const refused = await answerOffer(campaign, round, { tier: 'east', members: members('a', 'b') })
    expect(refused.counted).toEqual(['a'])
    await expect(readOfferedMembers(round, 'east', refused.offer)).rejects.toThrow(
      'zone east has made no offer',
    )
    const taken = await answerOffer(campaign, round, { tier: 'east', members: members('b') })
    expect(taken.counted).toEqual([])
    expect(await readOfferedMembers(round, 'east', taken.offer)).toEqual(members('b'))
  })

  it('does not accept the members before their sum is uploaded', async () => {
    const { offer } = await answerOffer(campaign, round, { tier: 'east', members: members('a') })
    expect(offer).toBe(offerDigest(members('a')))
    expect(countedNodes()).toEqual([])
  })

  it('repeats its original answer when an offer is resent after the sum was delivered', async () => {
    await accept('east', ['a'])
    const { counted } = await answerOffer(campaign, round, { tier: 'east', members: members('a') })
    expect(counted).toEqual([])
  })

  it('rejects an offer when the zone has too many undelivered offers', async () => {
    const offer = async (node: string, samples: number): Promise<string[]> => {
      const list = members(node).map((member) => ({ ...member, samples }))
      return (await answerOffer(campaign, round, { tier: 'east', members: list })).counted
    }
    for (let samples = 1; samples <= 256; samples++) await offer('a', samples)
    expect(await offer('a', 1)).toEqual([])
    const detail = 'zone east has 256 undelivered offers for round 1'
    await expect(offer('a', 257)).rejects.toThrow(detail)
    // Accepted offers do not count toward the limit, because a large zone sends many late sums.
    await accept('east', ['a'])
    expect(await offer('b', 1)).toEqual([])
  })
})

describe('zone sums with lateUpdates: Carry', () => {
  /** Round 1 is committed without updates. Round 2, the last, is collecting. */
  async function lastRound(): Promise<Round> {
    const { round: planned } = plan
    const last = { ...plan, lateUpdates: LateUpdates.CARRY, round: { ...planned!, round: 2, rounds: 2 } }
    campaign = await Campaign.create(join(directory, 'last'), validateCampaignPlan(last))
    const { round: _round, ...facts } = round.attempt
    const first = await create(1, facts)
    const second = await create(2, facts)
    round = first
    await first.save('commit', { closedMs: 61_000, updates: [] })
    return second
  }

  async function create(number: number, facts: Omit<Round['attempt'], 'round'>): Promise<Round> {
    const created = await Round.create(campaign.roundDirectory(number), { ...facts, round: number })
    campaign.add(created)
    return created
  }

  it('excludes a member whose late update is already placed in the last round', async () => {
    const last = await lastRound()
    await accept('east', ['a'])
    round = last
    expect((await answerOffer(campaign, last, { tier: 'east', members: members('a', 'b') })).counted).toEqual(
      ['a'],
    )
    await accept('east', ['b'])
    expect([...campaign.counted.get(2).keys()].sort()).toEqual(['a', 'b'])
  })

  it('places a late sum in the earliest possible round and defers members that do not fit', async () => {
    const last = await lastRound()
    const late = round
    const update = { participant: 'a', size: 16, ...own, acceptedMs: 3_000 }
    await acceptUpdate(campaign, last, update)
    await last.save('commit', { closedMs: 62_000, updates: [] })
    const third = await create(3, { ...last.attempt })
    const tiers = [tierNode('east', ['a', 'b', 'c', 'd'])]
    const planned = { ...plan.round!, round: 3, rounds: 4 }
    const longer = { ...plan, tiers, lateUpdates: LateUpdates.CARRY, round: planned }
    await campaign.applyPlan(validateCampaignPlan(longer), 0)
    // Node c already has an update in round 4, and node d in round 3.
    for (const [node, countsIn] of [
      ['c', 4],
      ['d', 3],
    ] as const) {
      const record = { ...update, participant: node, countsIn }
      await third.addUpdate(record)
      campaign.counted.add(3, record)
    }
    const offer = { tier: 'east', members: members('b', 'c', 'd') }
    expect(await answerOffer(campaign, late, offer)).toMatchObject({ counted: ['d'], apart: ['d'] })
    // If slots are taken between offer and upload, the sum needs a round that fits all members.
    round = late
    await expect(accept('east', ['b', 'c', 'd'])).rejects.toMatchObject({ reason: 'MembersCounted' })
    await accept('east', ['b', 'c'])
    await accept('east', ['d'])
    expect([3, 4].map((number) => [...campaign.counted.get(number).keys()].sort())).toEqual([
      ['b', 'c', 'd'],
      ['c', 'd'],
    ])
  })

  it("excludes a late sum's member if that node already has an update in the last round", async () => {
    const last = await lastRound()
    const late = round
    round = last
    await accept('east', ['a'])
    const { counted } = await answerOffer(campaign, late, { tier: 'east', members: members('a', 'b') })
    expect(counted).toEqual(['a'])
    round = late
    await accept('east', ['b'])
    expect([...campaign.counted.get(2).keys()].sort()).toEqual(['a', 'b'])
    await expect(accept('east', ['a'])).rejects.toMatchObject({ reason: 'RoundClosed' })
  })
})
