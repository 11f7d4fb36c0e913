// Where collectors store sensor rows on a node. Each sensor has an SQLite database, which training reads like any other
// file. Its `readings` table has a time column, a device column and one column per property. A camera's
// database has frames instead.
import type { Dataset } from './dataset.ts'
import type { DeviceProfileSpec } from './device-profile.ts'
import { isCamera, type Sensor } from './sensors.ts'

/** Default root directory for readings on a node; the Helm chart can override it. */
export const READINGS_DIR = '/var/lib/tributary-readings'
export const READINGS_TABLE = 'readings'

export interface ProfileName {
  readonly namespace: string
  readonly name: string
}

/** A data set resolved to files. Either the user or a collector wrote the files. */
export type FileDataset = Omit<Dataset, 'sensor' | 'hostPath'> & {
  hostPath: string
  /** Set if a collector wrote the rows. Such rows may have missing values. */
  collected?: true
  /** Set if the file holds the frames of a camera. The table settings then apply to the file with their labels. */
  frames?: true
}

/** Uses namespace and name, not the UID, so a recreated profile finds its rows. Names cannot contain `_`. */
export const getProfileDir = (root: string, { namespace, name }: ProfileName): string =>
  `${root}/${namespace}_${name}`

export const getSensorFile = (sensor: string): string => `${sensor}.sqlite`

/** Releases without cameras never open this file, even for a sensor of the same name. */
const getFramesFile = (sensor: string): string => `${sensor}.frames-v1.sqlite`

/** Returns the spec with its sensor data sets resolved to files. */
export function withFiles(
  profile: ProfileName & { readonly spec: DeviceProfileSpec },
  root = READINGS_DIR,
): FilesSpec {
  return { ...profile.spec, datasets: resolveDatasets(profile, root) }
}

export type FilesSpec = Omit<DeviceProfileSpec, 'datasets'> & { datasets: FileDataset[] }

type Calendar = NonNullable<Dataset['calendar']>

/** Readings are stored in UTC, so the zone must be explicit. `source` is the data set's sensor or its `time`. */
export function resolveCalendar(
  calendar: Calendar,
  source: Pick<Sensor, 'timeZone'> | undefined,
): Calendar & { timeZone: string } {
  return { ...calendar, timeZone: calendar.timeZone ?? source?.timeZone ?? 'UTC' }
}

function resolveDatasets(
  profile: ProfileName & { readonly spec: DeviceProfileSpec },
  root: string,
): FileDataset[] {
  return profile.spec.datasets.map(({ sensor, hostPath = '', ...dataset }) => {
    if (sensor === undefined) return { ...dataset, hostPath }
    const source = profile.spec.sensors?.find(({ name }) => name === sensor)
    const step = source?.stepSeconds
    const hasFrames = source !== undefined && isCamera(source)
    return {
      ...dataset,
      hostPath: `${getProfileDir(root, profile)}/${hasFrames ? getFramesFile(sensor) : getSensorFile(sensor)}`,
      sqlite: { table: READINGS_TABLE },
      time: { column: 'time', format: 'Milliseconds', timeZone: 'UTC' },
      ...(dataset.calendar && { calendar: resolveCalendar(dataset.calendar, source) }),
      groupBy: ['device'],
      reread: 'EachRound',
      collected: true,
      ...(hasFrames && { frames: true }),
      ...(step !== undefined && { stepSeconds: step }),
    }
  })
}
