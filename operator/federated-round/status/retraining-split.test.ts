import { expect, it } from 'vitest'
import { PROTECTIONS } from '#crds/testing/invalid-privacy.ts'
import { NO_BLOCKS, NO_RECORD } from '#federation/wire/reports/released-messages.ts'
import { aCampaign, anObservation } from '#operator/testing/builders.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import { buildWarnings } from './warnings.ts'

interface Case {
  spec?: object
  campaign?: Partial<FederatedRound>
  note?: string
  want?: string
}

const { Nodes } = PROTECTIONS
const RANDOM = { evaluation: { split: 'Random' } }
const earlier = { type: 'SplitRepresentative', status: 'False', reason: 'OriginalSplitKept' } as const
const WARNED = { status: { conditions: [{ ...earlier, message: 'earlier', lastTransitionTime: '' }] } }

it.each<Case>([
  {},
  { spec: Nodes },
  { spec: RANDOM },
  { spec: RANDOM, note: NO_RECORD, want: `node a: ${NO_RECORD}` },
  { spec: RANDOM, note: NO_RECORD, campaign: WARNED, want: NO_RECORD },
  { note: NO_RECORD },
  { campaign: WARNED, want: 'earlier' },
  { note: NO_BLOCKS, want: `node a: ${NO_BLOCKS}` },
])('warns if a retraining keeps the split of its original: case %#', (given) => {
  const { spec, campaign = { retrains: true }, note, want } = given
  const observed = anObservation({
    campaign: aCampaign(spec, { ...campaign, ...(campaign.status && { retrains: true }) }),
  })
  const notes = note ? [{ message: note, count: 1, node: 'a' }] : []
  const data = { nodes: 2, rows: 1, samples: 1, notes }
  const found = buildWarnings(observed, { data }, false).filter(({ reason }) => reason === earlier.reason)
  expect(found.map(({ message }) => message)).toEqual(want ? [expect.stringContaining(want)] : [])
})
