// Where collectors keep the rows of sensors on a node. To whoever trains they are files like others: an SQLite database for each sensor, with
// a table `readings` of the columns time, device and one for each property.
import type { Dataset } from './dataset.ts'
import type { DeviceProfileSpec } from './device-profile.ts'

/** Unless the chart says another. */
export const READINGS_FOLDER = '/var/lib/tributary-readings'
export const READINGS_TABLE = 'readings'

export interface ProfileName {
  readonly namespace: string
  readonly name: string
}

/** A data set as files, whoever writes them. */
export type FileDataset = Omit<Dataset, 'sensor' | 'hostPath'> & {
  hostPath: string
  /** Rows that collectors keep, which may lack values. */
  collected?: true
  /** Between the rows of one device, where they are in steps. */
  stepSeconds?: number
}

/** On each node; a profile that is made anew under its name finds its rows again. Neither name has a `_`. */
export const folderOfProfile = (root: string, { namespace, name }: ProfileName): string =>
  `${root}/${namespace}_${name}`

export const fileOfSensor = (sensor: string): string => `${sensor}.sqlite`

/** The spec with its data sets as files. */
export function withFiles(
  profile: ProfileName & { readonly spec: DeviceProfileSpec },
  root = READINGS_FOLDER,
): FilesSpec {
  return { ...profile.spec, datasets: filesOf(profile, root) }
}

export type FilesSpec = Omit<DeviceProfileSpec, 'datasets'> & { datasets: FileDataset[] }

function filesOf(profile: ProfileName & { readonly spec: DeviceProfileSpec }, root: string): FileDataset[] {
  return profile.spec.datasets.map(({ sensor, hostPath = '', ...dataset }) => {
    if (sensor === undefined) return { ...dataset, hostPath }
    const step = profile.spec.sensors?.find(({ name }) => name === sensor)?.stepSeconds
    return {
      ...dataset,
      hostPath: `${folderOfProfile(root, profile)}/${fileOfSensor(sensor)}`,
      sqlite: { table: READINGS_TABLE },
      time: { column: 'time', format: 'Milliseconds', timeZone: 'UTC' },
      groupBy: ['device'],
      reread: 'EachRound',
      collected: true,
      ...(step !== undefined && { stepSeconds: step }),
    }
  })
}
