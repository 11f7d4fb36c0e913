import { expect, it } from 'vitest'
import { PROTECTIONS } from '#crds/testing/invalid-privacy.ts'
import type { ParticipantState } from '#federation/wire/generated/tributary.ts'
import { NO_BLOCKS, NO_RECORD } from '#federation/wire/reports/released-messages.ts'
import { aCampaign, aHubState, anObservation, aParticipant } from '#operator/testing/builders.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import { buildWarnings } from './warnings.ts'

interface Case {
  spec?: object
  campaign?: Partial<FederatedRound>
  b?: Partial<ParticipantState>
  note?: string
  want?: string
}

const { Nodes, Rows } = PROTECTIONS
const RANDOM = { evaluation: { split: 'Random' } }
const OLDER = { retrains: undefined }
const earlier = { type: 'SplitRepresentative', status: 'False', reason: 'OriginalSplitKept' } as const
const WARNED = { status: { conditions: [{ ...earlier, message: 'earlier', lastTransitionTime: '' }] } }

it.each<Case>([
  {},
  { spec: Nodes },
  { spec: { ...Rows, ...RANDOM }, b: OLDER },
  { spec: RANDOM },
  { spec: RANDOM, b: OLDER, want: 'hold out no row that an earlier version trained on' },
  { spec: RANDOM, note: NO_RECORD, want: `node a: ${NO_RECORD}` },
  { spec: RANDOM, note: NO_RECORD, campaign: WARNED, want: NO_RECORD },
  { note: NO_RECORD },
  { b: OLDER, want: 'only hold out: b;' },
  { b: OLDER, spec: Nodes, want: 'only hold out: b;' },
  { b: { ...OLDER, connected: false } },
  { b: { ...OLDER, connected: false }, campaign: WARNED, want: 'earlier' },
  { b: OLDER, spec: RANDOM, campaign: {} },
  { note: NO_BLOCKS, want: `node a: ${NO_BLOCKS}` },
])('warns if a retraining keeps the split of its original: case %#', (given) => {
  const { spec, campaign = { retrains: true }, b, note, want } = given
  const participants = [aParticipant('a', { retrains: true }), aParticipant('b', { retrains: true, ...b })]
  const observed = anObservation({
    campaign: aCampaign(spec, { ...campaign, ...(campaign.status && { retrains: true }) }),
    hub: aHubState({ participants }),
  })
  const notes = note ? [{ message: note, count: 1, node: 'a' }] : []
  const data = { nodes: 2, rows: 1, samples: 1, notes }
  const found = buildWarnings(observed, { data }, false).filter(({ reason }) => reason === earlier.reason)
  expect(found.map(({ message }) => message)).toEqual(want ? [expect.stringContaining(want)] : [])
})
