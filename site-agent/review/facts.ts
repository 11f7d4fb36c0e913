// What a site knows about a campaign once the policy has admitted it.
import type { DatasetPolicy, RegisteredTrainer, SitePolicy } from '../policy.ts'
import type { LocalDataset } from './dataset.ts'
import type { LabelLog } from './label-log.ts'
import type { ReviewedModel } from './model.ts'
import type { Proposal } from './proposal.ts'

export interface ReviewFacts {
  readonly proposal: Proposal
  readonly policy: SitePolicy
  readonly dataset: DatasetPolicy
  readonly files: LocalDataset
  readonly log?: LabelLog | undefined
  readonly model: ReviewedModel | undefined
  readonly trainer: RegisteredTrainer | undefined
  /** What the data set has spent. */
  readonly budget: string
}
