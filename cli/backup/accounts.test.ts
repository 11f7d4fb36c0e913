import { expect, it } from 'vitest'
import type { Account, Entry } from '#crds/privacy-budget/privacy-budget.ts'
import { canContinue, mergeAccounts } from './accounts.ts'

const CREATED_AT = '2027-01-01T00:00:00Z'
const entry = (uid: string, spent: number, reserved = 10): Entry => ({
  campaign: uid,
  uid,
  createdAt: CREATED_AT,
  mechanism: { type: 'Nodes', noiseMultiplier: 1 },
  reserved,
  spent,
  lastRound: spent,
})
const fold = (rounds: number) => ({
  campaigns: rounds,
  rounds,
  createdUntil: CREATED_AT,
  curve: [rounds, 2 * rounds],
})
const account = (budgetUid: string, revision: number, entries: Entry[], folded?: number): Account => ({
  formatVersion: 1,
  budgetUid,
  revision,
  entries,
  ...(folded !== undefined && { folded: fold(folded) }),
})

const getCost = ({ spent }: Entry): number[] => fold(spent).curve

const SAVED = account('old', 5, [entry('a', 3), entry('idle', 0)], 2)

it.each<[string, Account | undefined, Entry[], number]>([
  ['is empty', undefined, SAVED.entries, 2],
  ['has spent more', account('old', 9, [entry('a', 7), entry('b', 1)], 2), [entry('a', 7), entry('b', 1)], 2],
  ['has returned unused rounds', account('old', 9, [entry('a', 3, 3)], 2), [entry('a', 3, 3)], 2],
  ['has folded the entries', account('old', 9, [entry('b', 1)], 5), [entry('b', 1)], 5],
  ['has folded other entries after an etcd restore', account('old', 9, [], 4), [entry('a', 3)], 4],
  ['is from an older etcd', account('old', 2, [entry('a', 1)]), [entry('idle', 0), entry('a', 3)], 2],
  ['belongs to a new budget', account('new', 9, [entry('b', 1)]), [...SAVED.entries, entry('b', 1)], 2],
  [
    'belongs to a new budget that has folded',
    account('new', 99, [entry('b', 1)], 5),
    [...SAVED.entries, entry('b', 1)],
    7,
  ],
])("keeps all spending, also when repeated, if the cluster's account %s", (_, live, entries, folded) => {
  const merged = mergeAccounts(live, SAVED, getCost)
  expect(merged).toEqual({ entries, folded: fold(folded) })
  const written = { ...account(live?.budgetUid ?? 'new', (live?.revision ?? 0) + 1, []), ...merged }
  expect(mergeAccounts(written, SAVED, getCost)).toEqual(merged)
})

const by = (...groupBy: string[]) => ({ protects: 'Groups', groupBy })

it.each([
  [by('a', 'b'), by('b', 'a'), false, true],
  [by('a'), { protects: 'Groups' }, true, true],
  [by('a'), by('a', 'b'), false, false],
  [by('a'), { protects: 'Rows' }, false, false],
  [{ protects: 'Rows' }, by('a'), false, false],
  [{ protects: 'Rows' }, { protects: 'Nodes' }, false, true],
  [{ protects: 'Rows' }, { protects: 'Nodes' }, true, false],
])('continues in a budget for %j an account for %j (folded: %s): %s', (live, saved, isFolded, want) => {
  expect(canContinue(live, saved, (isFolded ? { folded: {} } : {}) as Account)).toBe(want)
})

it('keeps the most rounds that either account knows of an unconfirmed campaign', () => {
  const lost = account('old', 3, [{ ...entry('a', 20, 20), closed: 'Unconfirmed', knownSpent: 2 }])
  const running = account('old', 9, [entry('a', 7, 20)])
  for (const { entries } of [mergeAccounts(lost, running, getCost), mergeAccounts(running, lost, getCost)])
    expect(entries).toMatchObject([{ spent: 20, closed: 'Unconfirmed', knownSpent: 7 }])
})
