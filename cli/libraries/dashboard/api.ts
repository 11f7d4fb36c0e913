// The contract between the dashboard's server and its pages. The browser loads this file, so it imports only types.
//
// Token: the printed URL ends in `#token=…`. A page moves the token to localStorage, which unlike a cookie is private
// to one port, removes the fragment with history.replaceState, and sends `Authorization: Bearer …` to /api/.
//
// Updates: a page repeats its GET requests every POLL_MS with If-None-Match, and gets 304 until the document changes.
// No request stays open, because a browser allows all tabs together only six connections to one server.
import type { Coverage } from '#crds/common/coverage.ts'
import type { NodeQuery } from '#federation/wire/node-pages.ts'
import type { CampaignSource } from '#insights/campaign-source.ts'
import type { Curve } from '#insights/curve.ts'
import type { Finding } from '#insights/finding.ts'
import type { Campaign, Model, Profile } from '#insights/snapshot.ts'

export const TOKEN_PARAMETER = 'token'
export const POLL_MS = 500

export interface Ref {
  namespace: string
  name: string
}

/** A FederatedRound, or a CampaignRecord by its own name. */
export interface CampaignRef extends Ref {
  kind: 'campaigns' | 'records'
}

const at = (kind: string, { namespace, name }: Ref): string =>
  `/api/${kind}/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`

function withQuery(path: string, query: object): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  return `${path}?${new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)])).toString()}`
}

/** All are GET, except `action`. A failure has a 4xx or 5xx status and a `Failure` as its body. */
export const ROUTES = {
  /** Session. Every page polls it, for the notices. */
  session: '/api/session',
  /** OverviewPage. */
  overview: '/api/overview',
  /** CampaignPage. */
  campaign: (ref: CampaignRef): string => at(ref.kind, ref),
  /** ModelPage. */
  model: (ref: Ref): string => at('models', ref),
  /** DevicesPage. */
  devices: '/api/devices',
  /** ProfilePage. */
  profile: (ref: Ref): string => at('devices', ref),
  /** The Comparison of insights/, for one to ten campaigns. */
  compare: (refs: readonly CampaignRef[]): string =>
    `/api/compare?${refs.map(({ kind, namespace, name }) => `c=${encodeURIComponent(`${kind}/${namespace}/${name}`)}`).join('&')}`,
  /** A Detail with the kind's page of federation/wire/node-pages.ts. A deleted campaign has none. */
  nodes: (kind: 'campaigns' | 'models' | 'devices', ref: Ref, query: NodeQuery = {}): string =>
    withQuery(`${at(kind, ref)}/nodes`, query),
  /** A Detail with a VersionPage of federation/wire/subresources.ts. */
  versions: (ref: Ref, query: { before?: number | undefined; limit?: number | undefined } = {}): string =>
    withQuery(`${at('models', ref)}/versions`, query),
  /** POST an ActionRequest as application/json; returns an ActionResult. */
  action: (ref: Ref): string => `${at('models', ref)}/actions`,
}

export interface Failure {
  /**
   * Unauthorized (401): the token is missing or from an earlier run. Loading (503): the first answer is pending, so
   * keep polling. Changed (409): the model is no longer in the confirmed state. Unavailable (502): see the message.
   */
  reason: 'Unauthorized' | 'Forbidden' | 'NotFound' | 'Invalid' | 'Loading' | 'Changed' | 'Unavailable'
  message: string
}

/** Mostly from the hub, about once a second. Without `data`, show `unavailable` and what the status has. */
export type Detail<Data> = { data: Data; unavailable?: undefined } | { data?: undefined; unavailable: string }

/** Says what the pages cannot show, and why. */
export interface Notice {
  id: string
  /** Stale: what is shown may be out of date. Missing: something is not shown. Info: nothing is wrong. */
  type: 'Stale' | 'Missing' | 'Info'
  message: string
}

export interface Session {
  mode: 'cluster' | 'run' | 'simulation' | 'folder'
  /** The kubeconfig's context, or the campaign folder. */
  title: string
  /** Absent if all namespaces are shown. */
  namespace?: string | undefined
  version: string
  notices: Notice[]
  /** Unix milliseconds. Only in a simulation, whose timestamps are virtual: use it for ages. */
  virtualNow?: number | undefined
}

