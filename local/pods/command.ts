// A Pod manifest as the command of a process. A container sees its volumes where they are mounted; a process is told where
// they lie. The node's disk is a folder, in which every hostPath has its place.
import { join } from 'node:path'
import { TOKEN_FOLDER } from '#operator/edge-pod.ts'
import { STATE_FOLDER } from '#operator/federated-round/edge-controllers/manifest.ts'
import { WORK_FOLDER } from '#operator/federated-round/pod.ts'
import { DATA_FOLDER } from '#operator/federated-round/profile-part.ts'
import type { Container, Pod, Volume } from '#operator/kube/resources.ts'

export interface Place {
  /** Name of the node. */
  readonly node: string
  /** Folder that stands for the node's disk. */
  readonly disk: string
  /** Folder of the pod alone. */
  readonly own: string
}

export interface Command {
  readonly arguments: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** Folders that the process expects. */
  readonly folders: readonly string[]
  /** Where the pod's token is to be, if it has one. */
  readonly tokenFile: string | undefined
}

interface Mount {
  readonly mountPath: string
  readonly folder: string
}

/** What the edge program is told of a folder, by the place where containers have it. */
const FLAGS: Readonly<Record<string, (folder: string) => string>> = {
  [TOKEN_FOLDER]: (folder) => `--token-file=${join(folder, 'token')}`,
  [DATA_FOLDER]: (folder) => `--data-folder=${folder}`,
  [WORK_FOLDER]: (folder) => `--work-folder=${folder}`,
  [STATE_FOLDER]: (folder) => `--state-folder=${folder}`,
}

const ADDRESS = '127.0.0.1'

/** Of its one container: what prepares a folder as root has nothing to do here. */
export function commandOf(pod: Pod, place: Place): Command {
  const [container] = pod.spec?.containers ?? []
  if (!container) throw new Error(`Pod ${pod.metadata.name} has no container`)
  const volumes = new Map((pod.spec?.volumes ?? []).map((volume) => [volume.name, volume]))
  const mounts = (container.volumeMounts ?? []).flatMap(({ name, mountPath }) => {
    const volume = volumes.get(name)
    return volume ? [{ mountPath, volume, folder: folderOf(volume, place) }] : []
  })
  const token = mounts.find(({ volume }) => volume.projected !== undefined)
  const { args = [] } = container
  return {
    arguments: [
      ...args,
      // An edge controller's neighbours are all on this machine.
      ...(args[0] === 'aggregate' ? [`--host=${ADDRESS}`] : []),
      ...mounts.flatMap(({ mountPath, folder }) => FLAGS[mountPath]?.(folder) ?? []),
    ],
    environment: environmentOf(container, pod, place, mounts),
    folders: mounts.map(({ folder }) => folder),
    tokenFile: token && join(token.folder, 'token'),
  }
}

function folderOf({ name, hostPath }: Volume, { disk, own }: Place): string {
  return hostPath ? join(disk, hostPath.path) : join(own, name)
}

function environmentOf(
  { env = [] }: Container,
  { metadata }: Pod,
  { node }: Place,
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

/** Rewrites each path in a JSON text once, by its innermost mount: a folder may itself begin with a mount point. */
function rewritePaths(json: string, mounts: readonly Mount[]): string {
  const innermostFirst = mounts.toSorted((a, b) => b.mountPath.length - a.mountPath.length)
  return json.replaceAll(/"((?:[^"\\]|\\.)*)"/g, (string, text: string) => {
    const mount = innermostFirst.find(({ mountPath }) => text.startsWith(`${mountPath}/`))
    if (!mount) return string
    return `${JSON.stringify(mount.folder).slice(0, -1)}${text.slice(mount.mountPath.length)}"`
  })
}
