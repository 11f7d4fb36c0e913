// Finds out whether the hub's volume is on the disk of one node, as with K3s' default storage class.
import type { Metadata, NodeSelectorTerm, PinnedVolume, PodVolume, SystemPod } from '../snapshot.ts'

export interface Claim {
  metadata: Metadata & { annotations?: Record<string, string> | undefined }
  spec?: { storageClassName?: string | undefined; volumeName?: string | undefined } | undefined
}

export interface PersistentVolume {
  spec?: { nodeAffinity?: { required?: { nodeSelectorTerms: readonly NodeSelectorTerm[] } } } | undefined
}

const HOSTNAME = 'kubernetes.io/hostname'

export const findDataVolume = (hub: SystemPod): PodVolume | undefined =>
  hub.spec?.volumes?.find(({ name }) => name === 'data')

/** Returns undefined if the volume can move, or if the objects that the user may read do not show its node. */
export function findPinnedVolume(
  hub: SystemPod,
  claim?: Claim,
  volume?: PersistentVolume,
): PinnedVolume | undefined {
  if (findDataVolume(hub)?.hostPath) {
    const node = hub.spec?.nodeName ?? hub.spec?.nodeSelector?.[HOSTNAME]
    return node === undefined ? undefined : { node, storage: 'HostPath' }
  }
  // A volume without affinity is on a shared file system, even if local-path has provisioned it.
  if (!claim || (volume && !volume.spec?.nodeAffinity)) return undefined
  const node = findLocalPathNode(claim) ?? findOnlyHost(volume)
  const { storageClassName = '' } = claim.spec ?? {}
  return node === undefined ? undefined : { node, storage: storageClassName || 'local' }
}

/** The claim is enough for this provisioner, so the user need not be allowed to read PersistentVolumes. */
function findLocalPathNode({ metadata: { annotations = {} }, spec }: Claim): string | undefined {
  const isLocalPath = annotations['volume.kubernetes.io/storage-provisioner'] === 'rancher.io/local-path'
  return isLocalPath && spec?.volumeName ? annotations['volume.kubernetes.io/selected-node'] : undefined
}

function findOnlyHost(volume: PersistentVolume | undefined): string | undefined {
  const [term, ...others] = volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []
  const hosts = term?.matchExpressions?.find(({ key, operator }) => key === HOSTNAME && operator === 'In')
  return others.length === 0 && hosts?.values?.length === 1 ? hosts.values[0] : undefined
}

export const describePinnedVolume = ({ node, storage }: PinnedVolume): string =>
  `The hub's ${storage} volume is on node ${node}, so the hub cannot run on another node. ` +
  'To move or replicate the volume, see docs/guides/platforms.md.'
