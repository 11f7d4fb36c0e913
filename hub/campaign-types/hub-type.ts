// What the hub does for one type of campaign. compilers.ts has the steps that run in the compiler's process.
import type { Logger } from 'pino'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import type { CompileSettings, CompiledTraining, ModelCompiler } from '#federation/coordinator/compiler.ts'
import type { Published } from '#federation/coordinator/merging/delta-base.ts'
import type { MergedWithDeltas } from '#federation/coordinator/merging/deltas.ts'
import type { MergeContext } from '#federation/coordinator/merging/merging.ts'
import type { CheckedCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import type { ResultRecord } from '#federation/coordinator/store/records.ts'
import type { EvaluationRecord, ResultsRecord } from '#federation/coordinator/store/results.ts'
import type { Statistics } from '#federation/survey/aggregator.ts'
import type { BaseVersion } from '../campaigns/survey-phase.ts'

export interface HubType {
  /** What the compiler is asked. Absent if the campaign has no model. */
  readonly getSettings?: GetSettings
  /** Warnings that follow from the plan, besides those of the compiler. */
  readonly listWarnings?: (plan: CheckedCampaignPlan, compiled: CompiledTraining) => string[]
  /** Combines a round's updates into the parameters of the next round. Absent if the round has no updates. */
  readonly merge?: (campaign: Campaign, round: Round, context: MergeStepContext) => Promise<MergeResult>
  /** Combines what the nodes have reported, when the round closes. */
  readonly summarize: (
    campaign: Campaign,
    round: Round,
    createNoiseKey?: () => Uint8Array,
  ) => Promise<Summaries>
  /** Whether the loss is one of classes, which decides what counts as an outlier. */
  readonly isClassification: (plan: CheckedCampaignPlan, evaluations: readonly EvaluationRecord[]) => boolean
}

export type Summaries = Omit<ResultsRecord, 'outliers'>

export type GetSettings = (plan: CheckedCampaignPlan, base: BaseFacts, survey?: Statistics) => CompileSettings

export type BaseFacts = Pick<BaseVersion, 'unlearnt' | 'quantization'>

export interface MergeStepContext extends MergeContext {
  readonly compiler: ModelCompiler
  readonly logger: Logger
  /** The newest version published by a campaign. */
  readonly published: (campaign: Campaign) => Published
}

export type MergeResult = MergedWithDeltas & Pick<ResultRecord, 'nextClippingNorm' | 'nextSumLength'>
