// Table of cases for the rules in placement.ts, and properties that hold for any arrival order.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { LateUpdates } from '#federation/wire/generated/tributary.ts'
import { CountedUpdates } from './campaign/counted-updates.ts'
import {
  isLate,
  toLateRule,
  findExcludedMembers,
  findLostUpdates,
  placeDirectUpload,
  placeUpdate,
  type CampaignView,
  type LateRule,
  type RoundView,
} from './placement.ts'

const NODES = ['a', 'b', 'c', 'd']
const CARRY: LateRule = { bufferSize: undefined, maxStaleness: 9, isDiscounted: false }
/** Buffer size 2; updates may be at most two merges old. */
const FED_BUFF: LateRule = { bufferSize: 2, maxStaleness: 2, isDiscounted: false }

interface Situation {
  /** If this is undefined, late updates are dropped. */
  readonly rule?: LateRule
  /** The newest round. Earlier rounds are merged. */
  readonly current?: number
  readonly is?: 'collecting' | 'short' | 'committed'
  readonly lastRound?: number
  /** For each round, the nodes whose updates are merged in that round. */
  readonly counted?: Readonly<Record<number, readonly string[]>>
  /** Nodes selected in the newest round. Earlier rounds selected all nodes. */
  readonly asked?: readonly string[]
  /** Set to simulate an edge controller. */
  readonly hub?: CampaignView['hubRules']
  /** The zone that all nodes belong to, and whether its edge controller is available. */
  readonly zone?: { readonly epoch: number; readonly isThere: boolean }
  /**
   * The updates that the nodes still store. The key is the update's round. The value is the epoch of the controller
   * that accepted the update.
   */
  readonly kept?: Readonly<Record<number, number>>
}

function createCampaign(situation: Situation): CampaignView {
  const { rule, current = 5, is = 'collecting', lastRound = 9, counted = {}, asked = NODES } = situation
  const { hub, zone, kept = {} } = situation
  const rounds = new Map<number, RoundView>()
  for (let number = 1; number <= current; number++) {
    const isOld = number < current
    rounds.set(number, {
      number,
      commit: isOld || is === 'committed' ? {} : undefined,
      result: isOld ? {} : undefined,
      updates: new Map(),
      isCollecting: () => !isOld && is === 'collecting',
      wasAsked: () => true,
      isChosen: (node) => isOld || asked.includes(node),
      isCutOff: () => false,
      getFailure: () => undefined,
    })
  }
  const updates = Object.entries(kept).map(([round, epoch]) => ({
    round: Number(round),
    acceptedBy: { tier: 'east', epoch },
  }))
  return {
    plan: { round: { rounds: lastRound } },
    rounds,
    current: rounds.get(current),
    counted: { get: (round) => new Set(counted[round]) },
    lateRule: rule,
    hubRules: hub,
    presence: {
      get: () => ({ kept: updates }),
      trainsFrom: () => 0,
      getRoute: () => ({ to: zone ? (zone.isThere ? 'controller' : 'nowhere') : 'here' }),
      getZone: () => zone && { name: 'east', epoch: zone.epoch },
      getControllerRound: () => (zone?.isThere ? current : undefined),
      hasController: () => zone?.isThere ?? false,
    },
  }
}

const getRound = (campaign: CampaignView, number: number): RoundView => campaign.rounds.get(number)!

interface Case extends Situation {
  readonly name: string
  /** The round that the update was trained from. */
  readonly from: number
  /** The round that merges the update, or the rejection message. */
  readonly want: number | string
}

const noPlace = (from: number, last: number, limit: string): string =>
  `the update of a to round ${from} cannot count in any round up to ${last}, ${limit}`
const closed = (round: number): string => `round ${round} no longer accepts updates`

