// What the pages are made from. A cluster, a local run and a simulation each provide one.
import type { NodePages, NodeQuery } from '#federation/wire/node-pages.ts'
import type { CampaignSource } from '#insights/campaign-source.ts'
import type { Finding } from '#insights/finding.ts'
import type { Model, Profile } from '#insights/snapshot.ts'
import type { PrivacyBudgetResource } from '#operator/runtime/custom-resources.ts'
import type { VersionQuery } from '#operator/runtime/detail-reader.ts'
import type { ActionRequest, Detail, EventRow, Ref, Session } from '../api.ts'

/** The objects at one moment. The functions compute what only some pages need. */
export interface Fleet {
  readonly campaigns: readonly CampaignSource[]
  readonly models: readonly Model[]
  readonly profiles: readonly Profile[]
  readonly budgets: readonly PrivacyBudgetResource[]
  /** Set if budgets cannot be read. `mayExist` is false if the cluster lacks the kind. */
  readonly budgetsRefusal?: { readonly message: string; readonly mayExist: boolean } | undefined
  readonly isLoadingRecords: boolean
  diagnose(): Finding[]
  listEvents(uid: string): EventRow[]
}

/** How a local run or a simulation supplies its verdicts. */
export type FindVerdict = (source: CampaignSource) => CampaignSource['verdict']

export interface DetailRequest extends Ref {
  readonly plural: keyof NodePages
  readonly uid: string
  readonly subresource: 'nodes' | 'versions'
  readonly query: NodeQuery & VersionQuery
}

/** Only `act` may wait for the network. Methods throw RequestError. */
export interface Source {
  describe(): Omit<Session, 'version'>
  read(): Fleet
  readDetail(request: DetailRequest): Promise<Detail<unknown>>
  /** Returns why the user may not act on the model, or undefined if they may. */
  explainReadOnly(model: Ref): Promise<string | undefined>
  /** Returns a summary of the change. */
  act(model: Ref, request: ActionRequest): Promise<string>
}
