import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type {
  AgentState,
  CampaignPlan,
  CampaignState,
  ModelState,
  PlanningState,
  PublishRequest,
  SurveyPlan,
} from '#federation/wire/generated/tributary.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { RateLimits } from '#crds/device-profile/link.ts'
import type { HubResult } from '../hub-client/hub-result.ts'
import type { EdgeControllerView, DataProfile, FederatedRound, NodeView, PodView } from '../runtime/types.ts'
import type { AllowedTrainers } from './allowed-trainers.ts'
import type { AccountWrite, Budget } from '../privacy-budget/types.ts'
import type { NodeDataset, ModelDataConfig } from './training-pod/dataset-config.ts'
import type { CompletionRecord } from './restore/record.ts'

export interface ModelView {
  uid: string
  admitted: 'Yes' | 'NotYet' | 'Refused'
  message: string
  /** Why the model is not admitted, such as SourceUnreachable. Set only if the user may have to act. */
  blocker?: string | undefined
  /** State of the agents that serve the model; undefined while the hub is unreachable. */
  agents: AgentState[] | undefined
  /** The hub has not received spec.rollout yet, so it would send a new version to all nodes at once. */
  awaitsRollout?: boolean
  spec?: EdgeModelSpec
  /** Absent while the hub's history is unknown or unverified. */
  lineage?: Pick<ModelState, 'versions' | 'rollout'>
  /** The UID that versions are signed for, if the EdgeModel's status has one. It differs after an adoption. */
  signedUid?: string | undefined
  /** The name of the campaign that the model's spec.retraining uses as the template for retrainings. */
  retrainsFrom?: string
  data?: ModelDataConfig
  /** The numeric columns without a scale; empty if the model names no columns. Absent if there is nothing to scale. */
  unscaledColumns?: readonly string[] | undefined
  classNames?: readonly string[] | undefined
  /** The file size of the newest version. Absent if no agent serves the model. */
  servedBytes?: number | undefined
  parameterCount?: number
  /** Set only if the model reconstructs its input. */
  anomalyQuantile?: number | undefined
  /** The number of distinct input columns. */
  columnCount?: number
  /** Set if a column has `missing: Fixed`. */
  substitutes?: { column: string; value: number }[]
  /** The number of columns, classes and labels to survey. */
  survey?: Pick<SurveyPlan, 'columns' | 'classes' | 'labels'>
}

export interface ObservedBudgets {
  /** Sorted by name. */
  items: Budget[]
  /** A budget that protects the evaluators' data, which may therefore not be scored. */
  onEvaluators?: { name: string; dataset: string }
  /** Why the API server refused to list them. */
  problem?: string
}

export interface Observation {
  now: number
  campaign: FederatedRound
  /** The campaign that a refit repeats, if it still exists. */
  firstCampaign?: Pick<FederatedRound, 'name' | 'status'> | undefined
  model: ModelView | undefined
  /** Those of the participants. */
  profiles: DataProfile[]
  evaluatorProfiles?: DataProfile[] | undefined
  /** Of the participants and the evaluators. */
  missingProfiles: string[]
  nodes: readonly NodeView[]
  /** Training pods. */
  pods: PodView[]
  /** Edge controller pods, including those of earlier epochs. */
  edgeControllers: EdgeControllerView[]
  hub: HubResult<CampaignState>
  /** Absent if the campaign uses no field that needs it (planner/facts.ts), or the hub is unreachable. */
  planning?: PlanningState | undefined
  /** The hub's completion record for this namespace, name and spec. Absent if the hub is unreachable. */
  recorded?: {
    text: string
    /** Undefined if no record exists, or if its FederatedRound was deleted. */
    record: CompletionRecord | undefined
  }
  /** The agents' memory limit. Default: that of the chart. */
  agentLimitBytes?: number | undefined
  /** The image of new edge pods. */
  edgeImage?: string | undefined
  /** The container trainers that may run. Default: none. */
  allowedTrainers?: AllowedTrainers | undefined
  /** The PrivacyBudgets that apply. Default: none. */
  budgets?: ObservedBudgets | undefined
  isNamespaceTerminating?: boolean | undefined
  /** Why the last attempt to create each pod failed, by pod name. */
  rejectedPods?: ReadonlyMap<string, Rejection> | undefined
  /** Why the last write to each account failed, by budget name. */
  rejectedAccounts?: ReadonlyMap<string, Rejection> | undefined
}

export type Action =
  | AccountWrite
  | { kind: 'addFinalizer' }
  | { kind: 'removeFinalizer' }
  | { kind: 'createPod'; pod: TrainingPod }
  | { kind: 'createEdgeController'; edgeController: EdgeControllerPod }
  | { kind: 'deletePod'; name: string; uid: string }
  | { kind: 'applyCampaign'; plan: CampaignPlan }
  /** Updates only the hub's completion record (see restore/record.ts). */
  | { kind: 'recordCampaign'; plan: CampaignPlan }
  /** Fails while the API server still lists pods of the campaign. */
  | { kind: 'expectNoPods' }
  | { kind: 'deleteCampaign'; uid: string }
  /** Persists the UID, so that nodes can remove the campaign's directory later. */
  | { kind: 'rememberDeletion'; uid: string }
  | { kind: 'publishVersion'; request: PublishRequest }

export interface TrainingPod extends RateLimits {
  name: string
  node: string
  dataset: NodeDataset
  /** The UID that the model's versions are signed for; absent without a model. */
  modelUid?: string
  isEvaluator?: true
  /** Set if the pod replaces one whose trainer hung (stopped-trainers.ts). */
  replacedIn?: string
}

export interface EdgeControllerPod extends RateLimits {
  name: string
  node: string
  zone: string
  epoch: number
}

export interface Decision {
  actions: Action[]
  /** Absent when the object is about to be removed. */
  status?: FederatedRoundStatus
  requeueAfterMs?: number
}

/** Why the API server rejected a pod or an account. */
export interface Rejection {
  message: string
  atMs: number
}
