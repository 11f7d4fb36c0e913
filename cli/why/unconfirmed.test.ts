// Tests `status` and `why` when a budget charges all reserved rounds, because the hub lost the campaign's state.
import { expect, it } from 'vitest'
import { type Entry, PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import { describeUnconfirmed } from '#crds/privacy-budget/unconfirmed.ts'
import { diagnose } from '#insights/diagnosis/diagnose.ts'
import { campaign, condition, fleet, metadata } from '#insights/testing/objects.ts'
import type { Fleet } from '../cluster/fleet.ts'
import { summarizeFleet } from '../status/summary.ts'
import { explainObjects } from './explanation.ts'

const spec = PrivacyBudgetSpec.parse({ dataset: 'digits', protects: 'Nodes', epsilon: 9, delta: 1e-6 })
const LOST: Entry = {
  campaign: 'lost',
  uid: 'u1',
  createdAt: '2026-01-01T00:00:00Z',
  mechanism: { type: 'Nodes', noiseMultiplier: 3 },
  reserved: 20,
  spent: 20,
  lastRound: 4,
  closed: 'Unconfirmed',
}

it.each<[string, Partial<Entry>[], RegExp]>([
  ['a repeated merge', [{ knownSpent: 5 }], /only the 5 known to have run, .* instead of [\d.]+$/],
  ['an entry of an older release', [{}], /only the 4 known/],
  ['three campaigns', [{}, { campaign: 'b' }, {}], /^the ended campaign lost .* applies to b and 1 more$/],
  ['a campaign that was lost in its last round', [{ knownSpent: 20 }], /^none$/],
  ['a charge that the owner has accepted', [{ closed: 'Settled' }], /^none$/],
])('describes the charge of %s', (_, changes, text) => {
  const entries = changes.map((change) => ({ ...LOST, ...change }))
  expect(describeUnconfirmed(spec, { entries }) ?? 'none').toMatch(text)
})

const guarantee = {
  type: 'Nodes',
  spentEpsilon: 3,
  spentRounds: 4,
  epsilon: 8,
  delta: 1e-6,
  noiseMultiplier: 3,
}
const lost = campaign({
  observedUid: 'u1',
  privacy: { guarantee },
  conditions: [condition('Failed', 'True', 'HubDataLost')],
})
const waiting = campaign({ conditions: [condition('BudgetAvailable', 'False', 'PrivacyBudgetExceeded')] })
const snapshot = fleet({
  campaigns: [
    { ...lost, metadata: metadata('lost') },
    { ...waiting, metadata: metadata('new') },
  ],
  budgets: [
    {
      metadata: metadata('limit'),
      spec,
      account: { formatVersion: 1, revision: 7, entries: [{ ...LOST, uid: 'u0', closed: 'Settled' }, LOST] },
      status: {
        observedGeneration: 1,
        conditions: [condition('AccountConfirmed', 'False', 'RoundsUnconfirmed')],
      },
    },
  ],
}) as Fleet

it.each([
  ['FederatedRound', 'lost'],
  ['FederatedRound', 'new'],
  ['PrivacyBudget', 'limit'],
] as const)('prints the correction for the %s %s', (kind, name) => {
  const { findings } = explainObjects(snapshot, diagnose(snapshot), { kind, name })
  expect(findings.find(({ reason }) => reason === 'RoundsUnconfirmed')?.command).toMatch(
    /^kubectl patch pb -n \w+ limit --type=json -p '.*entries\/1\/uid","value":"u1".*\/spent","value":4}.*'$/,
  )
})

it("shows the budget's charge beside the campaign's own figure", () => {
  expect(
    summarizeFleet(snapshot, undefined).campaigns.find(({ name }) => name === 'lost')?.protection,
  ).toEqual([
    expect.stringContaining('at least epsilon 3 of 8 spent'),
    expect.stringMatching(
      /^PrivacyBudget limit charges all 20 reserved rounds \(epsilon [\d.]+\), not only the 4/,
    ),
  ])
})