export interface CampaignRow {
  /** The name of its CampaignRecord, once it has ended. */
  record?: string | undefined
  /** The number of a kept run. */
  run?: number | undefined
  /** `records` if the FederatedRound was deleted, or is of a kept run. */
  ref: CampaignRef
  /** The FederatedRound's name. That of a record has a suffix. */
  name: string
  task: string
  phase: string
  model?: string | undefined
  /** The current or last round, and the planned number. */
  round: number
  rounds: number
  /** Of the current round; absent for a deleted campaign. */
  updates?: { received: number; wanted: number } | undefined
  /** `error` is the standard deviation of a guarantee's noise. */
  metric?: { name: string; value: number; error?: number; coverage?: Coverage } | undefined
  /** That metric in the last rounds, at most ten, oldest first. */
  trend: number[]
  modelVersion?: string | undefined
  createdAt?: string | undefined
}

export interface ModelRow extends Ref {
  phase: string
  /** The columns of `kubectl get`, such as v4, 98/100, 0.93 and 2/3. */
  version?: string | undefined
  updated?: string | undefined
  metric?: string | undefined
  metricName?: string | undefined
  metricCoverage?: string | undefined
  step?: string | undefined
  candidateVersion?: number | undefined
}

export interface ProfileRow extends Ref {
  matchedNodes: number
  readyNodes: number
  devices: number
  failSafeDevices: number
  /** Lengths of the spec's lists. */
  datasets: number
  sensors: number
  actuators: number
}

export interface BudgetRow extends Ref {
  dataset: string
  protects: string
  limit: number
  delta: number
  /** From the status: of all reserved and spent rounds, and of the spent ones. Absent until the operator has set them. */
  epsilon?: string | undefined
  spentEpsilon?: string | undefined
  campaigns?: number | undefined
  /** Why the budget is not Ready. */
  problem?: string | undefined
}

export interface OverviewPage {
  /** Most urgent first. */
  findings: Finding[]
  /** Newest first. The compare page chooses from them too. */
  campaigns: CampaignRow[]
  models: ModelRow[]
  profiles: ProfileRow[]
  budgets: Detail<BudgetRow[]>
  /** True until the records have been read; deleted campaigns are missing until then. */
  isLoadingRecords: boolean
}

export interface EventRow {
  type: string
  reason: string
  message: string
  /** Of the last occurrence. */
  time: string
  count: number
}

export interface ObjectPage {
  findings: Finding[]
  /** Newest first, at most 100. */
  events: EventRow[]
  /** Older events that are left out. */
  omittedEvents: number
}

/** At least one of `campaign` and `record` is set. Take rounds from `curve`, which is more recent than the record. */
export interface CampaignPage extends ObjectPage, CampaignSource {
  row: CampaignRow
  campaign?: Campaign | undefined
  curve: Curve
  /** The budgets of the campaign's data set. */
  budgets: Detail<BudgetRow[]>
  isLoadingRecords: boolean
}

export const ACTIONS = ['pause', 'resume', 'promote', 'abort', 'rollback'] as const
export type ActionName = (typeof ACTIONS)[number]

/** Keep the offer unchanged while its dialog is open, so that `state` stands for what the user has read. */
export interface ActionOffer {
  action: ActionName
  /** A sentence that says what will happen. */
  effect: string
  /** Opaque. */
  state: string
}

export interface ModelPage extends ObjectPage {
  model: Model
  /** The campaigns of this model, newest first. */
  campaigns: CampaignRow[]
  /** What the user may do now. Empty if `readOnly` is set. */
  actions: ActionOffer[]
  /** A sentence that says why the user cannot act. */
  readOnly?: string | undefined
}

export type ActionRequest = Pick<ActionOffer, 'action' | 'state'>

export interface ActionResult {
  message: string
}

export interface DevicesPage {
  findings: Finding[]
  profiles: Profile[]
}

export interface ProfilePage extends ObjectPage {
  profile: Profile
}
