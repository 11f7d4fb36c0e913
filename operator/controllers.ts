// Runs the leader's controllers: one per kind, one for orphans and one for terminating namespaces.
// They react to cache and hub changes.
import type { Registry } from 'prom-client'
import type { Clock } from '#util/clock.ts'
import { DEFAULT_RECORD_LIMIT, startRecordKeeper } from './campaign-record/controller.ts'
import { waitForCaches } from './runtime/caches.ts'
import type { Caches } from './runtime/caches.ts'
import type { CollectorPodSettings } from './device-profile/daemon-set.ts'
import { deviceProfileReconciler } from './device-profile/reconciler.ts'
import { Definitions } from './edge-model/definitions.ts'
import { guardCampaigns, guardModels, guardProfiles, guardSites } from './hub-rejections.ts'
import { edgeModelReconciler } from './edge-model/reconciler.ts'
import type { AllowedTrainers } from './federated-round/allowed-trainers.ts'
import type { Sources } from './federated-round/observe.ts'
import type { Certifier } from './federated-round/certificates/certifier.ts'
import { federatedRoundReconciler } from './federated-round/reconciler.ts'
import type { PodSettings } from './federated-round/training-pod/training-pod.ts'
import { DeletedCampaigns } from './runtime/deleted-campaigns.ts'
import type { Installation } from './runtime/deleted-campaigns.ts'
import type { HubClient } from './hub-client/hub-client.ts'
import type { KubeClient } from './kube/api.ts'
import { runController } from './kube/controller.ts'
import type { Controller, ReconcileResult } from './kube/controller.ts'
import { createEventRecorder } from './kube/events.ts'
import type { Leadership } from './kube/lease.ts'
import type { KubeMetrics } from './kube/metrics.ts'
import { WorkQueue } from './kube/queue.ts'
import { pods } from './kube/resources.ts'
import { privacyBudgetReconciler } from './privacy-budget/reconciler.ts'
import { wakeOnBudgets } from './privacy-budget/wake.ts'
import { privacyBudgets } from './runtime/custom-resources.ts'
import { handleOrphan } from './runtime/orphans.ts'
import type { Key, Logger, Random } from './kube/types.ts'
import { reconcile } from './runtime/reconcile.ts'
import type { Reconciler } from './runtime/reconcile.ts'
import { spreadTrust, type TrustSource } from './runtime/spread-trust.ts'
import { releaseNamespace, wakeOnNamespaces } from './runtime/terminating-namespaces.ts'
import { wakeOnChanges, wakeOnHubChanges } from './runtime/wake.ts'
import { type SiteSettings, siteReconciler } from './site/reconciler.ts'
import { wakeSites } from './site/wake.ts'

export interface OperatorOptions {
  client: KubeClient
  hub: HubClient
  podSettings: PodSettings
  /** If absent, no collectors are created. Local runs read sensor data sets from files. */
  collectors?: Omit<CollectorPodSettings, 'pods'> | undefined
  /** The agents' memory limit. Default: that of the chart. */
  agentLimitBytes?: number | undefined
  /** The container trainers that may run. Default: none. */
  allowedTrainers?: AllowedTrainers | undefined
  /** Ended CampaignRecords to keep per EdgeModel. Default: that of the chart. */
  recordLimit?: number | undefined
  /** Certifies the training pods' keys. Without it, secure aggregation cannot run. */
  certifier?: Certifier | undefined
  /** Absent where the keys cannot change, as in a local run. */
  trust?: TrustSource | undefined
  /** Absent where no site can join, as in a local run. */
  sites?: SiteSettings | undefined
  installation: Installation
  /** Name of this replica, for events. */
  instance: string
  clock: Clock
  random: Random
  log: Logger
  metrics: KubeMetrics
  registry: Registry
}

/** Maximum pause between two reconciles of an object that changes constantly. */
const MAX_COOLDOWN_MS = 250

/** Failed reconciles are retried at least this often, because raising a quota triggers no watch event. */
const MAX_BACKOFF_MS = 60_000

interface RunningController {
  queue: WorkQueue
  controller: Controller
}

function startController(
  options: OperatorOptions,
  name: string,
  reconcile: (key: Key) => Promise<ReconcileResult>,
): RunningController {
  const queue = new WorkQueue({ backOffMaxMs: MAX_BACKOFF_MS, ...options, maxCooldownMs: MAX_COOLDOWN_MS })
  return { queue, controller: runController({ ...options, name, queue, reconcile, concurrency: 4 }) }
}

