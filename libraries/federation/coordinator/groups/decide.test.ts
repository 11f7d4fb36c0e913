import { describe, expect, it } from 'vitest'
import { decideMasking, type GroupFacts, type MaskingFacts, type MemberFacts } from './decide.ts'

/** An attempt from 0 to 800: a member has 200 to send, and 30 to reconnect. */
const FACTS: MaskingFacts = {
  minMembers: 5,
  maxMembers: 32,
  minimumUpdates: 5,
  secured: 0,
  groups: [],
  ready: [],
  awaited: [],
  attemptMs: 800,
  deadlineMs: 800,
  availableMs: 0,
  graceMs: 30,
}

const ready = (count: number, sinceMs = 0) =>
  Array.from({ length: count }, (_, at) => ({ node: `n${String(at).padStart(3, '0')}`, sinceMs }))

const MEMBERS: Record<string, Partial<MemberFacts>> = {
  R: { hasResponded: true },
  /** Has responded and disconnected. */
  r: { hasResponded: true, isConnected: false },
  W: {},
  w: { isConnected: false },
  F: { hasFailed: true },
  /** Is uploading. */
  U: { receivedMs: 550 },
}

/** Each letter is a member, whose name is its position. */
function group(state: GroupFacts['state'], letters: string, id = 'g'): GroupFacts {
  const base = { hasResponded: false, hasFailed: false, isConnected: true, lastSeenMs: 0, receivedMs: 0 }
  const members = Array.from(letters, (letter, at) => ({ ...base, ...MEMBERS[letter], node: String(at) }))
  return { id, state, threshold: Math.floor((2 * letters.length) / 3) + 1, sinceMs: 0, members }
}

function decide(changes: Partial<MaskingFacts>, nowMs: number): string {
  const decision = decideMasking({ ...FACTS, ...changes }, nowMs)
  if (decision.act === 'wait') return `wait until ${decision.wakeAtMs}`
  if (decision.act === 'form') return `form ${decision.groups.map(({ length }) => length).join()}`
  const nodes = decision.act === 'dissolve' ? decision.stalled : decision.nodes
  return `${decision.act} ${decision.id} ${nodes.join('')}`.trim()
}

describe('forming', () => {
  it.each<[string, Partial<MaskingFacts>, number, string]>([
    ['at once if nobody is awaited', { ready: ready(5) }, 1, 'form 5'],
    ['never below minMembers', { ready: ready(4), minimumUpdates: 1 }, 700, 'wait until Infinity'],
    [
      'never below the quorum',
      { ready: ready(5), minimumUpdates: 6, awaited: [{}] },
      700,
      'wait until Infinity',
    ],
    ['with the quorum of earlier groups', { ready: ready(5), minimumUpdates: 10, secured: 5 }, 1, 'form 5'],
    ['not before half of the deadline', { ready: ready(5), awaited: [{}] }, 1, 'wait until 400'],
    ['at half of the deadline', { ready: ready(5), awaited: [{}] }, 400, 'form 5'],
    ['later if training is slow', { ready: ready(5, 600), awaited: [{}] }, 600, 'wait until 650'],
    [
      'soon after a group has ended',
      { ready: ready(5), awaited: [{ releasedMs: 100 }] },
      100,
      'wait until 130',
    ],
    ['once a probe has had its time', { ready: ready(5), awaited: [{ untilMs: 50 }] }, 1, 'wait until 50'],
    ['at once with enough updates', { ready: ready(6), enoughUpdates: 6, awaited: [{}] }, 1, 'form 6'],
    [
      'no more after enough updates',
      { ready: ready(5), enoughUpdates: 6, secured: 6 },
      1,
      'wait until Infinity',
    ],
    ['two equal groups of 33 nodes', { ready: ready(33) }, 1, 'form 16,17'],
    ['four groups of 100 nodes', { ready: ready(100) }, 1, 'form 25,25,25,25'],
    ['without the nodes that fit nowhere', { ready: ready(39), minMembers: 20 }, 1, 'form 32'],
    [
      'not if the quorum needs them',
      { ready: ready(39), minMembers: 20, minimumUpdates: 33 },
      1,
      'wait until Infinity',
    ],
  ])('happens %s', (_, changes, nowMs, expected) => {
    expect(decide(changes, nowMs)).toBe(expected)
  })

  it('gives groups of legal sizes and seats as many nodes as possible', () => {
    for (let minMembers = 3; minMembers <= 32; minMembers++) {
      for (let count = minMembers; count <= 130; count++) {
        const decision = decideMasking({ ...FACTS, minMembers, minimumUpdates: 1, ready: ready(count) }, 0)
        const groups = decision.act === 'form' ? decision.groups : []
        const sizes = groups.map(({ length }) => length)
        const possible = [1, 2, 3, 4, 5]
          .filter((k) => k * minMembers <= count)
          .map((k) => Math.min(count, 32 * k))
        const isLegal = Math.min(...sizes) >= minMembers && Math.max(...sizes) <= 32
        expect([isLegal, new Set(groups.flat()).size]).toEqual([true, Math.max(...possible)])
      }
    }
  })
})

