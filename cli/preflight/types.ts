// What the steps of `tributary preflight` pass to each other.
import type { PreflightRequest } from '#federation/wire/reports/preflight.ts'
import type { SystemState } from '#insights/snapshot.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import type { PodSettings } from '#operator/federated-round/training-pod/training-pod.ts'
import type { Node } from '#operator/kube/resources.ts'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import type { ClusterReader } from '../cluster/reader.ts'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'

/** Has only the namespace `system` if the caller may not read it. */
export type Installation = { system: string } & Partial<{ settings: PodSettings; readingsDir: string }> &
  Pick<SystemState, 'pinnedVolume'>

export interface Session extends Installation {
  readonly reader: ClusterReader
  readonly all?: boolean
  readonly timeout: number
  readonly signal: AbortSignal
  readonly now: number
}

export interface Input extends Pick<CampaignFolder, 'profiles'> {
  readonly round: FederatedRoundResource & { spec: EffectiveSpec }
  readonly model: EdgeModelResource | undefined
  readonly sources: Pick<CampaignFolder, 'configMaps' | 'downloads'> | undefined
  /** How to create the model's ConfigMap, if neither the cluster nor the manifests have it. */
  readonly missingSource?: string | undefined
  readonly notes: readonly string[]
  /** Why only permissions and column names may be checked. */
  readonly protection: string | undefined
}

export interface Plan extends Installation, Pick<Session, 'timeout'> {
  readonly campaign: FederatedRound
  /** The namespace's Pod Security label, or `Absent` if there is no such namespace. */
  readonly level: string | undefined
  /** Why the campaign would not start, whatever the probes find. */
  readonly blockers: readonly string[]
  readonly request: PreflightRequest
  readonly isRunning: boolean
  readonly memoryBytes: number | undefined
  readonly diskBytes: number | undefined
  /** The commands that edit the manifests. */
  readonly edit: Record<'campaign' | 'profile' | 'data', string>
}

export type Subject = Plan & {
  readonly node: Node
  readonly dataset: NodeDataset
  readonly labelLog?: string | undefined
  readonly isEvaluator?: true | undefined
}
