// Watches the namespace without going through the fault proxy. Also acts as the pods' scheduler and kubelet.
import { LABELS } from '#crds/common/names.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import type { ReadonlyCache } from '#operator/kube/cache.ts'
import { startInformer } from '#operator/kube/informer.ts'
import type { Informer } from '#operator/kube/informer.ts'
import { pods } from '#operator/kube/resources.ts'
import type { Pod } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { resourceType } from '#operator/kube/types.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import type {
  DeviceProfileResource,
  EdgeModelResource,
  FederatedRoundResource,
} from '#operator/runtime/custom-resources.ts'
import { toPodView } from '#operator/runtime/views.ts'
import type { Clock } from '#util/clock.ts'

export interface LiveCaches {
  rounds: ReadonlyCache<FederatedRoundResource>
  models: ReadonlyCache<EdgeModelResource>
  profiles: ReadonlyCache<DeviceProfileResource>
  pods: ReadonlyCache<Pod>
}

const bindings = resourceType<KubeObject & { target?: object }>({
  apiVersion: 'v1',
  kind: 'Binding',
  plural: 'bindings',
  namespaced: true,
})

export class World {
  readonly truth: LiveCaches
  /** UIDs of the objects that were created (`made`) and deleted (`gone`), by object key. */
  readonly made = new Map<string, Set<string>>()
  readonly gone = new Map<string, Set<string>>()
  readonly #direct: KubeClient
  readonly #namespace: string
  readonly #informers: Informer<never>[] = []
  #kubelet: Promise<void> = Promise.resolve()
  #stopped = false

  constructor(direct: KubeClient, namespace: string, clock: Clock) {
    this.#direct = direct
    this.#namespace = namespace
    const harness = createHarness(clock)
    const watch = <T extends KubeObject>(type: ResourceType<T>): ReadonlyCache<T> => {
      const informer = startInformer({ ...harness, client: direct, type, namespace })
      this.#informers.push(informer as unknown as Informer<never>)
      this.#count(informer.cache)
      return informer.cache
    }
    this.truth = {
      rounds: watch(federatedRounds),
      models: watch(edgeModels),
      profiles: watch(deviceProfiles),
      pods: watch(pods),
    }
    this.truth.pods.subscribe(({ type, object }) => {
      if (type !== 'deleted') this.#enqueuePod(object)
    })
  }

  async ready(): Promise<void> {
    const all = Object.values(this.truth) as ReadonlyCache<never>[]
    await Promise.all(all.map((cache) => cache.whenSynced(AbortSignal.timeout(30_000))))
  }

  /** Running pods that are not being deleted. */
  running(): readonly Pod[] {
    return this.truth.pods.list(
      (pod) => pod.status?.phase === 'Running' && pod.metadata.deletionTimestamp === undefined,
    )
  }

  async fail(key: string): Promise<void> {
    const pod = this.running().find((each) => getObjectKey(each) === key)
    if (!pod) throw new Error(`no running pod with key "${key}"`)
    await this.#setPhase(pod, 'Failed')
  }

  async stop(): Promise<void> {
    this.#stopped = true
    await Promise.all(this.#informers.map((informer) => informer.stop()))
    await this.#kubelet
  }

  /** Handles pods one at a time. A failed request is retried on the pod's next change. */
  #enqueuePod(pod: Pod): void {
    this.#kubelet = this.#kubelet
      .then(() => (this.#stopped ? undefined : this.#syncPod(pod)))
      .catch(() => undefined)
  }

  async #syncPod(pod: Pod): Promise<void> {
    const { name, uid, deletionTimestamp } = pod.metadata
    const ref = { namespace: this.#namespace, name }
    if (deletionTimestamp !== undefined) {
      await this.#direct.delete(pods, ref, { uid, gracePeriodSeconds: 0 })
    } else if (!pod.spec?.nodeName) {
      const target = { apiVersion: 'v1', kind: 'Node', name: toPodView(pod).node }
      await this.#direct.create(bindings, { apiVersion: 'v1', kind: 'Binding', metadata: ref, target })
    } else if (pod.status?.phase === 'Pending') {
      await this.#setPhase(pod, 'Running')
    }
  }

  async #setPhase(pod: Pod, phase: 'Running' | 'Failed'): Promise<void> {
    const { name, namespace, uid } = pod.metadata
    const metadata = { name, namespace, uid }
    await this.#direct.applyStatus(pods, { apiVersion: 'v1', kind: 'Pod', metadata, status: { phase } })
  }

  #count<T extends KubeObject>(cache: ReadonlyCache<T>): void {
    cache.subscribe(({ type, object }) => {
      if (type === 'modified') return
      const counted = type === 'added' ? this.made : this.gone
      const key = getObjectKey(object)
      counted.getOrInsertComputed(key, () => new Set()).add(object.metadata.uid ?? '')
    })
  }
}

/** Returns a stable key. Training pods use their node, controllers their zone and epoch, others their name. */
export function getObjectKey(object: KubeObject): string {
  const { [LABELS.zone]: zone, [LABELS.epoch]: epoch } = object.metadata.labels ?? {}
  if (zone !== undefined) return `Controller of ${zone}, epoch ${epoch}`
  const isTraining = object.metadata.labels?.[LABELS.federatedRound] !== undefined
  return isTraining ? `Pod of ${toPodView(object).node}` : `${object.kind} ${object.metadata.name}`
}
