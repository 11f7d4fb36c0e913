// Gives a training pod the directory in which its model's campaigns record what they have trained on.
import { getHistoryName, HISTORIES_DIR } from '#federation/history-dir.ts'
import type { Container, PodSpec } from '#operator/kube/resources.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'

export const HISTORY_DIR = '/history'
const VOLUME = 'history'

export function withHistory(
  pod: PodSpec,
  { spec }: FederatedRound,
  { modelUid, campaignsFolder }: { readonly modelUid: string | undefined; readonly campaignsFolder: string },
): PodSpec {
  if (modelUid === undefined) return pod
  const { initContainers = [], containers, volumes = [] } = pod
  const name = getHistoryName(modelUid, spec.dataset)
  const withName = (container: Container): Container => ({
    ...container,
    env: [...(container.env ?? []), { name: 'TRIBUTARY_HISTORY', value: name }],
  })
  const path = `${campaignsFolder}/${HISTORIES_DIR}/${name}`
  return {
    ...pod,
    initContainers: initContainers.map(withName),
    containers: containers.map(({ volumeMounts = [], ...container }) =>
      withName({ ...container, volumeMounts: [...volumeMounts, { name: VOLUME, mountPath: HISTORY_DIR }] }),
    ),
    volumes: [...volumes, { name: VOLUME, hostPath: { path, type: 'DirectoryOrCreate' } }],
  }
}
