// Runs the one part of the init container that a local pod needs: the identity key for secure aggregation.
import { execFile } from 'node:child_process'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { WORK_DIR } from '#operator/federated-round/training-pod/training-pod.ts'
import type { ContainerStatus, Pod } from '#operator/kube/resources.ts'
import { getVolumeDir, type PodLocation } from './command.ts'
import type { PodProcessOptions } from './pod-process.ts'

const TIMEOUT_MS = 120_000

/** Returns the init container's status as a kubelet reports it, or undefined if the pod needs no key. */
export async function prepareIdentity(
  { spec }: Pod,
  location: PodLocation,
  { program, environment }: Pick<PodProcessOptions, 'program' | 'environment'>,
): Promise<ContainerStatus | undefined> {
  const init = spec?.initContainers?.find(({ args }) => args?.includes('--identity'))
  const volume = spec && findWorkVolume(spec)
  if (!init || !volume) return undefined
  await mkdir(location.podDir, { recursive: true })
  const log = join(location.podDir, 'init-termination-log')
  const flags = [`--folder=${getVolumeDir(volume, location)}`, `--owner=${process.getuid?.() ?? 0}`]
  const [executable = '', ...first] = program
  const args = [...first, 'prepare-folder', '--identity', ...flags, `--termination-log=${log}`]
  const outcome = await promisify(execFile)(executable, args, { env: environment, timeout: TIMEOUT_MS }).then(
    () => ({ exitCode: 0, reason: 'Completed' }),
    () => ({ exitCode: 1, reason: 'Error' }),
  )
  const terminated = { ...outcome, message: await readFile(log, 'utf8').catch(() => '') }
  return { name: init.name, restartCount: 0, ready: outcome.exitCode === 0, state: { terminated } }
}

function findWorkVolume({ containers, volumes }: NonNullable<Pod['spec']>) {
  const mount = containers[0]?.volumeMounts?.find(({ mountPath }) => mountPath === WORK_DIR)
  return volumes?.find(({ name }) => name === mount?.name)
}