function buildSources(
  options: OperatorOptions,
  caches: Caches,
  deleted: DeletedCampaigns,
): Caches & Sources & { edgeImage: string } {
  const { client } = options
  return {
    ...caches,
    hub: options.hub,
    deletedCampaigns: () => deleted.uids(),
    readingsFolder: options.collectors?.collector.storePath,
    agentLimitBytes: options.agentLimitBytes,
    edgeImage: options.podSettings.image,
    allowedTrainers: options.allowedTrainers,
    certifier: options.certifier,
    now: () => options.clock.now(),
    listPods: (selection) => client.listAll(pods, selection),
    listBudgets: (namespace) => client.listAll(privacyBudgets, { namespace }),
  }
}

/** Reconciles until leadership is lost or `stop` is called. */
export async function startControllers(
  options: OperatorOptions,
  caches: Caches,
  leadership: Leadership,
): Promise<{ stop: () => Promise<void> }> {
  const { signal } = leadership
  await waitForCaches(caches, options.client, signal)
  const client = options.client.guardedBy(leadership)
  const events = createEventRecorder({ ...options, client, controller: 'tributary.dev/operator' })
  const deleted = new DeletedCampaigns(client, options.installation)
  const sources = buildSources({ ...options, client }, caches, deleted)
  const limit = options.recordLimit ?? DEFAULT_RECORD_LIMIT
  const recorded = { campaigns: caches.campaigns, models: caches.models }
  const keeper = startRecordKeeper({ ...options, ...recorded, client, events, limit })
  const records = startController(options, 'campaignrecord', keeper.reconcile)
  keeper.feed(records.queue)
  const { recorder } = keeper
  const beforeDeletion = recorder.beforeDeletion.bind(recorder)
  const beforeDrop = recorder.beforeOrphanDeletion.bind(recorder)
  const context = { client, hub: options.hub, pods: options.podSettings, deleted, beforeDeletion }
  const collectors = options.collectors && { ...options.collectors, pods: options.podSettings }
  const startReconciler = <Seen, Status extends object, Action>(
    name: string,
    reconciler: Reconciler<Seen, Status, Action>,
  ): RunningController =>
    startController(options, name, (key) => reconcile(reconciler, { client, events }, key))
  const definitions = new Definitions()
  const campaigns = startReconciler(
    'federatedround',
    guardCampaigns(
      federatedRoundReconciler(sources, { ...context, certifier: options.certifier }),
      definitions,
      caches.models,
    ),
  )
  const models = startReconciler('edgemodel', guardModels(edgeModelReconciler(sources, context), definitions))
  const profiles = startReconciler(
    'deviceprofile',
    guardProfiles(deviceProfileReconciler(sources, { client, collectors })),
  )
  const budgets = startReconciler('privacybudget', privacyBudgetReconciler(sources, { client }))
  const orphans = startController(options, 'orphans', (key) =>
    handleOrphan({ ...options, client, deleted, beforeDrop, now: sources.now }, key),
  )
  const namespaces = startController(options, 'namespace', (name) =>
    releaseNamespace({ ...caches, client, log: options.log }, name),
  )
  const sites = options.sites && startReconciler('site', guardSites(siteReconciler(sources, options.sites)))
  const queues = {
    campaigns: campaigns.queue,
    models: models.queue,
    profiles: profiles.queue,
    budgets: budgets.queue,
    orphans: orphans.queue,
    namespaces: namespaces.queue,
    sites: sites?.queue,
  }
  const subscriptions = [wakeOnChanges, wakeOnBudgets, wakeOnNamespaces].map((wake) => wake(caches, queues))
  if (sites) subscriptions.push(wakeSites(caches, sites.queue))
  // `stop` needs its own signal: the lease is released only after all work has stopped.
  const stopping = new AbortController()
  const until = AbortSignal.any([signal, stopping.signal])
  const hubListener = wakeOnHubChanges(caches, queues)
  const watching = options.hub.watch(hubListener, until)
  // Like a reconnect, this wakes every profile, whose collectors' template has the CAs.
  const onChange = (): void => hubListener.onReconnect()
  const spreading = options.trust && spreadTrust({ ...options, ...options.trust, client, onChange }, until)
  return {
    stop: async () => {
      for (const unsubscribe of subscriptions) unsubscribe()
      stopping.abort()
      const running = [campaigns, models, profiles, budgets, orphans, namespaces, records, sites ?? []].flat()
      await Promise.all([...running.map(({ controller }) => controller.stop()), keeper.stop()])
      await events.flush()
      await Promise.all([watching, spreading])
    },
  }
}
