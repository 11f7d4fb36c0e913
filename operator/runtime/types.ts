// The views of Kubernetes objects that reconcilers read. They contain only the fields in use.
import type { z } from 'zod'
import type { DeviceProfileSpec, DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec, EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { FilesSpec } from '#crds/device-profile/readings.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { TrainerProblem } from '#crds/problems/nodes/observed.ts'
import type { SiteCampaignStatus } from '#crds/site/site.ts'
import type { Taint } from '../kube/resources.ts'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'

export interface ObjectIdentity {
  namespace: string
  name: string
  uid: string
  /** Precondition for status writes, so that a decision based on stale data cannot overwrite a newer one. */
  resourceVersion: string
  generation: number
  createdAt: number
  deleting: boolean
  deletedAt?: number | undefined
  finalizers: string[]
  /** Set for a campaign with RETRAINS_ANNOTATION. */
  retrains?: true
  /** Set for a campaign with REFIT_ANNOTATION. */
  isRefit?: true
  /** From PURPOSE_ANNOTATION. */
  purpose?: string
  /** From RESTORED_FROM_ANNOTATION. */
  restoredFrom?: string
}

export interface Observed<Spec, Status> extends ObjectIdentity {
  spec: Spec
  status: Status | undefined
}

export interface FederatedRound extends Observed<EffectiveSpec, z.output<typeof FederatedRoundStatus>> {
  /** The spec without the effective settings. Default: `spec`, because old defaults count as written. */
  written?: FederatedRoundSpec
  hasOldDefaults?: true
}
export type EdgeModel = Observed<EdgeModelSpec, z.output<typeof EdgeModelStatus>>
export type DeviceProfile = Observed<DeviceProfileSpec, z.output<typeof DeviceProfileStatus>>
/** A DeviceProfile as training pods see it: every data set is resolved to files. */
export type DataProfile = Observed<FilesSpec, z.output<typeof DeviceProfileStatus>>

export interface NodeView {
  name: string
  labels: Readonly<Record<string, string>>
  /** Status of the node's Ready condition; Unknown if the kubelet has stopped reporting. */
  ready: 'True' | 'False' | 'Unknown'
  readySince: string
  unschedulable: boolean
  /** Taints that block scheduling, except those that mirror `ready` and `unschedulable`. */
  taints: readonly Taint[]
  /** Set if the node is a Site. */
  site?: SiteView
}

export interface SiteView {
  uid: string
  namespaces: readonly string[]
  /** Absent until the site has reported. */
  release?: string | undefined
  serves?: boolean | undefined
  /** Set if the site runs a collector. */
  collector?: 'Running' | 'Failing'
  campaigns: readonly SiteCampaignStatus[]
}

export interface PodView {
  name: string
  uid: string
  node: string
  /** Whether the scheduler has bound the pod to its node. */
  isBound: boolean
  createdAt: number
  phase: 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown'
  deleting: boolean
  /** Why a container is not running (ImagePullBackOff, CrashLoopBackOff, Unschedulable, …); empty if healthy. */
  reason: string
  message: string
  image?: string | undefined
  /** The image that the node has resolved. A pod has it once its container has started. */
  imageId?: string | undefined
  /** Training pods only: the most recent start time of a running container, by the node's clock. */
  startedAt?: number | undefined
  /** Training pods only: how a container failed before its last restart. */
  lastCrash?: { reason: string; message: string } | undefined
  /** Training pods only: identifies the DeviceProfile settings that the pod was created with (profile-config.ts). */
  configKey?: string
  /** Identifies the campaign's settings that the pod was created with (spec-hashes.ts). */
  settingsHash?: string | undefined
  /** Training pods only; empty without a container trainer. The trainer's problems are not in `reason`. */
  trainer?: TrainerView
  /** Training pods only: Tributary's container keeps exiting until a new pod prepares its directory. */
  needsReplacement?: boolean
  /** Training pods with secure aggregation only, once they have reported their identity key. */
  certificate?: string
  /** The process of a site, which starts and stops it itself. */
  isAtSite?: true
}

export interface TrainerView {
  /** Why the trainer is not running. */
  problem?: TrainerProblem
  /** How it ended before its last restart. */
  lastExit?: TrainerProblem
  /** The data set's file on the node, while the kubelet may be waiting for it to exist. */
  awaitedFile?: string
  /** Set if the pod replaces one whose trainer hung (stopped-trainers.ts). */
  replacedIn?: string
}

export interface EdgeControllerView extends PodView {
  zone: string
  epoch: number
}

export function isReady(node: NodeView): boolean {
  return node.ready === 'True' && !node.unschedulable
}
