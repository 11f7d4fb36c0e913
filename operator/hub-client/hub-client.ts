// Client for the hub's Control service. The change stream carries only object names and reconnects by itself.
import { LoggedRound } from '#crds/round-summary/stored.ts'
import { Backoff } from '#util/backoff.ts'
import { createHubClient } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { computeDigest } from '#util/digest.ts'
import {
  Change_Kind,
  ControlClient,
  Plan,
  type SitePlan,
  type SiteState,
} from '#federation/wire/generated/tributary.ts'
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
  PlanningState,
  PublishRequest,
  RoundsPage,
  TrustState,
  TwinPlan,
} from '#federation/wire/generated/tributary.ts'
import { HubRpc, type CallOptions } from './rpc.ts'
import { StateCache } from './state-cache.ts'

export interface HubListener {
  onChange(change: Change): void
  /** Called once for each interruption of the stream. */
  onDisconnect?(): void
  /** Called when the stream reconnects after an interruption. */
  onReconnect(): void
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
  /** What the hub knows about the nodes, for selecting a campaign's participants. */
  getPlanning(uid: string): Promise<PlanningState>
  /** The hub's completion record, or '' if none exists. Undefined in a simulation. */
  getCompletion(identity: CampaignIdentity): Promise<string | undefined>
  /** The next page of a campaign's round log, oldest first. Empty at its end, or if the hub has no such log. */
  readRounds(uid: string, afterRound: number): Promise<LoggedRound[]>
  /** `orphaned` means that the FederatedRound vanished without cleanup. The hub then keeps the completion record. */
  deleteCampaign(uid: string, options: { orphaned: boolean }): Promise<void>
  publishVersion(request: PublishRequest): Promise<ModelVersion>
  /** Returns the state of a DeviceProfile's collectors. */
  readCollection(request: CollectionRequest): Promise<CollectionState>
  applyTwinPlan(plan: TwinPlan): Promise<void>
  /** Delivers notifications until the signal aborts. Reconnects with backoff. */
  watch(listener: HubListener, signal: AbortSignal): Promise<void>
  close(): void
}

export interface SiteCalls {
  readSite(name: string): Promise<SiteState>
  applySite(plan: SitePlan): Promise<void>
}

export interface HubClientOptions extends CallOptions {
  endpoint: HubEndpoint
  /** Uniform in [0, 1). */
  random: () => number
  onStreamError: (message: string) => void
  /** Timeout for the response headers of a change stream. Default 10 s. */
  connectTimeoutMs?: number
}

export function createControlClient(
  options: HubClientOptions,
  now: () => number,
): HubClient & SiteCalls & { readTrust: () => Promise<TrustState> } {
  let client = createHubClient(ControlClient, options.endpoint)
  // Replaces the channel: gRPC has no connect timeout, so one hanging attempt would block all later calls.
  const reconnect = (): ControlClient => {
    client.close()
    client = createHubClient(ControlClient, options.endpoint)
    return client
  }
  const rpc = new HubRpc(() => client, now, options)
  const states = new StateCache((request) => rpc.readState(request))
  const apply = async (uid: string, kind: NonNullable<Plan['kind']>): Promise<void> => {
    const bytes = Plan.encode({ kind }).finish()
    if (states.getPlanDigest(uid) === computeDigest(bytes)) return
    states.invalidatePlan(uid)
    await rpc.sendPlan(bytes)
  }
  return {
    applyModel: (plan) => apply(plan.uid, { $case: 'model', value: plan }),
    getModel: (uid) => states.model(uid),
    deleteModel: async (uid) => {
      await rpc.call((hub, ...rest) => hub.deleteModel({ uid }, ...rest))
      states.forget(uid)
    },
    orphanModel: async (uid) => {
      await rpc.call((hub, ...rest) => hub.orphanModel({ uid }, ...rest))
      states.forget(uid)
    },
    applyCampaign: (plan) => apply(plan.uid, { $case: 'campaign', value: plan }),
    getCampaign: (uid) => states.campaign(uid),
    getPlanning: (uid) => states.planning(uid),
    getCompletion: async (identity) => {
      const { campaign } = await rpc.readState({
        kind: Change_Kind.CAMPAIGN,
        uid: '',
        version: '',
        identity,
      })
      return campaign?.completion
    },
    readRounds: async (uid, afterRound) => {
      const page = await rpc.call<RoundsPage>((hub, ...rest) => hub.readRounds({ uid, afterRound }, ...rest))
      return page.rounds.map((json) => LoggedRound.parse(JSON.parse(json)))
    },
    deleteCampaign: async (uid, deletion) => {
      await rpc.call((hub, ...rest) => hub.deleteCampaign({ uid, ...deletion }, ...rest))
      states.forget(uid)
    },
    publishVersion: (request) => rpc.call((hub, ...rest) => hub.publishVersion(request, ...rest)),
    readCollection: (request) => rpc.call((hub, ...rest) => hub.readCollection(request, ...rest)),
    readTrust: () => rpc.call((hub, ...rest) => hub.readTrust({}, ...rest)),
    readSite: (name) => rpc.call((hub, ...rest) => hub.readSite({ name }, ...rest)),
    applySite: async (plan) => {
      await rpc.call((hub, ...rest) => hub.applySite(plan, ...rest))
    },
    applyTwinPlan: async (plan) => {
      await rpc.call((hub, ...rest) => hub.applyTwinPlan(plan, ...rest))
    },
    watch: (listener, signal) => watchWithRetry(reconnect, listener, signal, options),
    close: () => {
      client.close()
    },
  }
}

async function watchWithRetry(
  reconnect: () => ControlClient,
  listener: HubListener,
  signal: AbortSignal,
  options: HubClientOptions,
): Promise<void> {
  const backoff = new Backoff(options.random)
  let wasDisconnected = false
  const opened = (): void => {
    backoff.reset()
    if (wasDisconnected) listener.onReconnect()
    wasDisconnected = false
  }
  const onChange = (change: Change): void => {
    listener.onChange(change)
  }
  const isAborted = (): boolean => signal.aborted
  const connectTimeoutMs = options.connectTimeoutMs ?? 10_000
  while (!isAborted()) {
    const reason = await watchOnce(reconnect(), { opened, onChange, connectTimeoutMs }, signal)
    if (isAborted()) return
    if (!wasDisconnected) listener.onDisconnect?.()
    wasDisconnected = true
    options.onStreamError(reason)
    await backoff.wait(signal).catch(() => undefined)
  }
}

interface StreamEvents {
  opened: () => void
  onChange: (change: Change) => void
  connectTimeoutMs: number
}

/** Resolves with the reason when the stream has ended. */
function watchOnce(
  client: ControlClient,
  { opened, onChange, connectTimeoutMs }: StreamEvents,
  signal: AbortSignal,
): Promise<string> {
  return new Promise((resolve) => {
    const stream = client.watch({})
    const cancel = (): void => {
      stream.cancel()
    }
    const timeout = setTimeout(() => {
      end(`no response within ${connectTimeoutMs / 1000} s`)
      cancel()
    }, connectTimeoutMs)
    const end = (reason: string): void => {
      clearTimeout(timeout)
      signal.removeEventListener('abort', cancel)
      resolve(reason)
    }
    signal.addEventListener('abort', cancel, { once: true })
    // The hub sends headers immediately, even if it has no change to report.
    stream.once('metadata', () => {
      clearTimeout(timeout)
      opened()
    })
    stream.on('data', onChange)
    stream.on('error', (error: Error) => {
      end(error.message)
    })
    stream.on('end', () => {
      end('the hub closed the stream')
    })
  })
}
