import { describe, expect, it } from 'vitest'

import { formatKeyReport, isIssuedBy, parseKeyReport } from './certificate.ts'
import { checkGroup, getGroupId, getKeysContext, getThreshold, hasSignedKeys } from './group.ts'
import { createSigner, generateSecret } from './keys.ts'
import { applyMasks, type Mask } from './masks.ts'
import { answerUnmasking, createShares, openShares } from './member.ts'
import type { Group, Member } from './messages.ts'
import { formGroup, routeShares, type TestMember, TestOperator } from './testing/members.ts'
import { recoverMasks } from './unmask.ts'

const SCOPE = { campaign: 'c', round: 2, parameters: 'p', training: 't' }
const NAMES = ['a', 'b', 'c', 'd', 'e']
const operator = new TestOperator()
const members = NAMES.map((node) => operator.createMember(SCOPE, node))
const [a, b] = members as [TestMember, TestMember]
const group = formGroup(SCOPE, members)

const withB = (member: Member): Group =>
  formGroup(
    SCOPE,
    members.map((of) => (of === b ? member : of)),
  )

async function share(within: Group) {
  const shared = await Promise.all(
    members.map(async ({ node, secrets }) => {
      const membership = { node, group: within, secrets }
      return { ...membership, ...(await createShares(membership)) }
    }),
  )
  const sent = new Map(shared.map(({ node, sealed }) => [node, sealed]))
  const open = (index: number, from = sent) => {
    const member = shared[index] as (typeof shared)[number]
    return openShares(member, member.own, routeShares(from, member.node))
  }
  return { sent, open }
}

describe('a member', () => {
  it('joins a group of certified nodes', () => {
    expect(() => checkGroup(group, operator.expect(SCOPE, a))).not.toThrow()
  })

  it.each<[string, () => Group, RegExp]>([
    ['a foreign certificate', () => withB(new TestOperator().createMember(SCOPE, 'b')), /certificate of b/],
    [
      'a certificate of another campaign',
      () => withB(operator.createMember({ ...SCOPE, campaign: 'other' }, 'b')),
      /certificate of b/,
    ],
    [
      "another node's certificate",
      () => withB({ ...operator.createMember(SCOPE, 'x'), node: 'b' }),
      /certificate of b/,
    ],
    ['a malformed certificate', () => withB({ ...b, certificate: '' }), /certificate of b/],
    [
      'keys replayed from an earlier round',
      () => withB(operator.createMember({ ...SCOPE, round: 1 }, 'b', b.identitySecret)),
      /keys of b are not signed by it for round 2/,
    ],
    ["another member's keys", () => withB({ ...b, keys: a.keys }), /keys of b/],
    ['an exchanged key', () => withB({ ...b, keys: { ...b.keys, exchangeKey: operator.key } }), /keys of b/],
    ['a node twice', () => formGroup(SCOPE, [...members, b]), /lists b twice/],
    [
      'an identity twice',
      () => withB(operator.createMember(SCOPE, 'b', a.identitySecret)),
      /identity key of another/,
    ],
    ['too few members', () => formGroup(SCOPE, members.slice(0, 4)), /4 members, expected 5 to 32/],
    ['other parameters', () => ({ ...group, parameters: 'q' }), /parameters q, expected p/],
    ['another round', () => ({ ...group, round: 3 }), /round 3, expected 2/],
    [
      'its own earlier keys',
      () => formGroup(SCOPE, [operator.createMember(SCOPE, 'a', a.identitySecret), ...members.slice(1)]),
      /current keys/,
    ],
  ])('rejects a group with %s', (_, create, message) => {
    expect(() => checkGroup(create(), { ...operator.expect(SCOPE, a), minMembers: 5 })).toThrow(message)
  })

  it('accepts a certificate that it has verified for no other operator, campaign or node', () => {
    const holder = { campaign: SCOPE.campaign, node: b.node }
    const checkAll = () => [
      isIssuedBy(operator.key, b.certificate, holder),
      isIssuedBy(new TestOperator().key, b.certificate, holder),
      isIssuedBy(operator.key, b.certificate, { ...holder, campaign: 'other' }),
      isIssuedBy(operator.key, b.certificate, { ...holder, node: 'x' }),
      isIssuedBy(operator.key, a.certificate, holder),
    ]
    for (const results of [checkAll(), checkAll()])
      expect(results).toEqual([true, false, false, false, false])
  })

  it('does not count keys and shares that are replayed from another group of the round', async () => {
    const other = formGroup(SCOPE, [...members, operator.createMember(SCOPE, 'f')])
    const now = await share(group)
    const before = await share(other)
    const replay = (nodes: string[]) =>
      new Map([...now.sent, ...[...before.sent].filter(([n]) => nodes.includes(n))])
    expect(() => now.open(0, replay(['d', 'e']))).toThrow(
      '3 of 5 members sent valid shares, expected at least 4',
    )
    const held = now.open(0, replay(['e']))
    const membership = { node: 'a', group }
    expect(() => answerUnmasking(membership, held, ['a', 'b', 'c', 'e'])).toThrow('3 of 5 members')
    expect(answerUnmasking(membership, held, NAMES).map(({ node }) => node)).toEqual(['a', 'b', 'c', 'd'])
  })

  it.each([
    [['a', 'b', 'c'], /3 of 5 members/],
    [['a', 'b', 'c', 'c'], /3 of 5 members/],
    [['a', 'b', 'c', 'x'], /x sent no share/],
    [['b', 'c', 'd', 'e'], /not among the survivors/],
  ])('reveals nothing for the survivors %j', async (survivors, message) => {
    const held = (await share(group)).open(0)
    expect(() => answerUnmasking({ node: 'a', group }, held, survivors)).toThrow(message)
  })
})

