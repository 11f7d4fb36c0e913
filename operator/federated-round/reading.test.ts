import { expect, it } from 'vitest'
import { mergeDatasets } from './reading.ts'
import type { NodeDataset } from './training-pod/dataset-config.ts'

const COMMON = { hostPath: '/srv/a.csv', labelColumns: ['state'], featureColumns: ['temp', 'hour'] }
const FAHRENHEIT = { name: 'temp', scale: 0.5556, offset: -17.78, validRange: { maximum: 300 } }
const time = (timeZone: string, format = 'Auto') => ({ time: { column: 'at', timeZone, format } })
const calendar = { hour: 'hour' }

it.each([
  {
    name: 'the codes of all profiles, and the widest range',
    datasets: [
      { missing: [-999, 'ERR'], columns: [{ name: 'temp', validRange: { minimum: 0, maximum: 50 } }] },
      { missing: [-9999], columns: [{ name: 'temp', validRange: { minimum: -5 } }] },
    ],
    want: {
      dataset: { missing: [-999, 'ERR', -9999], columns: [{ name: 'temp', validRange: { minimum: -5 } }] },
    },
  },
  {
    name: 'a conversion that all profiles have, but none of a label',
    datasets: [{ columns: [FAHRENHEIT, { name: 'state', scale: 2 }] }, { columns: [FAHRENHEIT] }],
    want: { dataset: { columns: [FAHRENHEIT] } },
  },
  {
    name: 'neither a conversion nor its range if only one profile has it',
    datasets: [{ columns: [FAHRENHEIT] }, {}],
    want: {
      dataset: { columns: [{ name: 'temp' }] },
      converted: ['temp'],
      conflict: 'its DeviceProfiles differ in the conversion of temp',
    },
  },
  {
    name: 'no conversion if sites take part',
    datasets: [{ columns: [FAHRENHEIT] }],
    hasSites: true,
    want: {
      dataset: { columns: [{ name: 'temp' }] },
      converted: ['temp'],
      conflict: 'sites took part in its training, so it does not store the conversion of temp',
    },
  },
  {
    name: 'no code that another profile may measure',
    datasets: [{ missing: [0, -1] }, { missing: ['-1'] }],
    want: { dataset: { missing: [-1, '-1'] }, conflict: 'its DeviceProfiles differ in the missing code 0' },
  },
  {
    name: 'no time format that only one profile has',
    datasets: [time('UTC', 'DayFirst'), time('UTC', 'MonthFirst')],
    want: { dataset: time('UTC') },
  },
  {
    name: "the calendar with its zone, and a conflict if the profiles' zones differ",
    datasets: [
      { calendar, ...time('Europe/Berlin') },
      { calendar, ...time('Asia/Tokyo') },
    ],
    want: {
      dataset: { calendar: { hour: 'hour', timeZone: 'Europe/Berlin' }, ...time('Europe/Berlin') },
      conflict: 'its DeviceProfiles differ in calendar, time.timeZone',
    },
  },
  { name: 'no filter for single rows', datasets: [{ where: { done: ['yes'] } }], want: { dataset: {} } },
])('stores $name', ({ datasets, hasSites = false, want }) => {
  const all = datasets.map((own) => ({ ...COMMON, ...own }) as NodeDataset)
  expect(mergeDatasets(all, hasSites)).toEqual({ formatVersion: 1, ...want })
})
