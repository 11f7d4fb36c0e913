// Client of the hub's Control service. The change stream only names changed objects, and reconnects indefinitely.
import { Backoff } from '#federation/wire/backoff.ts'
import { createHubClient } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { Change_Kind, ControlClient, Plan } from '#federation/wire/generated/tributary.ts'
import type {
  CampaignIdentity,
  CampaignPlan,
  CampaignState,
  Change,
  CollectionRequest,
  CollectionState,
  ModelPlan,
  ModelState,
  ModelVersion,
  PublishRequest,
} from '#federation/wire/generated/tributary.ts'
import { Calls, type CallOptions } from './calls.ts'
import { States } from './states.ts'

/** Receives notifications from the hub's change stream. */
export interface HubNews {
  changed(change: Change): void
  /** Called when the stream reconnects after an interruption. */
  returned(): void
}

export interface HubClient {
  /** No-op if the hub already has this plan. */
  applyModel(plan: ModelPlan): Promise<void>
  getModel(uid: string): Promise<ModelState>
  deleteModel(uid: string): Promise<void>
  /** Reports that the model's EdgeModel no longer exists. */
  orphanModel(uid: string): Promise<void>
  /** No-op if the hub already has this plan. */
  applyCampaign(plan: CampaignPlan): Promise<void>
  getCampaign(uid: string): Promise<CampaignState>
  /** The hub's completion record: empty if none, undefined if unsupported (older release, simulation). */
  getCompletion(identity: CampaignIdentity): Promise<string | undefined>
  /** @param options.orphaned the FederatedRound vanished without a deletion, so the hub keeps the completion record */
  deleteCampaign(uid: string, options: { orphaned: boolean }): Promise<void>
  publishVersion(request: PublishRequest): Promise<ModelVersion>
  /** Returns the state of a DeviceProfile's collectors, or undefined if the hub's release predates collectors. */
  readCollection(request: CollectionRequest): Promise<CollectionState | undefined>
  /** Delivers notifications until the signal aborts. Reconnects with backoff. */
  watch(news: HubNews, signal: AbortSignal): Promise<void>
  close(): void
}

export interface HubClientOptions extends CallOptions {
  endpoint: HubEndpoint
  /** Uniform in [0, 1). */
  random: () => number
  onTrouble: (message: string) => void
  /** Timeout for the response headers of a change stream. Default 10 s. */
  firstWordMs?: number
}

export function createControlClient(options: HubClientOptions, now: () => number): HubClient {
  let client = createHubClient(ControlClient, options.endpoint)
  // gRPC has no connect timeout, so an attempt to reach a replaced pod would block all later calls.
  const connectAnew = (): ControlClient => {
    client.close()
    client = createHubClient(ControlClient, options.endpoint)
    return client
  }
  const calls = new Calls(() => client, now, options)
  const states = new States((request) => calls.readState(request))
  const apply = async (uid: string, kind: NonNullable<Plan['kind']>): Promise<void> => {
    const bytes = Plan.encode({ kind }).finish()
    if (states.planOf(uid) === digestOf(bytes)) return
    states.forgetPlan(uid)
    await calls.sendPlan(kind, bytes)
  }
  return {
    applyModel: (plan) => apply(plan.uid, { $case: 'model', value: plan }),
    getModel: (uid) => states.model(uid),
    deleteModel: async (uid) => {
      await calls.call((hub, ...rest) => hub.deleteModel({ uid }, ...rest))
      states.forget(uid)
    },
    orphanModel: async (uid) => {
      await calls.orphanModel(uid)
      states.forget(uid)
    },
    applyCampaign: (plan) => apply(plan.uid, { $case: 'campaign', value: plan }),
    getCampaign: (uid) => states.campaign(uid),
    getCompletion: async (identity) => {
      const { campaign } = await calls.readState({
        kind: Change_Kind.CAMPAIGN,
        uid: '',
        version: '',
        identity,
      })
      return campaign?.completion
    },
    deleteCampaign: async (uid, deletion) => {
      await calls.call((hub, ...rest) => hub.deleteCampaign({ uid, ...deletion }, ...rest))
      states.forget(uid)
    },
    publishVersion: (request) => calls.call((hub, ...rest) => hub.publishVersion(request, ...rest)),
    readCollection: (request) => calls.readCollection(request),
    watch: (news, signal) => watchForEver(connectAnew, { news, signal, options }),
    close: () => {
      client.close()
    },
  }
}

interface WatchContext {
  news: HubNews
  signal: AbortSignal
  options: HubClientOptions
}

async function watchForEver(
  connectAnew: () => ControlClient,
  { news, signal, options }: WatchContext,
): Promise<void> {
  const backoff = new Backoff(options.random)
  let wasAway = false
  const opened = (): void => {
    backoff.reset()
    if (wasAway) news.returned()
    wasAway = false
  }
  const changed = (change: Change): void => {
    news.changed(change)
  }
  const over = (): boolean => signal.aborted
  const firstWordMs = options.firstWordMs ?? 10_000
  while (!over()) {
    const trouble = await watchOnce(connectAnew(), { opened, changed, firstWordMs }, signal)
    if (over()) return
    wasAway = true
    options.onTrouble(trouble)
    await backoff.wait(signal).catch(() => undefined)
  }
}

interface StreamEvents {
  opened: () => void
  changed: (change: Change) => void
  firstWordMs: number
}

/** Resolves with the reason when the stream has ended. */
function watchOnce(
  client: ControlClient,
  { opened, changed, firstWordMs }: StreamEvents,
  signal: AbortSignal,
): Promise<string> {
  return new Promise((resolve) => {
    const stream = client.watch({})
    const cancel = (): void => {
      stream.cancel()
    }
    const silence = setTimeout(() => {
      end(`no response within ${firstWordMs / 1000} s`)
      cancel()
    }, firstWordMs)
    const end = (reason: string): void => {
      clearTimeout(silence)
      signal.removeEventListener('abort', cancel)
      resolve(reason)
    }
    signal.addEventListener('abort', cancel, { once: true })
    // The hub sends headers immediately, even if it has no change to report.
    stream.once('metadata', () => {
      clearTimeout(silence)
      opened()
    })
    stream.on('data', changed)
    stream.on('error', (error: Error) => {
      end(error.message)
    })
    stream.on('end', () => {
      end('the hub closed the stream')
    })
  })
}
