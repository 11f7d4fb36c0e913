// What a site's child processes do. The site builds each job itself, and replaces a process whose job has changed.
import { basename } from 'node:path'
import { digestValue } from '#federation/sites/documents.ts'
import type { SiteCampaign } from '#federation/wire/generated/tributary.ts'
import { listGraphBlobs } from '#federation/wire/graphs.ts'
import type { PreflightRequest } from '#federation/wire/reports/preflight.ts'
import type { CollectorPlan } from '../collection/profile.ts'
import type { AgentRules } from '../collection/rules.ts'
import { describeTopics } from '../disclosure/topics.ts'
import type { SiteWording } from '../disclosure/wording.ts'
import type { SiteConnection } from '../link/endpoint.ts'
import type { RegisteredTrainer, SitePolicy } from '../policy.ts'
import type { LocalDataset } from '../review/dataset.ts'
import type { ReviewFacts } from '../review/facts.ts'
import type { OwnModel, ReviewedModel } from '../review/model.ts'
import type { Proposal } from '../review/proposal.ts'
import { getOwnMinCount } from '../review/rules.ts'
import type { SitePaths } from '../state.ts'

export interface TrainingJob {
  readonly kind: 'train'
  readonly proposal: Proposal
  readonly files: LocalDataset
  readonly trainer: RegisteredTrainer | undefined
  readonly minCount: number | undefined
  /** Absent during a survey, and for a Statistics task. `announced` identifies the hub's graphs, and `source` their model. */
  readonly graphs:
    | {
        own: OwnModel['graphs']
        dir: string
        announced: string
        source: string
        base?: ReviewedModel['base']
      }
    | undefined
}

export interface CollectingJob {
  readonly kind: 'collect'
  readonly plan: CollectorPlan
  readonly secretsFolder: string | undefined
}

/** Only a CollectingJob runs without a connection to the hub. */
export type SiteJob = CollectingJob | HubJob

export type HubJob = { readonly wording: SiteWording } & (
  | TrainingJob
  | { readonly kind: 'serve'; readonly flags: ServingFlags }
  | { readonly kind: 'probe'; readonly files: LocalDataset; readonly request: PreflightRequest }
)

export interface ServingFlags {
  readonly host: string
  readonly port: number
  readonly tlsFolder?: string | undefined
  readonly tokensFolder?: string | undefined
}

export interface SiteWork extends SiteConnection {
  readonly job: SiteJob
  /** The process writes its error or result here. */
  readonly exitFile: string
  /** Stands for a pod's UID, so that work that has crashed is tried again after a restart of the site. */
  readonly run: string
  /** The initial rules of the agent or the collector. Later messages replace them without a restart. */
  readonly rules?: AgentRules | undefined
}

export function toWording({ messages }: SitePolicy, { root }: SitePaths, files?: LocalDataset): SiteWording {
  const ofData = [files, files?.log].flatMap((each) =>
    each ? [each.path, each.dir, each.files ?? basename(each.path)] : [],
  )
  return { messages, hidden: [root, ...ofData], topics: ['protocol'] }
}

/** Returns undefined while the hub has nothing to do for the site. */
export function toTrainingJob(
  facts: ReviewFacts,
  offer: SiteCampaign | undefined,
  paths: SitePaths,
): HubJob | undefined {
  const { proposal, policy, dataset, files, trainer, model } = facts
  if (!offer?.isParticipant) return undefined
  const graphs = model &&
    offer.graphs && {
      own: model.graphs,
      dir: model.dir,
      ...(model.base && { base: model.base }),
      announced: digestValue(listGraphBlobs(offer.graphs)),
      source: digestValue([offer.model, offer.classes]),
    }
  if (model && !graphs && !proposal.activities.includes('Survey')) return undefined
  // Another process serves.
  const topics = [...describeTopics(facts).keys()].filter((topic) => topic !== 'serving')
  return {
    kind: 'train',
    proposal,
    files,
    trainer,
    minCount: getOwnMinCount(dataset, proposal),
    graphs,
    wording: { ...toWording(policy, paths, files), topics },
  }
}