const CASES: readonly Case[] = [
  { name: 'places an update in its own round while that round is collecting', from: 5, want: 5 },
  { name: 'places an update in its own round between two attempts', is: 'short', from: 5, want: 5 },
  { name: 'Drop: rejects an update to an earlier round', from: 4, want: closed(4) },
  { name: 'Drop: rejects an update once its round is committed', is: 'committed', from: 5, want: closed(5) },

  { name: 'Carry: places a late update in the current round', rule: CARRY, from: 4, want: 5 },
  {
    name: 'Carry: places a late update in the current round regardless of its update count',
    rule: CARRY,
    counted: { 5: ['b', 'c', 'd'] },
    from: 4,
    want: 5,
  },
  {
    name: 'Carry: accepts a late update until its original round is pruned',
    rule: CARRY,
    current: 15,
    lastRound: 19,
    from: 6,
    want: 15,
  },
  {
    name: 'Carry: uses the next round once the current round is committed',
    rule: CARRY,
    is: 'committed',
    from: 4,
    want: 6,
  },
  {
    name: 'Carry: uses the next round if the current round already has an update from the node',
    rule: CARRY,
    counted: { 5: ['a'] },
    from: 4,
    want: 6,
  },
  {
    name: "Carry: defers an on-time update if the node's older update was placed in the same round",
    rule: CARRY,
    counted: { 5: ['a'] },
    from: 5,
    want: 6,
  },
  {
    name: 'Carry: rejects an update to an expired round',
    rule: CARRY,
    current: 15,
    lastRound: 19,
    from: 5,
    want: noPlace(5, 14, '9 rounds later'),
  },
  {
    name: 'Carry: rejects an update after the last commit',
    rule: CARRY,
    current: 9,
    is: 'committed',
    from: 8,
    want: noPlace(8, 9, 'the last round'),
  },
  {
    name: 'Carry: rejects an update if the last round already has an update from the node',
    rule: CARRY,
    current: 9,
    counted: { 9: ['a'] },
    from: 8,
    want: noPlace(8, 9, 'the last round'),
  },

  { name: 'FedBuff: places an on-time update in its own round', rule: FED_BUFF, from: 5, want: 5 },
  {
    name: 'FedBuff: places an update of maximum staleness in the current round',
    rule: FED_BUFF,
    from: 3,
    want: 5,
  },
  {
    name: 'FedBuff: adds an update to a partly filled buffer',
    rule: FED_BUFF,
    counted: { 5: ['b'] },
    from: 5,
    want: 5,
  },
  {
    name: 'FedBuff: uses the next round when the buffer is full',
    rule: FED_BUFF,
    counted: { 5: ['b', 'c'] },
    from: 5,
    want: 6,
  },
  {
    name: 'FedBuff: uses the next round when the buffer already has an update of the node',
    rule: FED_BUFF,
    counted: { 5: ['a'] },
    from: 5,
    want: 6,
  },
  {
    name: 'FedBuff: skips buffers that are full or already contain the node',
    rule: FED_BUFF,
    counted: { 5: ['b', 'c'], 6: ['a'] },
    from: 5,
    want: 7,
  },
  { name: 'FedBuff: uses the next round after a commit', rule: FED_BUFF, is: 'committed', from: 5, want: 6 },
  {
    name: 'FedBuff: places an update in the last round once the previous round is committed',
    rule: FED_BUFF,
    current: 8,
    is: 'committed',
    from: 8,
    want: 9,
  },
  {
    name: 'FedBuff: places an update in its own round when maxStaleness is 0',
    rule: { ...FED_BUFF, maxStaleness: 0 },
    counted: { 5: ['b'] },
    from: 5,
    want: 5,
  },
  {
    name: 'FedBuff: rejects an update older than maxStaleness',
    rule: FED_BUFF,
    from: 2,
    want: noPlace(2, 4, 'because maxStaleness is 2'),
  },
  {
    name: 'FedBuff: rejects an update that a commit has made too stale',
    rule: FED_BUFF,
    is: 'committed',
    from: 3,
    want: noPlace(3, 5, 'because maxStaleness is 2'),
  },
  {
    name: 'FedBuff: rejects an update when all eligible buffers are full',
    rule: FED_BUFF,
    counted: { 5: ['b', 'c'], 6: ['b', 'd'] },
    from: 4,
    want: noPlace(4, 6, 'because maxStaleness is 2'),
  },

  {
    name: 'lost controller: places a late update in the current round',
    rule: CARRY,
    zone: { epoch: 2, isThere: true },
    asked: ['b'],
    from: 3,
    want: 5,
  },
  {
    name: 'lost controller: uses the next round if the node is training with its zone again',
    rule: CARRY,
    zone: { epoch: 2, isThere: true },
    from: 3,
    want: 6,
  },
  {
    name: 'lost controller: uses the next round if the node is waiting for a new controller',
    rule: CARRY,
    zone: { epoch: 2, isThere: false },
    from: 3,
    want: 6,
  },
  {
    name: 'lost controller: places an update in its own round while that round is collecting',
    rule: CARRY,
    zone: { epoch: 2, isThere: true },
    from: 5,
    want: 5,
  },

  {
    name: 'edge controller: keeps a late update in its own round for the hub to place',
    hub: { settledRound: 3, takesLate: true },
    from: 4,
    want: 4,
  },
  {
    name: 'edge controller: rejects an update to a round that the hub has finalized',
    hub: { settledRound: 4, takesLate: true },
    from: 4,
    want: closed(4),
  },
  {
    name: 'edge controller: rejects a late update if the hub drops late updates',
    hub: { settledRound: 3, takesLate: false },
    from: 4,
    want: closed(4),
  },
  {
    name: 'edge controller: rejects an update after a missed quorum if the hub drops late updates',
    hub: { settledRound: 3, takesLate: false },
    is: 'short',
    from: 5,
    want: closed(5),
  },
]

describe('placeDirectUpload', () => {
  it.each(CASES)('$name', ({ from, want, ...situation }) => {
    const campaign = createCampaign(situation)
    const placement = placeDirectUpload(campaign, getRound(campaign, from), 'a')
    expect(placement).toEqual(typeof want === 'number' ? { round: want } : { refusal: want })
  })
})

