// Decides how the center may read a sensor's readings. Device names stay at the site, so their column may serve only
// to keep each device's readings in separate windows. The owner's profile fixes the table's layout. Pure.
import { isDeepStrictEqual } from 'node:util'
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { type Terms, digestValue } from '#federation/sites/documents.ts'
import { DEFAULT_MIN_CELL_COUNT } from '#federation/statistics/suppress.ts'
import type { DatasetPolicy, SensorData } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { listColumnUses } from './columns.ts'

type Data = Terms['data']

/** Settings that the center may use only for files. On a sensor's data, `where` could single out one device. */
const FILE_SETTINGS = [
  'csv',
  'sheet',
  'missing',
  'rename',
  'where',
  'longForm',
  'columns',
  'fillSteps',
  'weightColumn',
  'labels',
  'log',
]

/** Returns the settings that the owner's profile adds to the center's. */
export function getSensorSettings(
  { sensor }: DatasetPolicy,
  { dataset, data, rows }: Pick<Terms, 'dataset' | 'data'> & { rows?: object | undefined },
): Data {
  if ((sensor !== undefined) !== 'collected' in data)
    throw new Refusal(
      `data set ${dataset} is ${sensor ? "a sensor's readings" : 'a file'} at the site, so the center's DeviceProfile must give it ${sensor ? 'a sensor' : 'a hostPath'} too`,
    )
  if (!sensor) return {}
  const problem = rows
    ? 'they keep growing, which no Rows guarantee can cover'
    : findOtherLayout(sensor, data)
  if (problem) throw new Refusal(`data set ${dataset} is a sensor's readings at the site, so ${problem}`)
  const { layout, calendar, labelColumns, minCellCount } = sensor
  const hasLabels = !isDeepStrictEqual(data['labelColumns'] ?? [], [])
  return {
    ...layout,
    ...(calendar && { calendar }),
    ...(labelColumns && !hasLabels && { labelColumns }),
    ...(minCellCount && {
      minCellCount: Math.max(minCellCount, Number(data['minCellCount'] ?? DEFAULT_MIN_CELL_COUNT)),
    }),
  }
}

function findOtherLayout({ layout, calendar }: SensorData, data: Data): string | undefined {
  const { stepSeconds, ...fixed } = layout
  const field =
    FILE_SETTINGS.find((each) => each in data) ??
    Object.entries(fixed).find(([name, own]) => digestValue(data[name] ?? own) !== digestValue(own))?.[0]
  if (field) return `the assignment must not choose its ${field}`
  // With another stepSeconds, a window would cover a different duration here than at the other sites.
  if (data['stepSeconds'] !== stepSeconds)
    return `the sensor in the center's DeviceProfile must have ${stepSeconds ? `stepSeconds ${stepSeconds}` : 'no stepSeconds'}, as the site's has`
  return 'calendar' in data && !calendar ? "its owner must add the calendar to the site's profile" : undefined
}

/** Exempts `time` and `groupBy` from the policy's column check. Throws if another setting reads the device names. */
export function omitLayout(dataset: string, settings: DatasetConfiguration): DatasetConfiguration {
  const chosen = { ...settings, time: undefined, groupBy: undefined }
  const isDevice = (name: string): boolean =>
    settings.groupBy?.includes(toLooseName(name).split('.')[0] ?? '') === true
  const use = listColumnUses(chosen).find(({ name }) => isDevice(name))
  if (!use) return chosen
  throw new Refusal(
    `the names of the devices in data set ${dataset} stay at the site, so ${use.setting} must not list ${JSON.stringify(use.name)}`,
  )
}
