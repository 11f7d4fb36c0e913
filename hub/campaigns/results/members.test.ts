import { expect, it } from 'vitest'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { protectedTraining } from '#federation/coordinator/testing/protection.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import { trackMembers } from './members.ts'

/** Each letter is a node, and spaces separate the groups. */
function buildRound(number: number, text: string): Round {
  const groups = text.split(' ')
  const sums = new Map(
    groups.map((key) => [key, { digest: DIGEST, members: Array.from(key, (node) => ({ node })) }]),
  )
  const commit = { updates: groups.map((through) => ({ through })) }
  return { number, sums, commit, offerDirectory: () => '' } as unknown as Round
}

const DIGEST = `sha256:${'0'.repeat(64)}`

/** Keeps only the previous round, as if older ones had been pruned. */
function closeAll(texts: readonly string[], protection: Protection) {
  const rounds = new Map<number, Round>()
  const campaign = { plan: { training: protectedTraining(protection) }, rounds } as unknown as Campaign
  let results: ReturnType<typeof trackMembers> = {}
  for (const [index, text] of texts.entries()) {
    const round = buildRound(index + 1, text)
    rounds.set(round.number, round)
    results = trackMembers(campaign, round)
    Object.assign(round, { closed: { results } })
    rounds.delete(index)
  }
  return results.members
}

it.each([
  { rounds: ['abc', 'abc', 'cba'], want: undefined },
  { rounds: ['abc def', 'def abc'], want: undefined },
  { rounds: ['abcd', 'abcd', 'abc'], want: 3 },
  { rounds: ['abc', 'abcd', 'abc', 'abc'], want: 2 },
  { rounds: ['abc def', 'abd cef'], want: 2 },
])('finds the first change of the groups $rounds in round $want', ({ rounds, want }) => {
  expect(closeAll(rounds, { maskedSums: { minMembers: 3 } })?.changedIn).toBe(want)
})

it('stores nothing for the secure aggregation of a network', () => {
  expect(closeAll(['abc', 'abcd'], { secureAggregation: { minMembers: 3, maxChange: 1 } })).toBeUndefined()
})
