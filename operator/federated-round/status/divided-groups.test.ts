import { expect, it } from 'vitest'
import { PROTECTIONS, withSamplingRate } from '#crds/testing/invalid-privacy.ts'
import { aCampaign, anObservation, aProfile } from '#operator/testing/builders.ts'
import { buildWarnings } from './warnings.ts'

const { Nodes, Rows } = PROTECTIONS
const groupBy = ['patient']
const time = { column: 'day', format: 'Auto', timeZone: 'UTC' } as const

it.each([
  { spec: Nodes, dataset: { groupBy }, want: 'set evaluation.split to Groups' },
  { spec: Rows, dataset: { groupBy }, want: 'privacy.guarantee.rows.groupBy' },
  { spec: withSamplingRate({ groupBy }), dataset: { groupBy } },
  { spec: { ...Nodes, evaluation: { split: 'Random' } }, dataset: { groupBy, time }, want: 'to Groups' },
  { spec: { ...Nodes, evaluation: { split: 'Groups' } }, dataset: { groupBy } },
  { spec: Nodes, dataset: { groupBy, time } },
  { spec: Nodes, dataset: {} },
  { spec: {}, dataset: { groupBy } },
])('warns a private campaign from its manifests alone: $dataset, $want', ({ spec, dataset, want }) => {
  const profile = aProfile()
  const datasets = profile.spec.datasets.map((each) => ({ ...each, ...dataset }))
  const observed = anObservation({
    campaign: aCampaign(spec),
    profiles: [{ ...profile, spec: { ...profile.spec, datasets } }],
  })
  const found = buildWarnings(observed, {}, false).filter(({ reason }) => reason === 'GroupsDivided')
  expect(found.map(({ message }) => message)).toEqual(want ? [expect.stringContaining(want)] : [])
})
