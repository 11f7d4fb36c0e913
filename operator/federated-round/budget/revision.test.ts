import { expect, it } from 'vitest'
import { PROTECTIONS } from '#crds/testing/invalid-privacy.ts'
import { createEntry } from '#operator/privacy-budget/ledger.ts'
import type { Budget } from '#operator/privacy-budget/types.ts'
import { aCampaign, aHubState, anObservation } from '#operator/testing/builders.ts'
import { assessBudgets } from './assess.ts'

it.each([
  { known: false, want: true },
  { known: true, want: undefined },
])(
  'charges a reservation of 0.3.0 for the split that the campaign gets (started: $known)',
  ({ known, want }) => {
    const campaign = aCampaign(PROTECTIONS.Rows)
    const entry = { ...createEntry(campaign, 0), reserved: 1 }
    const spec = { dataset: campaign.spec.dataset, protects: 'Rows', epsilon: 50, delta: 1e-6 }
    const budget = { name: 'budget', spec, ledger: { entries: [entry] } } as Budget
    const verdict = assessBudgets(
      anObservation({ campaign, hub: aHubState({ known }), budgets: { items: [budget] } }),
    )
    expect(verdict?.reservations.map((each) => each.entry.mechanism.exchangesRows)).toEqual([want])
  },
)
