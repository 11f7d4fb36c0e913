import { describe, expect, it } from 'vitest'
import { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import {
  CampaignSizes,
  type NodeFacts,
  RoundState_Phase as Phase,
} from '#federation/wire/generated/tributary.ts'
import { aHubState, aNode, aParticipant, aPod, aRoundState, T0 } from '#operator/testing/builders.ts'
import { aFleet, type FleetOptions, nameNodes, someFacts } from '#operator/testing/planning.ts'
import { decide } from '../decide.ts'
import { deriveEvents } from '../status/events.ts'
import type { Observation } from '../types.ts'

/** The draws of release 0.2.0 in rounds 1, 2 and 40. */
const RELEASED_DRAWS = [
  ['n00008', 'n00059', 'n00097'],
  ['n00037', 'n00059', 'n00094'],
  ['n00003', 'n00074', 'n00097'],
]
const HOUR = 3_600_000
const RANDOM = { selection: { type: 'Random' } }
const UTILITY = { selection: { type: 'Utility' } }
const SLOW_UPLOAD = { bandwidth: '1M', uploadBandwidth: '2500' }
const NIGHT = { windows: [{ schedule: '0 22 * * *', durationSeconds: 28_800, timeZone: 'Asia/Seoul' }] }

function run(observed: Observation) {
  const decision = decide(observed)
  const status = FederatedRoundStatus.parse(decision.status)
  const [plan] = decision.actions.flatMap((action) => (action.kind === 'applyCampaign' ? [action.plan] : []))
  return {
    ...decision,
    status,
    plan,
    asked: plan?.round?.participants,
    pods: decision.actions.flatMap((action) => (action.kind === 'createPod' ? [action.pod.node] : [])),
    available: status.conditions?.find(({ type }) => type === 'ParticipantsAvailable'),
    failure: status.conditions?.find(({ type, status }) => type === 'Failed' && status === 'True')?.reason,
  }
}

const plan = (options: FleetOptions, changes?: Partial<Observation>) => run(aFleet(options, changes))

/** Reconciles at each time with only the status of the previous one, as a restarted operator would. */
function replay(steps: [time: string, observed: Observation][]) {
  let status: FederatedRoundStatus | undefined
  return steps.map(([time, observed]) => {
    const result = run({ ...observed, now: Date.parse(time), campaign: { ...observed.campaign, status } })
    status = result.status
    return result
  })
}

describe('a random draw', () => {
  it.each([{}, RANDOM])('with %j is that of earlier releases', (fields) => {
    const draws = [undefined, 1, 39].map(
      (done) =>
        plan({ nodes: nameNodes(100), participants: { perRound: 3, ...fields }, ...(done && { done }) })
          .asked,
    )
    expect(draws).toEqual(RELEASED_DRAWS)
  })

  it('without the new fields asks slow nodes, and adds nothing to plan or status', () => {
    const { asked, plan: sent, status } = plan({ links: { a: SLOW_UPLOAD } }, { planning: undefined })
    expect(asked).toEqual(['a', 'b', 'c'])
    expect(JSON.stringify([sent, status])).not.toMatch(/tracksNodes|enoughUpdates|probing|excluded|nextStart/)
  })

  it.each([
    [10, 1.3, 13],
    [10, 1.1, 11],
    [3, 1.01, 4],
    [10, 3, 20],
  ])('of %d over-provisioned by %d asks %d of 20 nodes', (perRound, overProvision, count) => {
    const round = plan({ nodes: nameNodes(20), participants: { perRound, overProvision } }).plan?.round
    expect([round?.participants.length, round?.enoughUpdates]).toEqual([count, perRound])
  })

  it('counts the nodes that were cut off in the history and the event', () => {
    const current = aRoundState({ phase: Phase.DONE, received: 2, wanted: 2, cutOff: 1 })
    const { status } = plan(
      { participants: { perRound: 2, overProvision: 1.5 } },
      { hub: aHubState({ current }) },
    )
    expect(status.history?.[0]?.cutOff).toBe(1)
    const event = deriveEvents(undefined, status).find(({ reason }) => reason === 'RoundDone')
    expect(event?.note).toContain('merged 2 of 2 updates, and cut off 1 more')
  })

  it('does not call a node late that was cut off', () => {
    const current = aRoundState({ phase: Phase.EVALUATING, participants: ['a', 'b'], enoughUpdates: 2 })
    const hub = aHubState({ current, participants: [aParticipant('a', { cutOff: true }), aParticipant('b')] })
    const result = plan(
      { participants: { perRound: 2, overProvision: 1.5 } },
      { hub, pods: [aPod('a'), aPod('b')] },
    )
    expect(result.status.participants).toMatchObject([{ node: 'b', reason: 'Late' }])
    expect(result.plan?.round?.enoughUpdates).toBe(2)
  })
})

describe('a slow node', () => {
  const measured = (node: string, seconds: number[], askedRound = 5) =>
    someFacts(node, { seconds, askedRound })

  it('is not asked, gets no pod, and the status says why', () => {
    const { asked, pods, status, available } = plan({ links: { a: SLOW_UPLOAD }, participants: RANDOM })
    expect([asked, pods, status.excluded]).toEqual([['b', 'c'], ['b', 'c'], { TooSlow: 1 }])
    const message = 'uploading 6.7 MB at 2.5 kB/s takes 44 min, the deadline is 10 min; Int4 would take 2 min'
    expect(status.participants).toEqual([{ node: 'a', reason: 'TooSlow', message }])
    expect(available?.message).toBe('2 of 3 matching nodes can train, a round needs 2; not asked: 1 TooSlow')
  })

  it('is known only after the hub has compiled the model, so no pod precedes that', () => {
    const result = plan(
      { links: { a: { bandwidth: '1M' } }, participants: RANDOM },
      { planning: { nodes: [] } },
    )
    expect(result).toMatchObject({ pods: [], plan: { round: undefined, tracksNodes: true } })
    expect(result.status.conditions?.[1]).toMatchObject({ type: 'ModelReady', reason: 'ModelCompiling' })
    expect(result.status.waitingSince).toBeUndefined()
  })

  it.each([{}, NIGHT])('is not judged by guessed sizes, with %j', (fields) => {
    const options = { links: { a: SLOW_UPLOAD }, participants: { ...RANDOM, ...fields } }
    const result = plan(options, { planning: { nodes: [] } })
    expect(result.plan).toMatchObject({ round: undefined, tracksNodes: true })
    expect(JSON.stringify(result.status)).not.toContain('TooSlow')
  })

  it("is no part of its zone's quorum while it is probed", () => {
    const nodes = ['a', 'b', 'c'].map((name) => aNode(name, { labels: { site: 'north', zone: 'east' } }))
    const spec = { hierarchy: { type: 'Zones', zones: { nodeLabel: 'zone', minUpdates: '100%' } } }
    const result = plan({ facts: [measured('a', [600])], participants: RANDOM, spec, done: 30 }, { nodes })
    expect([result.asked?.length, result.plan?.tiers[0]?.minimumUpdates]).toEqual([3, 2])
  })

  it('that the last round found slow leaves the condition True', () => {
    const facts = [
      measured('a', [600]),
      measured('b', [600]),
      someFacts('d', undefined, { power: { onMains: false, chargePercent: 1 } }),
    ]
    const hub = aHubState({ current: aRoundState({ phase: Phase.EVALUATING }) })
    const options = { nodes: ['a', 'b', 'c', 'd'], facts, participants: { ...RANDOM, minCharge: '40%' } }
    expect(plan(options, { hub }).available?.status).toBe('True')
    expect(plan({ ...options, done: 1 }).available?.reason).toBe('LowCharge')
  })

  it('is asked with Int4', () => {
    const spec = { transfer: { upload: { codec: { type: 'Int4' } } } }
    expect(plan({ links: { a: SLOW_UPLOAD }, participants: RANDOM, spec }).asked).toEqual(['a', 'b', 'c'])
  })

  it("must make its zone's deadline", () => {
    const nodes = [aNode('a', { labels: { node: 'a', zone: 'east' } }), aNode('b'), aNode('c')]
    const spec = { hierarchy: { type: 'Zones', zones: { nodeLabel: 'zone' } } }
    const options = { links: { a: { bandwidth: '25k' } }, participants: RANDOM }
    expect(plan(options, { nodes }).asked).toEqual(['a', 'b', 'c'])
    expect(plan({ ...options, spec }, { nodes }).asked).toEqual(['b', 'c'])
  })

  it('that the quorum needs blocks the campaign before any pod exists, unless the sizes fit', () => {
    const fleet = aFleet({ links: { a: SLOW_UPLOAD, b: SLOW_UPLOAD }, participants: RANDOM })
    const [first, last] = replay([
      ['2026-01-01T00:00Z', fleet],
      ['2026-01-01T01:00Z', fleet],
    ])
    expect(first).toMatchObject({
      pods: [],
      asked: undefined,
      available: { status: 'False', reason: 'TooSlow' },
    })
    expect(last?.failure).toBe('StartDeadlineExceeded')
    const sizes = CampaignSizes.fromPartial({ parameterBytes: 4000, trainableBytes: 4000, graphBytes: 6e6 })
    expect(run({ ...fleet, planning: { nodes: [], sizes } }).asked).toEqual(['a', 'b', 'c'])
  })

  it.each([
    [[600], false],
    [[20, 600], true],
    [[600, 20, 600], false],
    [[600, 20, 20], true],
  ])('with the times %j is asked: %s', (seconds, isAsked) => {
    const { status } = plan({ facts: [measured('a', seconds)], participants: RANDOM, done: 5 })
    expect(status.excluded).toEqual(isAsked ? undefined : { TooSlow: 1 })
  })

  it('is asked once a measured time has replaced the estimate', () => {
    const options = { links: { a: SLOW_UPLOAD }, facts: [measured('a', [30])], participants: RANDOM, done: 5 }
    expect(plan(options).asked).toEqual(['a', 'b', 'c'])
  })

  it('is asked again if the quorum needs it', () => {
    const facts = [measured('a', [600]), measured('b', [600])]
    const { asked, available } = plan({ facts, participants: RANDOM, done: 5 })
    expect(asked).toEqual(['a', 'b', 'c'])
    expect(available?.message).toContain('2 that missed the deadline are asked again')
  })

  it.each([
    ['one that waited longer', 'd', { seconds: [600, 600] }],
    ['one that passed its probe', 'a', { seconds: [600, 600, 9], updateRound: 5 }],
  ])('is probed after %s', (_, first, history) => {
    const facts = [someFacts('a', { ...history, askedRound: 5 }), measured('d', [600], 3)]
    const options = { nodes: ['a', 'b', 'd'], participants: { ...RANDOM, perRound: 1 }, done: 30 }
    const spec = { completion: { minUpdates: 1 } }
    expect(plan({ ...options, facts, spec }).plan?.round?.probing?.nodes).toEqual([first])
  })

  it('is never probed if its link is hopeless, and loses its pod', () => {
    const current = aRoundState({ round: 39, phase: Phase.DONE })
    const participants = [aParticipant('a', { connected: true, idleRounds: 9 })]
    const options = { links: { a: SLOW_UPLOAD }, participants: RANDOM }
    const { asked, actions } = plan(options, { hub: aHubState({ current, participants }), pods: [aPod('a')] })
    expect(asked).toEqual(['b', 'c'])
    expect(actions).toContainEqual(expect.objectContaining({ kind: 'deletePod', name: aPod('a').name }))
  })

  it('is probed despite its link if it has recently made the deadline', () => {
    const options = {
      links: { a: SLOW_UPLOAD },
      facts: [measured('a', [30, 600, 600])],
      participants: RANDOM,
    }
    expect(plan({ ...options, done: 39 }).plan?.round?.probing?.nodes).toEqual(['a'])
  })

  it('gets the whole deadline in the next round if it missed only one and its place is empty', () => {
    const nodes = nameNodes(20)
    const facts = nodes.map((node, index) => measured(node, [index < 2 ? 30 : 600], 1))
    const getProbing = (fields: object) =>
      plan({ nodes, facts, participants: { ...RANDOM, ...fields }, done: 1 }).plan?.round?.probing
    expect(getProbing({})).toEqual({ nodes: nodes.slice(2), waitSeconds: 600 })
    expect(getProbing({ perRound: 2 })).toEqual({ nodes: nodes.slice(2, 4), waitSeconds: 30 })
  })

  it('is probed at doubling intervals, then in every tenth round', () => {
    const probed = [2]
    for (let done = 2; done < 40; done++) {
      const facts = [measured('a', [600, 600], probed.at(-1))]
      if (plan({ facts, participants: RANDOM, done }).plan?.round?.probing) probed.push(done + 1)
    }
    expect(probed).toEqual([2, 4, 8, 16, 20, 30, 40])
  })

  it.each([
    { what: 'as long as the others', waitSeconds: 12 },
    { what: 'its last good time', seconds: [40, 600, 600], waitSeconds: 40 },
    { what: 'time for the deltas that it lacks', type: 'Int4', waitSeconds: 75 },
    { what: 'time for them on its link', type: 'Int4', links: { a: { bandwidth: '100k' } }, waitSeconds: 55 },
  ])('that is probed gets $what', ({ seconds = [600, 600], type = 'Full', links = {}, waitSeconds }) => {
    const slow = someFacts('a', { seconds, askedRound: 30, updateRound: 27 })
    const facts = [slow, measured('b', [7]), measured('c', [11.5])]
    const spec = { transfer: { upload: { codec: { type: 'Int4' } }, download: { type } } }
    const { round } = plan({ facts, links, spec, participants: RANDOM, done: 39 }).plan ?? {}
    expect(round).toMatchObject({ participants: ['a', 'b', 'c'], probing: { nodes: ['a'], waitSeconds } })
  })

  it('whose late update is accepted counts while the retry backs off', () => {
    const facts = ['a', 'b', 'c'].map((node) => measured(node, [600], 1))
    const current = aRoundState({ round: 1, phase: Phase.SHORT, closedUnixMs: T0 + HOUR })
    const participants = ['a', 'b'].map((node) => aParticipant(node, { round: 1, updateAccepted: true }))
    const { available } = plan({ facts, participants: RANDOM }, { hub: aHubState({ current, participants }) })
    expect(available?.status).toBe('True')
  })

  it('is probed in a retry, because the others may be failing', () => {
    const facts = [measured('a', [600, 600], 1)]
    const current = aRoundState({ round: 1, phase: Phase.SHORT, received: 0, closedUnixMs: T0 - HOUR })
    const { asked } = plan({ facts, participants: RANDOM }, { hub: aHubState({ current }) })
    expect(asked).toEqual(['a', 'b', 'c'])
  })
})

it.each<FleetOptions>([
  { links: { a: SLOW_UPLOAD, b: SLOW_UPLOAD }, participants: RANDOM },
  { links: { a: { bandwidth: '1M', bytesPerDay: '1M' }, b: { bandwidth: '1M', bytesPerDay: '1M' } } },
  {
    participants: { minCharge: '40%' },
    facts: ['a', 'b'].map((node) =>
      someFacts(node, undefined, { power: { onMains: false, chargePercent: 3 } }),
    ),
  },
])('places an edge controller on a node that is asked, if one may run it: %j', (options) => {
  const getHosts = (controller: object) => {
    const spec = { hierarchy: { type: 'Zones', zones: { nodeLabel: 'site', controller } } }
    const fleet = aFleet({ ...options, nodes: ['a', 'b', 'c', 'd'], spec })
    const campaigns = nameNodes(10).map((uid) => ({ ...fleet.campaign, uid }))
    return new Set(campaigns.map((campaign) => run({ ...fleet, campaign }).status.tiers?.[0]?.node))
  }
  expect(getHosts({})).toEqual(new Set(['c', 'd']))
  expect(getHosts({ nodeSelector: { matchLabels: { node: 'a' } } })).toEqual(new Set(['a']))
})

describe('Utility', () => {
  const nodes = nameNodes(100)
  const known = (node: string, changes = {}) =>
    someFacts(node, { seconds: [10], loss: 1, samples: 100, askedRound: 1, updateRound: 1, ...changes })
  const participants = { perRound: 10, ...UTILITY }

  /** The share of the places in 20 rounds that go to the first half of the nodes. */
  function getShare(facts: NodeFacts[]): number {
    const asked = Array.from(
      { length: 20 },
      (_, round) => plan({ nodes, facts, participants, done: 100 + round }).asked,
    )
    expect(asked.map((each) => new Set(each).size)).toEqual(Array(20).fill(10))
    return asked.flat().filter((node = '') => node < 'n00050').length / 200
  }

  it.each([{ loss: 3 }, { samples: 300 }, { seconds: [2] }])('prefers nodes with %j', (better) => {
    const facts = nodes.map((node, index) => known(node, { askedRound: 90, ...(index < 50 && better) }))
    expect(getShare(facts)).toBeGreaterThan(0.8)
  })

  it('keeps a fifth of the places for nodes that it has never asked', () => {
    expect(getShare(nodes.slice(50).map((node) => known(node)))).toBe(0.2)
  })

  it('does not keep exploring nodes that fail', () => {
    const facts = nodes.map((node, index) => (index < 50 ? someFacts(node, { askedRound: 90 }) : known(node)))
    expect(getShare(facts)).toBeLessThan(0.1)
  })

  it('draws the same from the same facts in any order', () => {
    const facts = nodes.map((node, index) => known(node, { loss: index % 7, seconds: [1 + (index % 5)] }))
    const { asked } = plan({ nodes, facts, participants, done: 3 })
    expect(
      plan({ nodes: nodes.toReversed(), facts: facts.toReversed(), participants, done: 3 }).asked,
    ).toEqual(asked)
    expect(plan({ nodes, facts, participants, done: 4 }).asked).not.toEqual(asked)
  })

  it.each([1e300, -5, 0, undefined])('fills the round although all nodes report the loss %s', (loss) => {
    const facts = nodes.map((node) => known(node, { loss, samples: 1e9 }))
    expect(plan({ nodes, facts, participants, done: 3 }).asked).toHaveLength(10)
  })
})

describe('a data allowance', () => {
  const link = { bandwidth: '1M', bytesPerDay: '50M' }
  const used = (node: string, ...entries: [megabytes: number, hour: number][]) =>
    someFacts(node, undefined, {
      usage: entries.map(([size, hour]) => ({ bytes: size * 1e6, expiresUnixMs: T0 + hour * HOUR })),
    })

  it('excludes a node until enough of its bytes have expired', () => {
    const facts = [used('a', [99, 0], [5, 2], [20, 3], [20, 9]), used('b', [30, 1])]
    const { asked, status } = plan({ links: { a: link, b: link }, facts })
    expect(asked).toEqual(['b', 'c'])
    const message =
      'used 45 MB of 50 MB in the last day for rounds and rollouts, and a round needs 20 MB; available again at 2026-01-01T03:00:00Z'
    expect(status.participants).toEqual([{ node: 'a', reason: 'DataAllowanceUsed', message }])
  })

  it('pauses the campaign until a quorum has allowance again', () => {
    const fleet = aFleet({
      links: { a: link, b: link, c: link },
      facts: [used('a', [50, 9]), used('b', [50, 2]), used('c', [50, 5])],
    })
    const [, paused, started] = replay([
      ['2026-01-01T00:00Z', fleet],
      ['2026-01-01T04:59Z', fleet],
      ['2026-01-01T05:00Z', fleet],
    ])
    expect(paused).toMatchObject({
      requeueAfterMs: 60_000,
      status: { nextStart: '2026-01-01T05:00:00Z' },
      available: { reason: 'DataAllowanceUsed' },
    })
    expect([started?.asked, started?.status.nextStart]).toEqual([['b', 'c'], undefined])
  })

  it('frees the pods while the campaign waits for it', () => {
    const options = { links: { a: link, b: link }, facts: [used('a', [50, 9]), used('b', [50, 9])], done: 1 }
    expect(plan(options, { pods: [aPod('a')] }).actions.map(({ kind }) => kind)).toEqual(['deletePod'])
  })

  it('keeps the pod of a straggler while the campaign waits for it', () => {
    const options = { links: { a: link, b: link }, facts: [used('a', [50, 9]), used('b', [50, 9])], done: 1 }
    const hub = aHubState({
      current: aRoundState({ phase: Phase.DONE }),
      participants: [aParticipant('a', { trainsFrom: 1 })],
    })
    const { actions, available } = plan(options, { hub, pods: [aPod('a')] })
    expect([available?.reason, actions]).toEqual(['DataAllowanceUsed', []])
  })

  it.each([
    [{}, 600_000],
    [{ minCharge: '40%' }, 15_000],
  ])('is awaited with %j in steps of %d ms', (participants, delay) => {
    const facts = [used('a', [50, 9]), used('b', [50, 9])]
    expect(plan({ links: { a: link, b: link }, facts, participants }).requeueAfterMs).toBe(delay)
  })

  it('that never holds a round lets the start deadline run', () => {
    const small = { ...link, bytesPerDay: '10M' }
    const fleet = aFleet({ links: { a: small, b: small } })
    const [first, last] = replay([
      ['2026-01-01T00:00Z', fleet],
      ['2026-01-01T01:00Z', fleet],
    ])
    expect(first?.available?.reason).toBe('DataAllowanceTooSmall')
    expect(first?.available?.message).toContain(
      'a: a round needs 20 MB, more than the 10 MB of link.bytesPerDay',
    )
    expect(last?.failure).toBe('StartDeadlineExceeded')
  })

  it('that the running round has used up is no shortage', () => {
    const options = { links: { a: link, b: link }, facts: [used('a', [50, 9]), used('b', [50, 9])] }
    const { available, status } = plan(options, { hub: aHubState({ current: aRoundState() }) })
    expect([available?.status, status.excluded]).toEqual(['True', undefined])
  })
})

describe('minCharge', () => {
  const participants = { minCharge: '40%' }
  const powered = (node: string, chargePercent: number, onMains = false) =>
    someFacts(node, undefined, { power: { chargePercent, onMains } })

  it('excludes only nodes on battery with less', () => {
    const facts = [powered('a', 39), powered('b', 40), powered('c', 5, true)]
    const { asked, status, available } = plan({ nodes: ['a', 'b', 'c', 'd'], facts, participants })
    expect(asked).toEqual(['b', 'c', 'd'])
    expect(status.participants).toEqual([
      { node: 'a', reason: 'LowCharge', message: 'the battery is at 39%, minCharge is 40%' },
    ])
    expect(available?.message).toContain('minCharge does not apply to 1 that report no battery charge')
  })

  it('stops the start deadline without resetting it', () => {
    const missing = aFleet({ nodes: ['a'], participants })
    const empty = aFleet({ facts: [powered('a', 1), powered('b', 1)], participants })
    const results = replay([
      ['2026-01-01T00:00Z', missing],
      ['2026-01-01T00:40Z', empty],
      ['2026-01-03T00:00Z', { ...empty, hub: { kind: 'unreachable', message: 'down' }, planning: undefined }],
      ['2026-01-05T00:00Z', missing],
      ['2026-01-05T00:19Z', missing],
      ['2026-01-05T00:20Z', missing],
    ])
    const reasons = [
      'NotEnoughNodes',
      'LowCharge',
      'HubUnreachable',
      'NotEnoughNodes',
      'NotEnoughNodes',
      'StartDeadlineExceeded',
    ]
    expect(results.map(({ available }) => available?.reason)).toEqual(reasons)
  })

  it('keeps the status of 10,000 nodes small', () => {
    const nodes = nameNodes(10_000)
    const { status } = plan({ nodes, facts: nodes.map((node) => powered(node, 1)), participants })
    expect([status.excluded, status.participants?.length]).toEqual([{ LowCharge: 10_000 }, 50])
    expect(JSON.stringify(status).length).toBeLessThan(10_000)
  })
})

describe('windows', () => {
  const vienna = (schedule: string, durationSeconds: number) => ({
    schedule,
    durationSeconds,
    timeZone: 'Europe/Vienna',
  })
  const utc = (schedule: string, durationSeconds: number) => ({ schedule, durationSeconds })

  it.each([
    ['before it opens', NIGHT.windows, '2026-01-01T12:59Z', '2026-01-01T13:00:00Z'],
    ['as it opens', NIGHT.windows, '2026-01-01T13:00Z', undefined],
    ['while both deadlines fit', NIGHT.windows, '2026-01-01T20:48Z', undefined],
    ['when they no longer fit', NIGHT.windows, '2026-01-01T20:49Z', '2026-01-02T13:00:00Z'],
    [
      'across windows that touch',
      [utc('0 1 * * *', 3600), utc('0 2 * * *', 3600)],
      '2026-01-01T01:59Z',
      undefined,
    ],
    ['in windows that never close', [utc('* * * * *', 60)], '2026-01-01T01:59:59Z', undefined],
    ['early in a short window', [utc('0 1 * * *', 120)], '2026-01-01T01:01Z', undefined],
    ['late in a short window', [utc('0 1 * * *', 120)], '2026-01-01T01:01:01Z', '2026-01-02T01:00:00Z'],
    ['before summer time', [vienna('0 22 * * *', 3600)], '2026-03-28T23:00Z', '2026-03-29T20:00:00Z'],
    ['before a skipped hour', [vienna('30 2 * * *', 3600)], '2026-03-29T00:00Z', '2026-03-29T01:00:00Z'],
    ['in a repeated hour', [vienna('30 2 * * *', 1800)], '2026-10-25T01:10Z', '2026-10-26T01:30:00Z'],
  ])('decide the next start %s', (_, windows, time, nextStart) => {
    const { status, asked } = plan({ participants: { windows } }, { now: Date.parse(time) })
    expect([status.nextStart, asked === undefined]).toEqual([nextStart, nextStart !== undefined])
  })

  it.each([
    [utc('0 0-5 * * *', 3600), 3600, '04:58'],
    [utc('* 0-5 * * *', 60), 600, '05:48'],
    [utc('* 0-5 * * *', 60), 3600, '04:58'],
    [utc('* 0-1 * * *', 14_400), 7200, '03:57'],
    [utc('0 0-5 * * *', 3600), 28_800, '03:00'],
  ])('that join, such as %j, start the last round of %d s at %s', (window, deadlineSeconds, time) => {
    const options = { participants: { windows: [window] }, spec: { completion: { deadlineSeconds } } }
    const [last, late] = [0, 1000].map((ms) => plan(options, { now: Date.parse(`2026-01-01T${time}Z`) + ms }))
    expect([last?.asked?.length, late?.status.nextStart]).toEqual([3, '2026-01-02T00:00:00Z'])
    const warning = /outlast a window of (\d+) s/.exec(last?.available?.message ?? '')
    expect(warning?.[1]).toBe(deadlineSeconds > 21_600 ? '21600' : undefined)
  })

  it('hide nodes that are switched off, but not that too few nodes match', () => {
    const getReason = (nodes: Observation['nodes']) =>
      plan({ participants: NIGHT }, { nodes }).available?.reason
    expect(getReason([aNode('a'), aNode('b', { ready: 'Unknown' })])).toBe('OutsideWindow')
    expect(getReason([aNode('a')])).toBe('NotEnoughNodes')
  })

  it('leave time for a survey', () => {
    const fleet = aFleet({ participants: NIGHT }, { now: Date.parse('2026-01-01T20:40Z') })
    const model = fleet.model && { ...fleet.model, survey: { columns: 3, classes: 0 } }
    expect([run(fleet).asked?.length, run({ ...fleet, model }).asked]).toEqual([3, undefined])
  })

  it('free the pods, explain every node, and emit one Normal event', () => {
    const { status, actions, available } = plan({ participants: NIGHT, done: 1 }, { pods: [aPod('a')] })
    expect(actions.map(({ kind }) => kind)).toEqual(['deletePod'])
    expect([status.phase, status.excluded, available?.reason]).toEqual([
      'Waiting',
      { OutsideWindow: 3 },
      'OutsideWindow',
    ])
    expect(status.participants?.[0]?.message).toBe('the next window opens at 2026-01-01T13:00:00Z')
    const events = deriveEvents(plan({ done: 1 }).status, status)
    expect(events).toMatchObject([{ type: 'Normal', reason: 'OutsideWindow' }])
  })

  it('let a running round finish, but delay its retry', () => {
    const at = (phase: Phase) =>
      plan({ participants: NIGHT }, { hub: aHubState({ current: aRoundState({ phase }) }) })
    expect([at(Phase.COLLECTING).asked?.length, at(Phase.COLLECTING).status.excluded]).toEqual([3, undefined])
    expect([at(Phase.SHORT).asked, at(Phase.SHORT).available?.reason]).toEqual([undefined, 'OutsideWindow'])
  })

  it('withdraw a first round that the hub has not opened in time', () => {
    expect(plan({ participants: NIGHT }, { hub: aHubState() }).plan).toMatchObject({ round: undefined })
  })

  it('count only their own time towards the start deadline, even if no operator saw them close', () => {
    const fleet = aFleet({ nodes: ['a'], participants: NIGHT })
    const times = ['01T00:00', '01T20:30', '02T13:00', '02T13:29', '02T13:30']
    const results = replay(times.map((time) => [`2026-01-${time}Z`, fleet]))
    expect(results.map(({ failure }) => failure)).toEqual([...Array<undefined>(4), 'StartDeadlineExceeded'])
    expect(results[2]?.status.waitedSeconds).toBe(1800)
  })

  it.each([
    [
      { ...utc('0 1 * * *', 60), timeZone: 'Asia/Soul' },
      'windows[0]: schedule "0 1 * * *" in time zone "Asia/Soul": unknown time zone; expected an IANA name such as Europe/Vienna; waiting until 2026-01-01T01:00:10Z, then failing (startDeadlineSeconds)',
    ],
    [utc('0 1 30 2 *', 60), 'windows[0]: schedule "0 1 30 2 *" never fires'],
  ])('that cannot open, such as %j, are reported', (window, message) => {
    const { available, actions } = plan({ participants: { windows: [window] } })
    expect([available?.reason, actions]).toEqual(['WindowInvalid', []])
    expect(available?.message).toContain(message)
  })
})
