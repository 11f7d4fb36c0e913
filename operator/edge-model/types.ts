import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { ModelPlan, ModelState } from '#federation/wire/generated/tributary.ts'
import type { HubResult } from '../hub-client/hub-result.ts'
import type { AgentPods } from '../runtime/system-pods.ts'
import type { Applied } from '#operator/kube/types.ts'
import type { EdgeModel, FederatedRound, NodeView } from '../runtime/types.ts'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'

export interface CampaignView extends Pick<
  FederatedRound,
  'name' | 'uid' | 'createdAt' | 'deleting' | 'spec' | 'written' | 'hasOldDefaults' | 'purpose'
> {
  hasEnded: boolean
  /** The reason why this EdgeModel created the campaign. Undefined for campaigns created by anyone else. */
  copiedFor: string | undefined
}

/** `createdUnixMs` is the hub's, which outlasts a restore. */
export type ConflictingModel = EdgeModel & Pick<ModelState, 'createdUnixMs'>

export interface Observation {
  now: number
  model: EdgeModel
  nodes: readonly NodeView[]
  /** Campaigns in the model's namespace; empty without spec.retraining. */
  campaigns: readonly CampaignView[]
  /** UIDs of the model's campaigns whose versions are served with personal parameters. */
  personalizedCampaigns?: readonly string[]
  /** UIDs of the model's campaigns that are refits (see REFIT_ANNOTATION). */
  refits?: readonly string[]
  /** The model's campaigns whose result is not published. */
  withheld?: readonly Pick<FederatedRound, 'name' | 'uid' | 'createdAt' | 'status'>[]
  /** The campaigns that train this model with a guarantee. */
  guaranteedCampaigns?: readonly Pick<CampaignView, 'spec'>[]
  /** Other EdgeModels whose serving name collides with this model's short or qualified name. */
  conflictingModels?: readonly ConflictingModel[]
  /** The DeviceProfiles in the model's namespace. */
  profiles?: readonly DeviceProfileSpec[]
  agentPods: AgentPods
  /** By node, the release in the image of each agent that may be too old. */
  oldAgents?: ReadonlyMap<string, string>
  /** The agents' memory limit. Default: that of the chart. */
  agentLimitBytes?: number | undefined
  hub: HubResult<ModelState>
}

export type Action =
  | { kind: 'addFinalizer' }
  | { kind: 'removeFinalizer' }
  | { kind: 'applyModel'; plan: ModelPlan }
  | { kind: 'deleteModel'; uid: string }
  | { kind: 'createCampaign'; campaign: Applied<FederatedRoundResource> }
  | { kind: 'deleteCampaign'; name: string; uid: string }

export interface Decision {
  actions: Action[]
  status?: EdgeModelStatus
  requeueAfterMs?: number
}
