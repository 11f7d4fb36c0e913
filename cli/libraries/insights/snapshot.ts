// The input of the diagnosis: the objects that one user can read, at one moment. Objects from the API server fit as
// they are.
import type { DeviceProfileSpec, DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec, EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Account, PrivacyBudgetSpec, PrivacyBudgetStatus } from '#crds/privacy-budget/privacy-budget.ts'

export interface Metadata {
  name: string
  namespace?: string | undefined
  uid?: string | undefined
  generation?: number | undefined
  creationTimestamp?: string | undefined
  deletionTimestamp?: string | undefined
  labels?: Record<string, string> | undefined
  annotations?: Record<string, string> | undefined
  /** Tells when the spec last changed. */
  managedFields?: readonly { time?: string | undefined; subresource?: string | undefined }[] | undefined
}

interface Resource<Spec, Status> {
  metadata: Metadata
  spec: Spec
  status?: Status | undefined
}

export type Campaign = Resource<FederatedRoundSpec, FederatedRoundStatus>
export type Budget = Resource<PrivacyBudgetSpec, PrivacyBudgetStatus> & { account?: Account | undefined }
export type Model = Resource<EdgeModelSpec, EdgeModelStatus>
export type Profile = Resource<DeviceProfileSpec, DeviceProfileStatus>

/** A pod of the hub or the operator, which its label `app.kubernetes.io/component` tells apart. */
export interface SystemPod {
  metadata: Metadata
  spec?:
    | {
        nodeName?: string | undefined
        nodeSelector?: Record<string, string> | undefined
        affinity?: { nodeAffinity?: NodeAffinity } | undefined
        volumes?: readonly PodVolume[] | undefined
      }
    | undefined
  status?:
    | {
        phase?: string | undefined
        conditions?: readonly PodCondition[] | undefined
        containerStatuses?: readonly ContainerStatus[] | undefined
      }
    | undefined
}

interface NodeAffinity {
  requiredDuringSchedulingIgnoredDuringExecution?: { nodeSelectorTerms: readonly NodeSelectorTerm[] }
}

export interface NodeSelectorTerm {
  matchExpressions?: readonly { key: string; operator: string; values?: readonly string[] }[]
}

export interface PodVolume {
  name: string
  hostPath?: object | undefined
  persistentVolumeClaim?: { claimName: string } | undefined
}

/** A volume on the disk of one node. */
export interface PinnedVolume {
  node: string
  /** The storage class, `HostPath`, or `local` for a volume without a class. */
  storage: string
}

interface PodCondition {
  type: string
  status: string
  message?: string | undefined
  lastTransitionTime?: string | undefined
}

interface ContainerStatus {
  restartCount?: number | undefined
  state?: { waiting?: { reason?: string | undefined } | undefined } | undefined
  lastState?: { terminated?: { reason?: string | undefined; exitCode: number } | undefined } | undefined
}

/** The Lease that the leading operator renews. */
export interface OperatorLease {
  metadata: Metadata
  spec?:
    | {
        holderIdentity?: string | null | undefined
        leaseDurationSeconds?: number | null | undefined
        renewTime?: string | null | undefined
      }
    | undefined
}

export const DEFAULT_SYSTEM_NAMESPACE = 'tributary-system'

/** What is known of the installation. A part is absent if the user may not read it. */
export interface SystemState {
  namespace?: string | undefined
  pods?: readonly SystemPod[] | undefined
  /** The nodes of `pods` that are known not to be Ready. */
  unreadyNodes?: readonly { name: string; since?: string | undefined }[] | undefined
  /** Whether the cluster has a node that is not an edge node. Only looked up if one of `pods` cannot be scheduled. */
  hasCloudNode?: boolean | undefined
  /** Whether any agent pod exists. */
  hasAgents?: boolean | undefined
  /** Set if the hub's volume is known to tie it to one node. */
  pinnedVolume?: PinnedVolume | undefined
  lease?: OperatorLease | undefined
  /** The operator's APIService. While it is unavailable, no namespace in the cluster can be deleted. */
  apiService?: 'Available' | 'Unavailable' | 'Absent' | undefined
  /** Unix milliseconds when the lease was read, if earlier than the snapshot's `now`. */
  readAt?: number | undefined
}

/** Must hold all three kinds of each namespace that it covers: a missing object counts as deleted. */
export interface FleetSnapshot {
  /** Unix milliseconds. */
  now: number
  campaigns: readonly Campaign[]
  models: readonly Model[]
  profiles: readonly Profile[]
  /** Absent if they were not read. */
  budgets?: readonly Budget[] | undefined
  system?: SystemState | undefined
  /** In a local run or a simulation, advice cannot use kubectl, which would address some other cluster. */
  isLocal?: boolean
}
