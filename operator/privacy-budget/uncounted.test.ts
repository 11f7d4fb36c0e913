import { expect, it } from 'vitest'
import type { Entry } from '#crds/privacy-budget/privacy-budget.ts'
import type { EdgeModelResource } from '../runtime/custom-resources.ts'
import { describeUncounted } from './uncounted.ts'

const SPEC = { dataset: 'scans', protects: 'Nodes', epsilon: 8, delta: 1e-6 } as const
const BEFORE = '2026-01-01T00:00:00Z'
const PUBLISHED = '2026-01-02T00:00:00Z'
const AFTER = '2026-01-03T00:00:00Z'

const version = (number: number, dataset: string, rounds: number) => ({
  version: number,
  createdAt: PUBLISHED,
  federatedRound: `uid-${number}`,
  privacy: { guarantees: [{ dataset, rounds, epsilon: rounds / 4 }] },
})
const versions = [
  version(2, 'scans', 10),
  version(3, 'scans', 20),
  { ...version(4, 'other', 90), createdAt: AFTER },
  { version: 1, createdAt: BEFORE },
]
const MODELS = [{ metadata: { name: 'lungs' }, status: { versions } }, { metadata: { name: 'new' } }]

const entry = (model: string, createdAt: string, spent: number, uid = 'uid') =>
  ({ uid, model, createdAt, spent, reserved: 50 }) as Entry
const FOLDED = { campaigns: 1, rounds: 15, createdUntil: BEFORE, curve: [] }

it.each([
  { what: 'is empty', entries: [], counted: 0 },
  { what: 'has only the last campaign', entries: [entry('lungs', BEFORE, 10)], counted: 10 },
  { what: 'has only a later campaign of another model', entries: [entry('new', AFTER, 30)], counted: 0 },
  { what: 'has all rounds', entries: [entry('lungs', BEFORE, 20)] },
  { what: 'has the rounds before a promotion', entries: [entry('staging', BEFORE, 20)] },
  { what: 'has only a later campaign of the same model', entries: [entry('lungs', AFTER, 30)], counted: 0 },
  {
    what: 'has only the campaign of a later version',
    entries: [entry('lungs', AFTER, 30, 'uid-4')],
    counted: 0,
  },
  {
    what: 'has restored campaigns',
    entries: [entry('lungs', AFTER, 10, 'uid-2'), entry('lungs', AFTER, 10, 'uid-3')],
  },
  { what: 'has folded rounds', entries: [entry('lungs', BEFORE, 5)], folded: FOLDED },
])('compares the versions with an account that $what', ({ entries, folded, counted }) => {
  expect(describeUncounted({ spec: SPEC, ledger: { entries, folded } }, MODELS as EdgeModelResource[])).toBe(
    counted === undefined
      ? undefined
      : `version 3 of EdgeModel lungs states epsilon 5.00 after 20 rounds on data set scans, but the account covers at most ${counted}`,
  )
})

const PATIENTS = { protects: 'Groups', groupBy: ['patient'] }

it.each([
  [PATIENTS, PATIENTS, undefined],
  [PATIENTS, { protects: 'Nodes' }, undefined],
  [PATIENTS, { protects: 'Rows' }, 'for Rows, which the account for Groups by patient cannot count'],
  [{ protects: 'Rows' }, PATIENTS, 'for Groups by patient, which the account for Rows cannot count'],
])('compares an account for %j with a version for %j', (own, stated, gap) => {
  const guarantees = [own, stated].map((unit) => ({ dataset: 'scans', rounds: 5, epsilon: 1, ...unit }))
  const models = [
    { metadata: { name: 'a' }, status: { versions: [{ ...versions[0], privacy: { guarantees } }] } },
  ]
  const budget = { spec: { ...SPEC, ...(own as object) }, ledger: { entries: [entry('a', BEFORE, 20)] } }
  expect(describeUncounted(budget, models as EdgeModelResource[])).toEqual(
    gap && expect.stringContaining(gap),
  )
})
