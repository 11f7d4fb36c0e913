// What the operator does for one type of campaign. Every function is pure.
import type { FileDataset } from '#crds/device-profile/readings.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { CampaignPlan, RoundState, SurveyPlan } from '#federation/wire/generated/tributary.ts'
import type { PodSpec } from '#operator/kube/resources.ts'
import type { HandoverTarget } from '#operator/pods/handover.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import type { ModelDataConfig, NodeDataset } from '../training-pod/dataset-config.ts'
import type { DatasetLocation } from '../training-pod/profile-config.ts'
import type { ModelView, Observation } from '../types.ts'

export interface OperatorType extends OperatorEngine, TaskTexts {
  /** The part of the hub's plan that says what a node computes. Sites approve it. */
  readonly planWork: (subject: PlanSubject, revision: number) => WorkPlan
  /** Absent if the type never has a survey. */
  readonly planSurvey?: (subject: PlanSubject) => SurveyPlan | undefined
  /** The node label by which the hub groups the results, if it does. */
  readonly getZoneLabel?: (spec: FederatedRoundSpec) => string
  /** Suffixes of a message that name the settings that probably spoil the training. */
  readonly remedies?: Record<'ofDivergence' | 'ofPoorModel', (subject: PlanSubject) => string>
}

export interface OperatorEngine {
  /** How nodes turn the data set into samples. */
  readonly getDataConfig: (ofModel: ModelDataConfig, spec: FederatedRoundSpec) => ModelDataConfig
  /** The data set as a node gets it, and whether the node can use it. */
  readonly offerData: (
    declared: FileDataset,
    config: ModelDataConfig,
    others: readonly FileDataset[],
  ) => { readonly dataset: NodeDataset; readonly isReadable: boolean }
  /** Adds what the type needs to the training pod that all types share. */
  readonly completePod: (pod: PodSpec, campaign: FederatedRound, target: PodTarget) => PodSpec
  /** The warning for a pod that needs more memory than its limit. Both sizes are formatted. */
  readonly describeLowMemory: (need: string, limit: string) => string
}

/** How the status speaks of the work. */
export interface TaskTexts {
  /** The phase while nodes work. */
  readonly phase: string
  /** What a node that is asked does. */
  readonly verb: string
  /** What it means that some nodes never counted. */
  readonly uncountedEffect: string
  readonly describeCompletion: (done: RoundState, spec: FederatedRoundSpec) => string
}

export type WorkPlan = Pick<CampaignPlan, 'training' | 'task' | 'bestBy' | 'podLimitBytes'>

export interface PlanSubject {
  campaign: Observation['campaign']
  model: Partial<ModelView> | undefined
}

export interface PodTarget extends HandoverTarget {
  readonly campaignsFolder: string
  readonly dataset: DatasetLocation
}
