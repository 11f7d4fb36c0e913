// The part of a training pod that comes from its DeviceProfile: the data set location and the bandwidth limit. The
// operator replaces the pod when these change.
import type { EnvironmentVariable, Pod, PodSpec } from '#operator/kube/resources.ts'
import { once } from '#operator/once.ts'
import type { TrainingPod } from './decision.ts'

type ProfilePart = Pick<TrainingPod, 'dataset' | 'bytesPerSecond'>

export const DATA_FOLDER = '/data'
export const DATA_VOLUME = 'data'
const DATASET = 'TRIBUTARY_DATASET'
const BYTES_PER_SECOND = 'TRIBUTARY_BYTES_PER_SECOND'

type Place = Pick<TrainingPod['dataset'], 'hostPath' | 'files'>

/** Splits a data set location into a host directory and a file name or pattern. */
export function placeOf({ hostPath, files }: Place): { readonly folder: string; readonly name: string } {
  const end = hostPath.lastIndexOf('/')
  if (files !== undefined) return { folder: hostPath, name: files }
  return { folder: hostPath.slice(0, end) || '/', name: hostPath.slice(end + 1) }
}

/** Returns the host directory that holds the data set. The pod mounts it instead of the file. */
export function dataFolder({ dataset }: Pick<TrainingPod, 'dataset'>): string {
  return placeOf(dataset).folder
}

export function profileEnvironment({ dataset, bytesPerSecond }: ProfilePart): EnvironmentVariable[] {
  return [{ name: DATASET, value: textOfDataset(dataset) }, ...rateEnvironment(bytesPerSecond)]
}

/** Memoized, because all nodes of a profile share the same data set object. */
const textOfDataset = once((dataset: ProfilePart['dataset']): string => {
  const { hostPath: _path, files: _files, labelColumns, ...others } = dataset
  const path = `${DATA_FOLDER}/${placeOf(dataset).name}`
  // Keep the key order: this text is compared with that of pods created by older releases.
  return JSON.stringify({ labelColumns, path, ...others })
})

/** Returns the environment variable for the bandwidth limit, if there is one. */
export function rateEnvironment(bytesPerSecond: number | undefined): EnvironmentVariable[] {
  return bytesPerSecond === undefined ? [] : [{ name: BYTES_PER_SECOND, value: String(bytesPerSecond) }]
}

/** Extracts the fields of a pod that `actualConfigKey` reads. */
export function profilePartOf({ spec }: Pod): Pick<PodSpec, 'containers' | 'volumes'> {
  const [container] = spec?.containers ?? []
  const env = container?.env?.filter(({ name }) => name === DATASET || name === BYTES_PER_SECOND)
  return {
    containers: container ? [{ name: container.name, image: container.image, env }] : [],
    volumes: spec?.volumes?.filter(({ name }) => name === DATA_VOLUME),
  }
}

/** The pod is outdated if this key differs from `desiredConfigKey`. */
export function madeOf({ spec }: Pod): string {
  const folder = spec?.volumes?.find(({ name }) => name === DATA_VOLUME)?.hostPath?.path
  return textOf(folder, spec?.containers[0]?.env ?? [])
}

export function wouldBeMadeOf(part: ProfilePart): string {
  return textOf(dataFolder(part), profileEnvironment(part))
}

function textOf(folder: string | undefined, environment: readonly EnvironmentVariable[]): string {
  const values = [DATASET, BYTES_PER_SECOND].map((wanted) => {
    return environment.find(({ name }) => name === wanted)?.value
  })
  return JSON.stringify([folder, ...values])
}
