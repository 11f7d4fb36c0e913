// The vocabulary between observe, decide and act of a FederatedRound.
import type { FederatedRoundStatus } from '#crds/federated-round.ts'
import type {
  AgentState,
  CampaignPlan,
  CampaignState,
  PublishRequest,
  SurveyPlan,
} from '#federation/wire/generated/tributary.ts'
import type { FromHub } from '#operator/hub-client/from-hub.ts'
import type { EdgeControllerView, DataProfile, FederatedRound, NodeView, PodView } from '#operator/objects.ts'
import type { DatasetPart, ModelPart } from './model-part.ts'
import type { CampaignRecord } from './record.ts'

export interface ModelView {
  uid: string
  admitted: 'Yes' | 'NotYet' | 'Refused'
  message: string
  /** What the nodes that serve the model have loaded; undefined while the hub is silent. */
  agents: AgentState[] | undefined
  /** The hub is of an older release, and would send a new version to all nodes at once, though the EdgeModel says otherwise. */
  ignoresRollout?: boolean
  data?: ModelPart
  /** What a survey is of. */
  survey?: Pick<SurveyPlan, 'columns' | 'classes'>
}

export interface Observation {
  now: number
  campaign: FederatedRound
  model: ModelView | undefined
  profiles: DataProfile[]
  missingProfiles: string[]
  nodes: readonly NodeView[]
  /** Training pods. */
  pods: PodView[]
  /** Pods of edge controllers, of earlier epochs too. */
  edgeControllers: EdgeControllerView[]
  hub: FromHub<CampaignState>
  /** The hub's record of this namespace, name and spec; absent while the hub is silent, or keeps no records. */
  recorded?: {
    text: string
    /** Undefined if there is none, or if its FederatedRound was deleted. */
    record: CampaignRecord | undefined
  }
  /** Why the last attempt to create a pod failed, by the pod's name. */
  rejectedPods?: ReadonlyMap<string, Rejection> | undefined
}

export type Action =
  | { kind: 'addFinalizer' }
  | { kind: 'removeFinalizer' }
  | { kind: 'createPod'; pod: TrainingPod }
  | { kind: 'createEdgeController'; edgeController: EdgeControllerPod }
  | { kind: 'deletePod'; name: string; uid: string }
  | { kind: 'applyCampaign'; plan: CampaignPlan }
  /** Updates only the hub's record of the campaign. */
  | { kind: 'recordCampaign'; plan: CampaignPlan }
  /** Fails while the API server has pods of the campaign. */
  | { kind: 'expectNoPods' }
  | { kind: 'deleteCampaign'; uid: string }
  /** So that nodes remove the campaign's folder later. */
  | { kind: 'rememberDeletion'; uid: string }
  | { kind: 'publishVersion'; request: PublishRequest }

/** What a training pod is made from; pod.ts turns it into a manifest. */
export interface TrainingPod {
  name: string
  node: string
  dataset: DatasetPart
  /** What transfers may take of the node's link; absent: all of it. */
  bytesPerSecond?: number
}

/** What an edge controller's pod is made from; edge-controllers/manifest.ts turns it into a manifest. */
export interface EdgeControllerPod {
  name: string
  node: string
  zone: string
  epoch: number
  /** What transfers to and from the hub may take of the node's link; absent: all of it. */
  bytesPerSecond?: number
}

export interface Decision {
  actions: Action[]
  /** Absent when the object is going away and nobody will read it. */
  status?: FederatedRoundStatus
  requeueAfterMs?: number
}

/** Why the API server rejected a pod. */
export interface Rejection {
  message: string
  atMs: number
}
