// Keeps the APIService registered exactly while it can work. An unavailable APIService makes discovery fail, which
// stops the deletion of every namespace in the cluster.
import { LABELS } from '#crds/common/names.ts'
import { API_GROUP, API_SERVICE_NAME, API_VERSION } from '#federation/wire/subresources.ts'
import type { WallClock } from '#util/clock.ts'
import type { KubeClient } from '../kube/api.ts'
import { type ApiService, apiServices, type Pod, pods } from '../kube/resources.ts'
import { type KubeObject, type Logger, resourceType } from '../kube/types.ts'
import { API_NAME } from './names.ts'

const clusterRoles = resourceType<KubeObject>({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  plural: 'clusterroles',
  namespaced: false,
})

/** How long the API server may fail to reach a ready pod, such as behind a firewall. */
const UNAVAILABLE_MS = 60_000
const RETRY_MS = 15 * 60_000
const REFERENCE = { name: API_SERVICE_NAME }

export interface RegistrationOptions {
  readonly client: KubeClient
  readonly clock: WallClock
  readonly log: Logger
  readonly namespace: string
  readonly pod: string
  readonly port: number
  /** PEM of the authority that signed the server's certificate. */
  readonly authority: string
}

export class Registration {
  readonly #options: RegistrationOptions
  #unavailableSinceMs: number | undefined
  #retryAtMs = 0

  constructor(options: RegistrationOptions) {
    this.#options = options
  }

  /** Returns true if nothing is expected to change soon. */
  async reconcile(): Promise<boolean> {
    const { client, clock } = this.#options
    const existing = await client.get(apiServices, REFERENCE)
    if ((await this.#listServingPods()).length === 0) {
      this.#unavailableSinceMs = undefined
      if (existing) await this.withdraw('no replica is ready')
      return false
    }
    if (existing && this.#isCurrent(existing)) return this.#checkAvailability(existing)
    // Another replica has given up a moment before this one would have.
    if (this.#getUnavailableMs() > UNAVAILABLE_MS / 2) this.#retryAtMs = clock.now() + RETRY_MS
    this.#unavailableSinceMs = undefined
    if (clock.now() < this.#retryAtMs) return true
    await this.#register()
    return false
  }

  /** Withdraws the APIService unless another replica serves it. */
  async leave(): Promise<void> {
    const others = (await this.#listServingPods()).filter(
      ({ metadata }) => metadata.name !== this.#options.pod,
    )
    if (others.length === 0) await this.withdraw('the last replica is stopping')
  }

  async withdraw(reason: string): Promise<void> {
    const { client, log } = this.#options
    if (await client.delete(apiServices, REFERENCE)) log.info({ reason }, 'withdrew the aggregated API')
  }

  async #checkAvailability({ status }: ApiService): Promise<boolean> {
    const { clock, log } = this.#options
    const available = status?.conditions?.find(({ type }) => type === 'Available')
    if (available?.status === 'True') {
      this.#unavailableSinceMs = undefined
      return true
    }
    this.#unavailableSinceMs ??= clock.now()
    if (this.#getUnavailableMs() < UNAVAILABLE_MS) return false
    const remedy = `allow the API server to reach the operator's pods on port ${this.#options.port}, or set api.enabled=false`
    log.error(
      { detail: available?.message },
      `push, pull, versions and nodes are off for 15 minutes; ${remedy}`,
    )
    await this.withdraw('the API server cannot reach it')
    this.#unavailableSinceMs = undefined
    this.#retryAtMs = clock.now() + RETRY_MS
    return true
  }

  #getUnavailableMs(): number {
    const nowMs = this.#options.clock.now()
    return nowMs - (this.#unavailableSinceMs ?? nowMs)
  }

  #isCurrent({ spec = {} }: ApiService): boolean {
    const { namespace, port, authority } = this.#options
    const { service = {}, caBundle } = spec
    return caBundle === btoa(authority) && service.namespace === namespace && service.port === port
  }

  /** Helm deletes the owner on uninstall, on a rollback and with api.enabled=false. Garbage collection does the rest. */
  async #register(): Promise<void> {
    const { client, log, namespace, port, authority } = this.#options
    const uid = (await client.get(clusterRoles, { name: API_NAME }))?.metadata.uid
    if (!uid) throw new Error(`ClusterRole ${API_NAME} does not exist`)
    const owner = { apiVersion: clusterRoles.apiVersion, kind: clusterRoles.kind, name: API_NAME, uid }
    // Below the 1000 of CRDs, so that clients prefer the group of the EdgeModel itself.
    const priorities = { groupPriorityMinimum: 100, versionPriority: 100 }
    const service = { namespace, name: API_NAME, port }
    const spec = { group: API_GROUP, version: API_VERSION, ...priorities, service, caBundle: btoa(authority) }
    const { apiVersion, kind } = apiServices
    await client.apply(apiServices, {
      apiVersion,
      kind,
      metadata: { ...REFERENCE, ownerReferences: [owner] },
      spec,
    })
    log.info({ name: API_SERVICE_NAME }, 'registered the aggregated API')
  }

  /** Reads from the API server: of replicas that stop together, the last must see that the others are terminating. */
  async #listServingPods(): Promise<Pod[]> {
    const { client, namespace } = this.#options
    const labelSelector = `app.kubernetes.io/name=tributary,${LABELS.component}=operator`
    return (await client.listAll(pods, { namespace, labelSelector })).filter(
      ({ metadata, status }) =>
        metadata.deletionTimestamp === undefined &&
        status?.conditions?.some((each) => each.type === 'Ready' && each.status === 'True'),
    )
  }
}