describe('a group', () => {
  it.each<[string, GroupFacts['state'], string, number, string]>([
    ['advances once all have shared', 'Sharing', 'RRRRR', 1, 'send g 01234'],
    ['waits for a connected member', 'Sending', 'RRRRRW', 1, 'wait until 200'],
    ['waits less for a disconnected one', 'Sending', 'RRRRRw', 1, 'wait until 30'],
    ['does not wait for a failed one', 'Sending', 'RRRRRF', 1, 'unmask g 01234'],
    ['goes on without a silent one', 'Sending', 'RRRRRW', 200, 'unmask g 01234'],
    ['does not mask with one that left after sharing', 'Sharing', 'RRRRRr', 30, 'send g 01234'],
    ['sums one that left after sending', 'Sending', 'RRRRr', 1, 'unmask g 01234'],
    ['waits for a slow upload', 'Sending', 'RRRRRU', 599, 'wait until 600'],
    ['gives it up in the last quarter', 'Sending', 'RRRRRU', 600, 'unmask g 01234'],
    ['keeps waiting if the quorum needs it', 'Sending', 'RRRRU', 600, 'wait until 750'],
    ['does not unmask while too few could answer', 'Sending', 'RRRrr', 1, 'wait until 30'],
    ['is dissolved if they stay away', 'Sending', 'RRRrr', 30, 'dissolve g'],
    ['is dissolved below its threshold', 'Sending', 'RRRRRRWWwF', 200, 'dissolve g 67'],
    ['is dissolved below the quorum', 'Sending', 'RRRRW', 200, 'dissolve g 4'],
    ['is dissolved below the quorum while sharing', 'Sharing', 'RRRRF', 1, 'dissolve g'],
  ])('%s', (...[, state, letters, nowMs, expected]) => {
    expect(decide({ groups: [group(state, letters)] }, nowMs)).toBe(expected)
  })

  it('gets its full time again after an outage of the hub', () => {
    expect(decide({ groups: [group('Sending', 'RRRRw')], availableMs: 500 }, 500)).toBe('wait until 530')
  })

  it.each([
    ['waits while the other group is short', 'RRRRW', 'wait until 200'],
    ['unmasks once the other has sent too', 'RRRRR', 'unmask g 01234'],
    ['is dissolved if the other loses a member', 'RRRRF', 'dissolve g'],
  ])('in a round that needs all nodes %s', (_, other, expected) => {
    const groups = [group('Sending', 'RRRRR'), group('Sending', other, 'h')]
    expect(decide({ groups, minimumUpdates: 10 }, 1)).toBe(expected)
  })

  it.each([
    ['does not count on a group that waits for a member', 1, 'wait until 600'],
    ['unmasks once that group can do without the member', 600, 'unmask g 01234'],
  ])('%s', (_, nowMs, expected) => {
    const groups = [group('Sending', 'RRRRR'), group('Sending', 'RRRRU', 'h')]
    expect(decide({ groups, minimumUpdates: 9 }, nowMs)).toBe(expected)
  })
})

it('forms the same groups in any order of arrival, if they must be kept', () => {
  const form = (order: MaskingFacts['ready']) =>
    decideMasking({ ...FACTS, keepsGroups: true, ready: order }, 0)
  expect(form(ready(40))).toMatchObject({ act: 'form', groups: [{ length: 20 }, { length: 20 }] })
  expect(form(ready(40).toReversed())).toEqual(form(ready(40)))
})
