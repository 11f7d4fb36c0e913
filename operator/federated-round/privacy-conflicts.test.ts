import { expect, it } from 'vitest'
import { withSamplingRate } from '#crds/testing/invalid-privacy.ts'
import { aCampaign, anObservation, aProfile } from '#operator/testing/builders.ts'
import { findProfileError } from './participants/profile-errors.ts'
import { findModelConflict } from './privacy-conflicts.ts'
import type { ModelDataConfig } from './training-pod/dataset-config.ts'

const groupBy = ['patient']
const window = { rows: 3, order: 'RowsFirst' } as const

const withRate = (unit: object) => aCampaign(withSamplingRate({ ...unit }))

it.each<{ unit: object; data: ModelDataConfig; want?: string }>([
  { unit: {}, data: { ignoredLabels: [-1] } },
  { unit: {}, data: { window }, want: 'rows.groupBy to the same columns' },
  { unit: {}, data: { window: { ...window, rows: 1, everySeconds: 2 } }, want: 'everySeconds' },
  { unit: { groupBy }, data: { window: { ...window, everySeconds: 2 }, ahead: 1 } },
  { unit: { groupBy }, data: { later: { dataset: 'labels', withinSeconds: 1 } }, want: 'outputs[0].later' },
])('admits a model under a sampling rate if its samples stay within a unit: %j', ({ unit, data, want }) => {
  expect(findModelConflict(withRate(unit).spec, { data })).toEqual(want && expect.stringContaining(want))
})

it.each([
  { unit: { groupBy }, datasets: [{ groupBy, stepSeconds: 60 }] },
  { unit: {}, datasets: [{ groupBy }] },
  { unit: {}, datasets: [{ stepSeconds: 60 }], want: /the guarantee protects one row/ },
  {
    unit: { groupBy },
    datasets: [{ groupBy }, { groupBy: ['visit'] }, {}],
    want: /^DeviceProfile p1: .* has groupBy \["visit"\], .* name the same columns .* conflict too: p2$/,
  },
])('compares the protected unit with the data set of every profile: %j', ({ unit, datasets, want }) => {
  const { spec, ...profile } = aProfile()
  const profiles = datasets.map((dataset, index) => ({
    ...profile,
    name: `p${index}`,
    spec: { ...spec, datasets: spec.datasets.map((each) => ({ ...each, ...dataset })) },
  }))
  const error = findProfileError(anObservation({ campaign: withRate(unit), profiles }))
  expect(error?.message).toEqual(want && expect.stringMatching(want))
})