describe('the hub', () => {
  it('rejects a signed key of small order, with which no member could agree on a secret', () => {
    const keys = { ...b.keys, maskKey: Buffer.alloc(32).toString('base64url') }
    const signature = createSigner(b.identitySecret)(getKeysContext(SCOPE, 'b', keys))
    expect(hasSignedKeys(SCOPE, b)).toBe(true)
    expect(hasSignedKeys(SCOPE, { ...b, keys: { ...keys, signature } })).toBe(false)
  })

  it('detects a wrong answer, and recovers from it with one spare answer', async () => {
    const { open } = await share(group)
    const answers = NAMES.map((node, index) => answerUnmasking({ node, group }, open(index), NAMES))
    const wrong = answers.with(
      1,
      NAMES.map((node) => ({ node, share: `${generateSecret()}A` })),
    )
    const unmasking = { group, sharers: NAMES, survivors: NAMES }
    expect(await recoverMasks(unmasking, wrong.slice(0, 4))).toBeUndefined()
    expect(await recoverMasks(unmasking, wrong)).toEqual(await recoverMasks(unmasking, answers))
    expect(await recoverMasks(unmasking, wrong)).toHaveLength(5)
  })
})

describe('groups', () => {
  it('need more than two thirds of their members', () => {
    expect([3, 5, 8, 25, 32].map(getThreshold)).toEqual([3, 4, 6, 17, 22])
  })

  it('have an id that depends on every field', () => {
    const others = [{ campaign: 'd' }, { round: 3 }, { parameters: 'q' }, withB({ ...b, keys: a.keys })]
    expect(new Set([{}, ...others].map((change) => getGroupId({ ...group, ...change }))).size).toBe(5)
  })
})

describe('masks', () => {
  it('are the ChaCha20 key stream of RFC 8439, A.1', () => {
    const words = new Int32Array(2)
    applyMasks(words, 16, [{ key: new Uint8Array(32), sign: 1 }])
    expect(Buffer.from(words.buffer).toString('hex')).toBe('9f07e7be5551387a')
  })

  it.each([7, 16, 16_385])('are the same in slices of %i words', (slice) => {
    const masks = [1, -1].map((sign, i) => ({ key: Buffer.alloc(32, i), sign }) as Mask)
    const length = Math.min(40_000, slice * 100)
    const whole = new Int32Array(length)
    const sliced = new Int32Array(length)
    applyMasks(whole, 0, masks)
    for (let at = 0; at < length; at += slice) applyMasks(sliced.subarray(at, at + slice), at, masks)
    expect(Buffer.from(sliced.buffer).equals(Buffer.from(whole.buffer))).toBe(true)
  })
})

it('reads a key only from an exact report', () => {
  const report = formatKeyReport(operator.key)
  expect([report, `log\n${report}`, report.slice(0, -1), ''].map(parseKeyReport)).toEqual([
    operator.key,
    undefined,
    undefined,
    undefined,
  ])
})
