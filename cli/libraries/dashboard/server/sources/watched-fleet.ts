// Watches the objects that the pages show. The three kinds with a status come first. Records, which may be a hundred
// times their size, budgets and events follow in the background.
import { API_VERSION } from '#crds/common/names.ts'
import { pairCampaigns } from '#insights/campaign-source.ts'
import { diagnose } from '#insights/diagnosis/diagnose.ts'
import type { SystemState } from '#insights/snapshot.ts'
import { type AnyEvent, coreEvents } from '#operator/kube/core-events.ts'
import { events } from '#operator/kube/resources.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import {
  type CampaignRecordResource,
  campaignRecords,
  type DeviceProfileResource,
  deviceProfiles,
  type EdgeModelResource,
  edgeModels,
  type FederatedRoundResource,
  federatedRounds,
  type PrivacyBudgetResource,
  privacyBudgets,
} from '#operator/runtime/custom-resources.ts'
import type { Notice } from '../../api.ts'
import { RequestError } from '../failure.ts'
import type { Fleet } from '../source.ts'
import { listEventRows } from './events.ts'
import { explainFailure, explainRefusal } from './explain.ts'
import { SeenRounds } from './seen-rounds.ts'
import { type WatchContext, WatchedKind } from './watched-kind.ts'

/** At most 1.3 MB, which parses without delaying a poll. */
const RECORDS_PER_PAGE = 10
/** Loading many records would compete for the CPU with the browser while it opens the first page. */
const RECORDS = { pageSize: RECORDS_PER_PAGE, holdPagesMs: 2_500 }

const CONSEQUENCES: Record<string, string> = {
  FederatedRound: 'Running campaigns are not shown.',
  EdgeModel: 'Models are not shown.',
  DeviceProfile: 'Devices are not shown.',
  CampaignRecord: 'Curves lack earlier rounds and bytes, and deleted campaigns are not shown.',
  Event: 'Events are not shown.',
}

export interface Installation {
  readonly system?: SystemState | undefined
  /** The API server's clock minus ours. */
  readonly clockOffsetMs?: number | undefined
}

export class WatchedFleet implements AsyncDisposable {
  /** Resolves once `read` has objects, or knows why not. */
  readonly settled: Promise<void>
  readonly #context: WatchContext
  readonly #isLocal: boolean
  readonly #seen = new SeenRounds()
  readonly #campaigns: WatchedKind<FederatedRoundResource>
  readonly #models: WatchedKind<EdgeModelResource>
  readonly #profiles: WatchedKind<DeviceProfileResource>
  #records: WatchedKind<CampaignRecordResource> | undefined
  #budgets: WatchedKind<PrivacyBudgetResource> | undefined
  #events: WatchedKind<AnyEvent> | undefined

  /** @param isLocal the store of a local run has only one group of events, and no field selectors */
  constructor(context: WatchContext, isLocal: boolean) {
    this.#context = context
    this.#isLocal = isLocal
    this.#campaigns = new WatchedKind(context, federatedRounds)
    this.#models = new WatchedKind(context, edgeModels)
    this.#profiles = new WatchedKind(context, deviceProfiles)
    this.#campaigns.subscribe(({ type, object }) => {
      if (type === 'deleted') this.#seen.forget(object.metadata.uid ?? '')
      else this.#seen.add(object)
    })
    this.settled = Promise.all(this.#main.map(({ settled }) => settled)).then(() => {
      this.#records = new WatchedKind(context, campaignRecords, RECORDS)
      this.#records.subscribe(({ object: { spec } }) =>
        this.#seen.forget(spec.campaign.uid, spec.roundCounts.finished),
      )
      this.#budgets = new WatchedKind(context, privacyBudgets)
      this.#events = isLocal
        ? new WatchedKind<AnyEvent>(context, events)
        : new WatchedKind(context, coreEvents, { fieldSelector: `involvedObject.apiVersion=${API_VERSION}` })
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#main.map((kind) => kind.stop()))
    await this.settled
    await Promise.all([this.#records?.stop(), this.#budgets?.stop(), this.#events?.stop()])
  }

  get #main(): WatchedKind<KubeObject>[] {
    return [this.#campaigns, this.#models, this.#profiles]
  }

  get isStale(): boolean {
    return this.#main.some(({ staleSince }) => staleSince !== undefined)
  }

  read({ system, clockOffsetMs = 0 }: Installation = {}): Fleet {
    this.#requireObjects()
    const campaigns = this.#campaigns.list()
    const models = this.#models.list()
    const profiles = this.#profiles.list()
    // Stale objects are judged at the time when they were current, or every campaign would soon look stuck.
    const times = this.#main.map(({ staleSince }) => staleSince ?? this.#context.clock.now())
    const now = Math.min(...times) + clockOffsetMs
    return {
      campaigns: pairCampaigns(campaigns, this.#records?.list() ?? []).map((each) =>
        this.#seen.complete(each),
      ),
      models,
      profiles,
      ...this.#readBudgets(),
      isLoadingRecords: this.#records?.isLoading ?? true,
      diagnose: () => diagnose({ now, campaigns, models, profiles, system, isLocal: this.#isLocal }),
      listEvents: (uid) => listEventRows(this.#events?.list() ?? [], uid),
    }
  }

  listNotices(): Notice[] {
    const kinds = [...this.#main, this.#records, this.#budgets, this.#events].filter(
      (kind) => kind !== undefined,
    )
    const notices = kinds
      // Most installations have no budgets, so only the cards that would list them say why they are missing.
      .filter((kind) => kind.refusal && kind !== this.#budgets)
      .map((kind): Notice => {
        const message = `${CONSEQUENCES[kind.type.kind] ?? ''} ${explainRefusal(kind, this.#context.namespace)}`
        return { id: kind.type.plural, type: 'Missing', message }
      })
    const stale = kinds.filter(({ staleSince }) => staleSince !== undefined)
    return stale.length > 0 ? [describeStale(stale, kinds.length), ...notices] : notices
  }

  #readBudgets(): Pick<Fleet, 'budgets' | 'budgetsRefusal'> {
    const kind = this.#budgets
    if (!kind?.refusal) return { budgets: kind?.list() ?? [] }
    const message = explainRefusal(kind, this.#context.namespace)
    return { budgets: [], budgetsRefusal: { message, mayExist: !kind.refusal.isNotFound } }
  }

  #requireObjects(): void {
    if (this.#main.every(({ refusal }) => refusal)) {
      const reason = this.#campaigns.refusal?.isNotFound ? 'Unavailable' : 'Forbidden'
      throw new RequestError(reason, explainRefusal(this.#campaigns, this.#context.namespace))
    }
    const loading = this.#main.filter(({ isLoading }) => isLoading)
    const failure = loading.find((kind) => kind.failure)?.failure
    if (failure) throw new RequestError('Unavailable', explainFailure(failure))
    if (loading.length > 0) throw new RequestError('Loading', 'The objects are still loading.')
  }
}

function describeStale(stale: readonly WatchedKind<KubeObject>[], total: number): Notice {
  const since = new Date(Math.min(...stale.map(({ staleSince = 0 }) => staleSince))).toISOString()
  const failure = stale.find((kind) => kind.failure && kind.failure !== kind.refusal)?.failure
  const cause = failure ? explainFailure(failure) : 'The API server has sent nothing for a while.'
  const what = stale.length === total ? 'the data' : stale.map(({ type }) => type.plural).join(', ')
  const message = `${cause} Showing ${what} as of ${since.slice(0, 19).replace('T', ' ')} UTC, and retrying.`
  return { id: 'stale', type: 'Stale', message }
}