describe('findExcludedMembers', () => {
  it.each([
    { name: 'excludes no member when all fit in one round', counted: {}, want: { counted: [], apart: [] } },
    {
      name: 'defers a member that already has an update in the target round',
      counted: { 5: ['a'] },
      want: { counted: ['a'], apart: ['a'] },
    },
    {
      name: 'drops a member that already has an update in every round',
      counted: { 5: ['a'], 6: ['a'] },
      lastRound: 6,
      want: { counted: ['a'], apart: [] },
    },
    {
      name: 'returns undefined when no member fits into any round',
      counted: { 5: NODES },
      lastRound: 5,
      want: undefined,
    },
  ])('$name', ({ want, ...situation }) => {
    const campaign = createCampaign({ rule: CARRY, ...situation })
    expect(findExcludedMembers(campaign, getRound(campaign, 4), NODES)).toEqual(want)
  })
})

describe('findLostUpdates', () => {
  const present = { epoch: 2, isThere: true }
  it.each([
    {
      name: 'returns updates accepted by an earlier edge controller',
      zone: present,
      kept: { 3: 1, 4: 1 },
      want: [3, 4],
    },
    {
      name: 'returns updates when no edge controller is available',
      zone: { epoch: 2, isThere: false },
      kept: { 4: 2 },
      want: [4],
    },
    { name: 'skips updates held by the current controller', zone: present, kept: { 4: 2 }, want: [] },
    { name: 'skips updates that a collecting round will request', zone: present, kept: { 5: 1 }, want: [] },
    {
      name: 'returns the update of a node that is not in the current attempt',
      zone: present,
      kept: { 5: 1 },
      asked: ['b'],
      want: [5],
    },
  ])('$name', ({ want, ...situation }) => {
    expect(findLostUpdates(createCampaign({ rule: CARRY, ...situation }), 'a')).toEqual(want)
  })
})

describe('placeUpdate, for any arrival order', () => {
  const digest = `sha256:${'0'.repeat(64)}`
  const arrivals = fc.array(
    fc.record({ name: fc.constantFrom(...NODES, 'e'), from: fc.integer({ min: 3, max: 5 }) }),
  )

  /** Places the updates in order, and calls `inspect` before each one. */
  function arrive(
    sent: readonly { readonly name: string; readonly from: number }[],
    inspect: (campaign: CampaignView, counted: CountedUpdates) => void,
  ): CountedUpdates {
    const counted = new CountedUpdates()
    const campaign = { ...createCampaign({ rule: FED_BUFF }), counted }
    for (const { name, from } of sent) {
      inspect(campaign, counted)
      const placement = placeUpdate(campaign, getRound(campaign, from), name)
      if ('refusal' in placement) continue
      expect(counted.get(placement.round).has(name)).toBe(false)
      expect(placement.round - from).toBeLessThanOrEqual(2)
      const facts = { digest, size: 16, samples: 1, steps: 1, loss: 0, acceptedMs: 0 }
      counted.add(from, { participant: name, countsIn: placement.round, ...facts })
    }
    return counted
  }

  it('never overfills a buffer, never counts a node twice in a round, and never exceeds maxStaleness', async () => {
    await fc.assert(
      fc.property(arrivals, (sent) => {
        const counted = arrive(sent, () => undefined)
        for (let round = 1; round < 12; round++) expect(counted.get(round).size).toBeLessThanOrEqual(2)
      }),
    )
  })

  it('keeps rejecting an update once it is too late', async () => {
    await fc.assert(
      fc.property(arrivals, (sent) => {
        let late = false
        arrive(sent, (campaign) => {
          const placement = placeUpdate(campaign, getRound(campaign, 4), 'a')
          if (late) expect(placement).toHaveProperty('refusal')
          late ||= 'refusal' in placement
        })
      }),
    )
  })
})

describe('isLate', () => {
  it.each([
    {
      name: 'is true when the round is over and no later round accepts the update',
      situation: {},
      round: 4,
      want: true,
    },
    { name: 'is false while the round is collecting', situation: {}, round: 5, want: false },
    { name: 'is false between two attempts', situation: { is: 'short' }, round: 5, want: false },
    { name: 'is false when the update is carried over', situation: { rule: CARRY }, round: 4, want: false },
  ] as const)('$name', ({ situation, round, want }) => {
    const campaign = createCampaign(situation)
    expect(isLate(campaign, getRound(campaign, round), 'a')).toBe(want)
  })
})

describe('toLateRule', () => {
  const fedBuff = { type: 'FedBuff', bufferSize: 4, maxStaleness: 7, serverLearningRate: 1 } as const

  it.each([
    { of: fedBuff, late: LateUpdates.DROP, are: { bufferSize: 4, maxStaleness: 7, isDiscounted: false } },
    { of: { type: 'FedAvg' } as const, late: LateUpdates.DROP, are: undefined },
    { of: { type: 'FedAvg' } as const, late: LateUpdates.CARRY, are: CARRY },
    { of: { type: 'FedAvg' } as const, late: LateUpdates.DISCOUNT, are: { ...CARRY, isDiscounted: true } },
  ])(
    'returns the expected rule (rule: $are, strategy: $of.type, late-update policy: $late)',
    ({ of, late, are }) => {
      expect(toLateRule(of, late)).toEqual(are)
    },
  )
})
