import { expect, it } from 'vitest'
import type { Entry } from '#crds/privacy-budget/privacy-budget.ts'
import { isTooNew, planAccountWrite, toBudget } from './ledger.ts'
import type { Budget } from './types.ts'

const SPEC = { dataset: 'digits', protects: 'Rows', epsilon: 50, delta: 1e-6 }
const ROWS = { type: 'Rows', noiseMultiplier: 2, samplingRate: 0.1, stepsPerRound: 10 } as const
const EXCHANGING = { ...ROWS, exchangesRows: true }

function aBudget(formatVersion: number): Budget {
  return { spec: SPEC, account: { formatVersion, revision: 1, entries: [] } } as unknown as Budget
}

function anEntry(mechanism: Entry['mechanism'], index: number): Entry {
  const rounds = { reserved: 1, spent: 0, lastRound: 0 }
  return { campaign: 'a', uid: `u${index}`, createdAt: '2026-01-01T00:00:00Z', mechanism, ...rounds }
}

it.each([
  { stored: 1, mechanisms: [ROWS], want: 1 },
  { stored: 1, mechanisms: [ROWS, EXCHANGING], want: 2 },
  { stored: 2, mechanisms: [EXCHANGING], want: 2 },
  { stored: 2, mechanisms: [ROWS], want: 1 },
])(
  'writes format 2 only while an entry has exchangesRows: from $stored to $want',
  ({ stored, mechanisms, want }) => {
    const writes = planAccountWrite(aBudget(stored), { entries: mechanisms.map(anEntry) })
    expect(writes.map(({ account }) => account.formatVersion)).toEqual([want])
  },
)

it.each([
  { formatVersion: 1, mechanisms: [ROWS], want: [undefined] },
  { formatVersion: 2, mechanisms: [ROWS, EXCHANGING], want: [undefined, true] },
  { formatVersion: 2, mechanisms: [ROWS, ROWS], want: [true, true] },
])(
  'charges the higher cost only if a rollback dropped exchangesRows: $want',
  ({ formatVersion, mechanisms, want }) => {
    const account = { formatVersion, revision: 1, entries: mechanisms.map(anEntry) }
    const resource = { metadata: { name: 'a', uid: 'b' }, spec: SPEC, account }
    const { ledger } = toBudget(resource as unknown as Parameters<typeof toBudget>[0], [])
    expect(ledger.entries.map(({ mechanism }) => mechanism.exchangesRows)).toEqual(want)
  },
)

it('reads formats up to 3', () => {
  expect([1, 2, 3, 4].map((version) => isTooNew(aBudget(version)))).toEqual([false, false, false, true])
})
