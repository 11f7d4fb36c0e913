// What a training pod takes from its DeviceProfile: where the data set lies, and the limit on transfers. When somebody corrects the
// profile, the operator replaces the pod.
import type { EnvironmentVariable, Pod, PodSpec } from '#operator/kube/resources.ts'
import { once } from '#operator/once.ts'
import type { TrainingPod } from './decision.ts'

type ProfilePart = Pick<TrainingPod, 'dataset' | 'bytesPerSecond'>

export const DATA_FOLDER = '/data'
export const DATA_VOLUME = 'data'
const DATASET = 'TRIBUTARY_DATASET'
const BYTES_PER_SECOND = 'TRIBUTARY_BYTES_PER_SECOND'

type Place = Pick<TrainingPod['dataset'], 'hostPath' | 'files'>

/** A folder of the node, and the name of a file in it, or a pattern for several. */
export function placeOf({ hostPath, files }: Place): { readonly folder: string; readonly name: string } {
  const end = hostPath.lastIndexOf('/')
  if (files !== undefined) return { folder: hostPath, name: files }
  return { folder: hostPath.slice(0, end) || '/', name: hostPath.slice(end + 1) }
}

/** The folder of the node that holds the data set: the pod sees that one alone. */
export function dataFolder({ dataset }: Pick<TrainingPod, 'dataset'>): string {
  return placeOf(dataset).folder
}

export function profileEnvironment({ dataset, bytesPerSecond }: ProfilePart): EnvironmentVariable[] {
  return [{ name: DATASET, value: textOfDataset(dataset) }, ...rateEnvironment(bytesPerSecond)]
}

/** All nodes of a profile have the same one. */
const textOfDataset = once((dataset: ProfilePart['dataset']): string => {
  const { hostPath: _path, files: _files, labelColumns, ...others } = dataset
  const path = `${DATA_FOLDER}/${placeOf(dataset).name}`
  // Keep the order: the operator compares this text with that of pods which an older release made.
  return JSON.stringify({ labelColumns, path, ...others })
})

/** What transfers may take of the node's link. */
export function rateEnvironment(bytesPerSecond: number | undefined): EnvironmentVariable[] {
  return bytesPerSecond === undefined ? [] : [{ name: BYTES_PER_SECOND, value: String(bytesPerSecond) }]
}

/** The part of a pod that `madeOf` reads. */
export function profilePartOf({ spec }: Pod): Pick<PodSpec, 'containers' | 'volumes'> {
  const [container] = spec?.containers ?? []
  const env = container?.env?.filter(({ name }) => name === DATASET || name === BYTES_PER_SECOND)
  return {
    containers: container ? [{ name: container.name, image: container.image, env }] : [],
    volumes: spec?.volumes?.filter(({ name }) => name === DATA_VOLUME),
  }
}

/** To compare with `wouldBeMadeOf`. */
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
