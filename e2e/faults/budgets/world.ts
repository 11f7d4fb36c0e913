// The operator's reconcilers on an in-memory API server. Every request can be delayed, lost, or be the operator's last,
// and the caches lag. Only microtasks run, so a seed determines the whole history.
import { API_VERSION } from '#crds/common/names.ts'
import { createLocalKubeClient } from '#local/kube/client.ts'
import { ObjectStore } from '#local/kube/store.ts'
import { federatedRoundReconciler } from '#operator/federated-round/reconciler.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { Cache } from '#operator/kube/cache.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { nodes, pods } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { toKey, type KubeObject, type ObjectRef, type ResourceType } from '#operator/kube/types.ts'
import { privacyBudgetReconciler } from '#operator/privacy-budget/reconciler.ts'
import {
  deviceProfiles,
  edgeModels,
  federatedRounds,
  privacyBudgets,
} from '#operator/runtime/custom-resources.ts'
import { DeletedCampaigns } from '#operator/runtime/deleted-campaigns.ts'
import { reconcile } from '#operator/runtime/reconcile.ts'
import { PermitHub } from '#operator/testing/permit-hub.ts'
import { trimResource } from '#operator/runtime/views.ts'

export const NAMESPACE = 'default'

const POD_SETTINGS = {
  image: 'none',
  imagePullPolicy: 'Never',
  campaignsFolder: '/none',
  hubAddress: 'none:1',
  hubCertificateAuthority: '',
} as const
const CRASH = new Error('the operator crashed')
const EVENTS = { record: () => undefined, flush: () => Promise.resolve() }

export interface Faults {
  /** Runs before and after each request. True: the operator crashes here. */
  readonly crashes: () => boolean
  /** Microtasks to wait before a request, during which other reconciles run. */
  readonly delay: () => number
}

export const NO_FAULTS: Faults = { crashes: () => false, delay: () => 0 }

export class World {
  readonly hub = new PermitHub()
  readonly client: KubeClient
  /** Errors that neither a crash nor a race explains. */
  readonly errors: string[] = []
  /** Added to the operator's clock. */
  skippedMs = 0
  readonly #store: ObjectStore
  readonly #caches = new Map<ResourceType<KubeObject>, Cache<KubeObject>>()
  #uids = 0

  constructor() {
    this.#store = new ObjectStore({
      clock: createHarness().clock,
      newUid: () => `uid-${++this.#uids}`,
      history: 1,
    })
    this.client = createLocalKubeClient(this.#store)
  }

  /** The stored objects themselves: do not change them. */
  list<T extends KubeObject>(type: ResourceType<T>): T[] {
    return this.#store.listEntries(type).map(([, object]) => object as T)
  }

  create<T extends KubeObject>(
    type: ResourceType<T>,
    manifest: { metadata: ObjectRef; spec: object; account?: object | undefined },
  ): Promise<T> {
    return this.client.create(type, { apiVersion: API_VERSION, kind: type.kind, ...manifest } as never)
  }

  /** As a kubelet would. */
  async removeDeletedPods(): Promise<void> {
    for (const { metadata } of this.list(pods))
      if (metadata.deletionTimestamp) await this.client.delete(pods, metadata, { gracePeriodSeconds: 0 })
  }

  /** Updates the caches for which `isDue` is true. */
  sync(isDue: () => boolean = () => true): void {
    for (const type of [federatedRounds, privacyBudgets, edgeModels, deviceProfiles, nodes, pods]) {
      if (!isDue()) continue
      const cache = this.#getCache<KubeObject>(type)
      const transform = (type === federatedRounds ? trimResource : (object: unknown) => object) as never
      cache.receive({ type: 'restarted' }, transform)
      cache.receive({ type: 'page', objects: this.list<KubeObject>(type) }, transform)
      cache.receive({ type: 'listed' }, transform)
    }
  }

  /** One pass of a new operator. Returns whether it crashed. */
  reconcile(faults: Faults, isDue?: (object: KubeObject) => boolean): Promise<boolean> {
    return this.startOperator(faults)(isDue)
  }

  /** The returned pass reconciles the cached campaigns and budgets for which `isDue` is true, concurrently. */
  startOperator(faults: Faults): (isDue?: (object: KubeObject) => boolean) => Promise<boolean> {
    const life = { hasCrashed: false }
    const client = withFaults(this.client, faults, life)
    const hub = withFaults(this.hub, faults, life)
    const sources = {
      campaigns: this.#getCache(federatedRounds),
      budgets: this.#getCache(privacyBudgets),
      models: this.#getCache(edgeModels),
      profiles: this.#getCache(deviceProfiles),
      nodes: this.#getCache(nodes),
      pods: this.#getCache(pods),
      hub,
      now: () => this.#store.clock.now() + this.skippedMs,
      listPods: (selection: object) => client.listAll(pods, selection),
      listBudgets: (namespace: string) => client.listAll(privacyBudgets, { namespace }),
    }
    const deleted = new DeletedCampaigns(client, { namespace: NAMESPACE, ownerReferences: [] })
    const campaigns = federatedRoundReconciler(sources, { client, hub, pods: POD_SETTINGS, deleted })
    const budgets = privacyBudgetReconciler(sources, { client })
    const context = { client, events: EVENTS }
    return async (isDue = () => true) => {
      const results = await Promise.allSettled([
        ...sources.campaigns
          .list(isDue)
          .map(({ metadata }) => reconcile(campaigns, context, toKey(metadata))),
        ...sources.budgets.list(isDue).map(({ metadata }) => reconcile(budgets, context, toKey(metadata))),
      ])
      for (const result of results)
        if (result.status === 'rejected' && !isExpected(result.reason))
          this.errors.push(String(result.reason))
      return life.hasCrashed
    }
  }

  #getCache<T extends KubeObject>(type: ResourceType<T>): Cache<T> {
    return this.#caches.getOrInsertComputed(
      type,
      () => new Cache<KubeObject>((error) => this.errors.push(String(error))),
    ) as unknown as Cache<T>
  }
}

function isExpected(error: unknown): boolean {
  if (error instanceof ApiError) return error.isConflict || error.isNotFound
  return error === CRASH || /UNAVAILABLE|cannot open|is being deleted/.test(String(error))
}

/** After a crash, every request of that operator fails. One that was sent before it may have taken effect. */
function withFaults<T extends object>(target: T, faults: Faults, life: { hasCrashed: boolean }): T {
  const checkAlive = (): void => {
    life.hasCrashed ||= faults.crashes()
    if (life.hasCrashed) throw CRASH
  }
  return new Proxy(target, {
    get:
      (_, name) =>
      async (...parameters: unknown[]) => {
        for (let left = faults.delay(); left > 0; left--) await Promise.resolve()
        checkAlive()
        const result: unknown = await Reflect.apply(
          Reflect.get(target, name) as () => unknown,
          target,
          parameters,
        )
        checkAlive()
        return result
      },
  })
}
