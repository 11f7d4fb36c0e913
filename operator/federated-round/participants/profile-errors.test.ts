import { describe, expect, it } from 'vitest'
import { withFiles } from '#crds/device-profile/readings.ts'
import { aSensorProfile } from '#operator/device-profile/testing/builders.ts'
import { aCampaign, aProfile, anObservation } from '#operator/testing/builders.ts'
import { findProfileError } from './profile-errors.ts'

const [vibration, inspections] = ['vibration', 'inspections'].map((name) => ({
  name,
  properties: [{ name: 'value' }],
  mqtt: { address: 'mqtt://127.0.0.1', topic: `press/${name}` },
}))
const bearing = { name: 'bearing', sensor: 'vibration' }

describe('findProfileError with delayed labels', () => {
  it.each([
    { name: 'a sensor', found: { name: 'findings', sensor: 'inspections' }, want: undefined },
    {
      name: 'a file without times',
      found: { name: 'findings', hostPath: '/srv/findings.csv' },
      want: { reason: 'DataMismatch', message: expect.stringContaining('findings has no time') as string },
    },
    {
      name: 'a data set that the profile lacks',
      found: { name: 'others', sensor: 'inspections' },
      want: {
        reason: 'DatasetNotFound',
        message: expect.stringContaining('from data set findings') as string,
      },
    },
  ])('returns the error $want.reason if the labels come from $name', ({ found, want }) => {
    const sensors = [vibration, inspections]
    const profile = aSensorProfile({ sensors, datasets: [bearing, found], actuators: [] })
    const later = { dataset: 'findings', withinSeconds: 3600 }
    const observed = anObservation({
      campaign: aCampaign({ dataset: 'bearing' }),
      profiles: [{ ...aProfile(), spec: withFiles(profile) }],
    })
    const model = observed.model && { ...observed.model, data: { labelColumns: ['fault'], later } }
    expect(findProfileError({ ...observed, model })).toEqual(want)
  })
})
