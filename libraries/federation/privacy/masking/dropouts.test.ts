// Every way in which members can drop out: before sharing, before sending, before answering, or not at all.
import { describe, expect, it } from 'vitest'

import { getThreshold } from './group.ts'
import { addWords, applyMasks } from './masks.ts'
import { answerUnmasking, createShares, openShares } from './member.ts'
import { type HeldShare, MaskingError, type Share } from './messages.ts'
import { getEncoding, TRAILER_WORDS } from './quantize.ts'
import { formGroup, maskUpdate, quantizeUpdate, routeShares, TestOperator } from './testing/members.ts'
import { recoverMasks } from './unmask.ts'

const SCOPE = { campaign: 'c', round: 1, parameters: 'p', training: 't' }
const ENCODING = getEncoding({ maxSamples: 100, secureAggregation: { minMembers: 3, maxChange: 1 } })
const LENGTH = 3

function listSubsets<T>(items: readonly T[]): T[][] {
  return Array.from({ length: 2 ** items.length }, (_, bits) => items.filter((_item, i) => (bits >> i) & 1))
}

function add(vectors: readonly Int32Array[]): Int32Array {
  const sum = new Int32Array(LENGTH + TRAILER_WORDS)
  for (const words of vectors) addWords(sum, words)
  return sum
}

function unlessRejected<T>(step: () => T): T[] {
  try {
    return [step()]
  } catch (error) {
    if (error instanceof MaskingError) return []
    throw error
  }
}

async function createMembers(size: number) {
  const operator = new TestOperator()
  const created = Array.from({ length: size }, (_, i) => operator.createMember(SCOPE, `node-${i}`))
  const group = formGroup(SCOPE, created)
  const members = created.map(async ({ node, secrets }, i) => {
    const update = { values: Float32Array.of(i / 10, -1, 1 / (i + 1)), samples: 30 * (i + 1) }
    const membership = { node, group, secrets }
    const plain = quantizeUpdate(update, ENCODING, secrets)
    return { ...membership, ...(await createShares(membership)), update, plain }
  })
  return { group, members: await Promise.all(members) }
}

type Setup = Awaited<ReturnType<typeof createMembers>>
type Sender = Setup['members'][number] & { held: HeldShare[]; masked: Int32Array }
type Outcome = 'exact sum' | 'nothing masked' | 'no share revealed' | 'too few shares'

/** Returns the members that agree to mask their update with these sharers. */
function send(sharers: Setup['members']): Sender[] {
  const sent = new Map(sharers.map(({ node, sealed }) => [node, sealed]))
  return sharers.flatMap((member) =>
    unlessRejected(() => {
      const held = openShares(member, member.own, routeShares(sent, member.node))
      return { ...member, held, masked: maskUpdate(member, held, member.update, ENCODING) }
    }),
  )
}

/** Returns one outcome for each set of survivors that answer. */
async function unmask({ group }: Setup, senders: Sender[], survivors: Sender[]): Promise<Outcome[]> {
  const names = { sharers: senders.map(({ node }) => node), survivors: survivors.map(({ node }) => node) }
  const answers = survivors.flatMap((of) =>
    unlessRejected(() => answerUnmasking(of, of.held, names.survivors)),
  )
  if (answers.length === 0) return listSubsets(survivors).map(() => 'no share revealed')
  expectOneSecretEach(survivors, answers)
  const outcomes: Outcome[] = []
  for (const given of listSubsets(answers)) {
    const masks = await recoverMasks({ group, ...names }, given)
    outcomes.push(masks ? 'exact sum' : 'too few shares')
    if (!masks) continue
    const sum = add(survivors.map(({ masked }) => masked))
    applyMasks(sum, 0, masks)
    expect(sum).toEqual(add(survivors.map(({ plain }) => plain)))
  }
  return outcomes
}

/** A survivor's mask key stays secret, and so does the seed of a dropout, whose update may have arrived after all. */
function expectOneSecretEach(survivors: Sender[], answers: Share[][]): void {
  const wanted = survivors.map(({ held }) =>
    held.map(({ node, share = '' }) => {
      const both = Buffer.from(share, 'base64url')
      const half = survivors.some((of) => of.node === node) ? both.subarray(0, 33) : both.subarray(33)
      return `${node} ${half.toString('base64url')}`
    }),
  )
  expect(answers.map((answer) => answer.map(({ node, share }) => `${node} ${share}`))).toEqual(wanted)
}

/** The number of patterns in which `steps` nested subsets of the members all reach the threshold. */
function countSufficient(size: number, steps: number): number {
  const few = listSubsets([...Array(size).keys()]).filter((gone) => size - gone.length >= getThreshold(size))
  return few.reduce((sum, gone) => sum + steps ** gone.length, 0)
}

describe('dropouts', () => {
  it.each([3, 4, 5, 6, 7, 8])(
    'give the exact sum or reveal nothing, in all patterns of %i members',
    async (size) => {
      const setup = await createMembers(size)
      const counts = { 'exact sum': 0, 'nothing masked': 0, 'no share revealed': 0, 'too few shares': 0 }
      for (const sharers of listSubsets(setup.members)) {
        const senders = send(sharers)
        expect(senders.length).toBe(sharers.length >= getThreshold(size) ? sharers.length : 0)
        for (const { masked, plain } of senders)
          expect(masked.some((word, i) => word !== plain[i])).toBe(true)
        if (senders.length === 0) counts['nothing masked'] += 3 ** sharers.length
        for (const survivors of senders.length === 0 ? [] : listSubsets(senders))
          for (const outcome of await unmask(setup, senders, survivors)) counts[outcome]++
      }
      expect(counts['exact sum']).toBe(countSufficient(size, 3))
      expect(Object.values(counts).reduce((a, b) => a + b)).toBe(4 ** size)
    },
  )
})
