// Translates a Pod manifest into a process command line. A process has no mounts, so volume paths are passed as flags.
// Each hostPath maps to a path under the node's disk directory.
import { join } from 'node:path'
import { TOKEN_DIR } from '#operator/pods/edge-pod.ts'
import { STATE_DIR } from '#operator/federated-round/edge-controllers/manifest.ts'
import { WORK_DIR } from '#operator/federated-round/training-pod/training-pod.ts'
import { HANDOVER_DIR } from '#operator/pods/handover.ts'
import { HISTORY_DIR } from '#operator/federated-round/training-pod/history.ts'
import { DATA_DIR } from '#operator/federated-round/training-pod/profile-config.ts'
import { TRAINER_DIR, TRAINER_VOLUME } from '#operator/federated-round/training-pod/trainer-sidecar.ts'
import type { Container, Pod, Volume } from '#operator/kube/resources.ts'

export interface PodLocation {
  readonly node: string
  /** Directory that stands in for the node's disk. */
  readonly disk: string
  /** The pod's private directory. */
  readonly podDir: string
  /** Stands in for the volume that the pod shares with its trainer, if it has one. */
  readonly trainerDir?: string | undefined
}

export interface Command {
  readonly arguments: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** Directories to create before the process starts. */
  readonly folders: readonly string[]
  /** Path to write the pod's token to, if it has one. */
  readonly tokenFile: string | undefined
}

interface Mount {
  readonly mountPath: string
  readonly folder: string
}

/** Maps each mount path to the flag that tells the edge program where the real directory is. */
const FLAGS: Readonly<Record<string, (folder: string) => string>> = {
  [TOKEN_DIR]: (folder) => `--token-file=${join(folder, 'token')}`,
  [DATA_DIR]: (folder) => `--data-folder=${folder}`,
  [WORK_DIR]: (folder) => `--work-folder=${folder}`,
  [HANDOVER_DIR]: (folder) => `--handover-folder=${folder}`,
  [HISTORY_DIR]: (folder) => `--history-folder=${folder}`,
  [STATE_DIR]: (folder) => `--state-folder=${folder}`,
  [TRAINER_DIR]: (folder) => `--trainer-folder=${folder}`,
  '/readings': (folder) => `--readings-folder=${folder}`,
  '/certificates': (folder) => `--certificates-folder=${folder}`,
}

const ADDRESS = '127.0.0.1'

/** Builds the command of Tributary's container. Skips the init container that prepares directories as root. */
export function buildPodCommand(pod: Pod, location: PodLocation): Command {
  const [container] = pod.spec?.containers ?? []
  if (!container) throw new Error(`Pod ${pod.metadata.name} has no container`)
  const volumes = new Map((pod.spec?.volumes ?? []).map((volume) => [volume.name, volume]))
  const mounts = (container.volumeMounts ?? []).flatMap(({ name, mountPath }) => {
    const volume = volumes.get(name)
    return volume ? [{ mountPath, volume, folder: getVolumeDir(volume, location) }] : []
  })
  const token = mounts.find(({ volume }) => volume.projected !== undefined)
  const { args = [] } = container
  return {
    arguments: [
      ...args,
      // All clients of a local edge controller are on this machine.
      ...(args[0] === 'aggregate' ? [`--host=${ADDRESS}`] : []),
      ...mounts.flatMap(({ mountPath, folder }) => FLAGS[mountPath]?.(folder) ?? []),
    ],
    environment: {
      // A collector's configuration has no paths, but topics may look like them.
      ...buildEnvironment(container, pod, location, args[0] === 'collect' ? [] : mounts),
      // All edge controllers share one address, so a fixed port would fit only one of them.
      ...(args[0] === 'aggregate' && { TRIBUTARY_PORT: '0' }),
      ...(args[0] === 'train' && { TRIBUTARY_WORK_IS_SCRATCH: 'true' }),
    },
    folders: mounts.map(({ folder }) => folder),
    tokenFile: token && join(token.folder, 'token'),
  }
}

export function getVolumeDir({ name, hostPath }: Volume, { disk, podDir, trainerDir }: PodLocation): string {
  if (name === TRAINER_VOLUME && trainerDir !== undefined) return trainerDir
  return hostPath ? join(disk, hostPath.path) : join(podDir, name)
}

function buildEnvironment(
  { env = [] }: Container,
  { metadata }: Pod,
  { node }: PodLocation,
  mounts: readonly Mount[],
): Record<string, string> {
  const fields: Readonly<Record<string, string | undefined>> = {
    'spec.nodeName': node,
    'status.hostIP': ADDRESS,
    'metadata.uid': metadata.uid,
  }
  return Object.fromEntries(
    env.map(({ name, value, valueFrom }) => {
      const field = valueFrom?.fieldRef?.fieldPath
      return [name, field === undefined ? rewritePaths(value ?? '', mounts) : (fields[field] ?? '')]
    }),
  )
}

/** Rewrites each path in the JSON using its innermost mount. Runs once, because a result could match again. */
function rewritePaths(json: string, mounts: readonly Mount[]): string {
  const innermostFirst = mounts.toSorted((a, b) => b.mountPath.length - a.mountPath.length)
  return json.replaceAll(/"((?:[^"\\]|\\.)*)"/g, (string, text: string) => {
    const mount = innermostFirst.find(({ mountPath }) => text.startsWith(`${mountPath}/`))
    if (!mount) return string
    return `${JSON.stringify(mount.folder).slice(0, -1)}${text.slice(mount.mountPath.length)}"`
  })
}
