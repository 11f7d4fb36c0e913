// Translates a pod's trainer container into a local command line and environment.
import { join } from 'node:path'
import type { Container, Pod } from '#operator/kube/resources.ts'
import { getVolumeDir, type PodLocation } from './command.ts'

type Environment = Readonly<Record<string, string | undefined>>

const PATH_VARIABLES = ['TRIBUTARY_TRAINER', 'TRIBUTARY_DATA']
const FILES_VARIABLE = 'TRIBUTARY_DATA_FILES'
const THREAD_VARIABLES = ['OMP_NUM_THREADS', 'OPENBLAS_NUM_THREADS', 'MKL_NUM_THREADS']

export function findSidecar({ spec }: Pod): Container | undefined {
  return spec?.initContainers?.find(({ restartPolicy }) => restartPolicy === 'Always')
}

/** The operator doubles each $ to prevent variable expansion, and the kubelet undoes that. */
export function getSidecarCommand({ command = [], args = [] }: Container): string[] {
  return [...command, ...args].map((word) => word.replaceAll('$$', () => '$'))
}

/** Returns only the protocol's variables. The container's others, such as HOME, describe the image. */
export function buildProtocolEnvironment(pod: Pod, sidecar: Container, location: PodLocation): Environment {
  const get = (variable: string) => sidecar.env?.find(({ name }) => name === variable)?.value
  const mounts = (sidecar.volumeMounts ?? []).toSorted((a, b) => b.mountPath.length - a.mountPath.length)
  const toLocalPath = (path = ''): string | undefined => {
    const mount = mounts.find(({ mountPath }) => `${path}/`.startsWith(`${mountPath}/`))
    const volume = pod.spec?.volumes?.find(({ name }) => name === mount?.name)
    return mount && volume && join(getVolumeDir(volume, location), path.slice(mount.mountPath.length))
  }
  return {
    ...Object.fromEntries(PATH_VARIABLES.map((name) => [name, toLocalPath(get(name))])),
    [FILES_VARIABLE]: get(FILES_VARIABLE),
  }
}

/**
 * Returns each trainer's share of the CPUs, because every numeric library starts a thread for each CPU. Returns
 * undefined for a single trainer, and if the user has set a limit.
 */
export function chooseThreads(user: Environment, cpus: number, trainers: number): number | undefined {
  if (trainers < 2 || THREAD_VARIABLES.some((name) => user[name])) return undefined
  return Math.max(1, Math.floor(cpus / trainers))
}

export function withTrainerDefaults(user: Environment, threads: number | undefined): Environment {
  return {
    // Python buffers output to a file, and loses it if it is killed.
    PYTHONUNBUFFERED: '1',
    ...user,
    ...(threads !== undefined && Object.fromEntries(THREAD_VARIABLES.map((name) => [name, String(threads)]))),
  }
}
