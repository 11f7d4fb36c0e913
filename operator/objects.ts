// What reconcilers see of Kubernetes objects: the fields in use and nothing else, so that caches stay small.
import type { z } from 'zod'
import type { DeviceProfileSpec, DeviceProfileStatus } from '#crds/device-profile.ts'
import type { EdgeModelSpec, EdgeModelStatus } from '#crds/edge-model.ts'
import type { FilesSpec } from '#crds/readings.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round.ts'
import type { Taint } from './kube/resources.ts'

export interface ObjectIdentity {
  namespace: string
  name: string
  uid: string
  /** Precondition of a status write: a decision from an old sight is not written over a newer one. */
  resourceVersion: string
  generation: number
  createdAt: number
  deleting: boolean
  /** When it was deleted; undefined while it is not. */
  deletedAt?: number | undefined
  finalizers: string[]
}

export interface Observed<Spec, Status> extends ObjectIdentity {
  spec: Spec
  status: Status | undefined
}

export type FederatedRound = Observed<FederatedRoundSpec, z.output<typeof FederatedRoundStatus>>
export type EdgeModel = Observed<EdgeModelSpec, z.output<typeof EdgeModelStatus>>
export type DeviceProfile = Observed<DeviceProfileSpec, z.output<typeof DeviceProfileStatus>>
/** As training pods see it: all data sets are files. */
export type DataProfile = Observed<FilesSpec, z.output<typeof DeviceProfileStatus>>

export interface NodeView {
  name: string
  labels: Readonly<Record<string, string>>
  /** Status of the node's Ready condition; Unknown when its kubelet has not been heard. */
  ready: 'True' | 'False' | 'Unknown'
  readySince: string
  unschedulable: boolean
  /** Those that keep pods away, but for what `ready` and `unschedulable` say. */
  taints: readonly Taint[]
}

export interface PodView {
  name: string
  uid: string
  node: string
  /** Whether it has been given to its node's kubelet. */
  isBound: boolean
  createdAt: number
  phase: 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown'
  deleting: boolean
  /** Why a container is not running, empty when it is: ImagePullBackOff, CrashLoopBackOff, Unschedulable, … */
  reason: string
  message: string
  /** Of a training pod: what its DeviceProfile said when it was made (federated-round/profile-part.ts). */
  madeOf?: string
}

export interface EdgeControllerView extends PodView {
  zone: string
  epoch: number
}

export function isReady(node: NodeView): boolean {
  return node.ready === 'True' && !node.unschedulable
}
