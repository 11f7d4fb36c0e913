// Runs the FederatedRound reconciler against in-memory objects. Pods are treated as running once created.
import type { NodeRoster } from '#federation/wire/node-roster.ts'
import { buildCampaignRoster } from '#operator/api/roster/campaign-roster.ts'
import { toPodView } from '#operator/runtime/views.ts'
import { DeletedCampaigns } from '#operator/runtime/deleted-campaigns.ts'
import { federatedRoundReconciler } from '#operator/federated-round/reconciler.ts'
import type { PodSettings } from '#operator/federated-round/training-pod/training-pod.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import type { Clock } from '#util/clock.ts'
import { memoize } from '#util/memoize.ts'
import type { EventDraft } from '#operator/kube/events.ts'
import { pods } from '#operator/kube/resources.ts'
import type { Node, Pod } from '#operator/kube/resources.ts'
import { toKey, type KubeObject, type ResourceType } from '#operator/kube/types.ts'
import { reconcile } from '#operator/runtime/reconcile.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { createLocalKubeClient } from '#local/kube/client.ts'
import type { ObjectStore } from '#local/kube/store.ts'
import { PREPARE_CONTAINER } from '#operator/pods/edge-pod.ts'
import { createLiveCache } from './live-cache.ts'
import type { SimulatedSecrets } from './secrets.ts'

export interface OperatorParts {
  readonly store: ObjectStore
  readonly hub: HubClient
  readonly clock: Clock
  /** Returns the nodes at the current virtual time. */
  readonly nodes: () => Node[]
  readonly round: { readonly namespace: string; readonly name: string }
  readonly onEvent: (event: EventDraft) => void
  /** Set only with secure aggregation. */
  readonly secrets: SimulatedSecrets | undefined
}

/** Placeholders: no image is pulled and no address is dialed. */
const POD_SETTINGS: PodSettings = {
  image: 'simulated',
  imagePullPolicy: 'Never',
  campaignsFolder: '/simulated',
  hubAddress: 'simulated:1',
  hubCertificateAuthority: '',
}

export class SimulatedOperator {
  readonly #parts: OperatorParts
  readonly #client: KubeClient
  readonly #caches: Parameters<typeof buildCampaignRoster>[0]['caches']
  /** Returns the requeue delay in milliseconds, if any. */
  readonly reconcileOnce: () => Promise<number | undefined>

  constructor(parts: OperatorParts) {
    const { store, hub, clock, nodes, round, onEvent } = parts
    const certifier = parts.secrets?.certifier
    this.#parts = parts
    const client = createLocalKubeClient(store)
    this.#client = client
    const sources = {
      campaigns: createLiveCache(() => listObjects(store, federatedRounds)),
      models: createLiveCache(() => listObjects(store, edgeModels)),
      profiles: createLiveCache(() => listObjects(store, deviceProfiles)),
      nodes: createLiveCache(nodes),
      pods: createLiveCache(() => this.pods()),
      hub,
      certifier,
      now: () => clock.now(),
      listPods: (selection: object) => client.listAll(pods, selection),
    }
    this.#caches = sources
    const deleted = new DeletedCampaigns(client, { namespace: round.namespace, ownerReferences: [] })
    const reconciler = federatedRoundReconciler(sources, {
      client,
      hub,
      pods: POD_SETTINGS,
      deleted,
      certifier,
    })
    const events = {
      record: (_regarding: object, event: EventDraft) => onEvent(event),
      flush: () => Promise.resolve(),
    }
    this.reconcileOnce = async () =>
      (await reconcile(reconciler, { client, events }, toKey(round))).requeueAfterMs
  }

  async round(): Promise<FederatedRoundResource> {
    const found = await this.#client.get(federatedRounds, this.#parts.round)
    if (!found) throw new Error(`FederatedRound ${this.#parts.round.name} no longer exists`)
    return found
  }

  /** Returns what the operator would tell the hub about the campaign's nodes. */
  roster(campaign: FederatedRoundResource): NodeRoster {
    return buildCampaignRoster({ caches: this.#caches, nowMs: this.#parts.clock.now() }, campaign)
  }

  /** Returns the training pods, each marked as running on its node. */
  pods(): Pod[] {
    return listObjects(this.#parts.store, pods).map(this.#toRunning)
  }

  /** Memoized, because the operator signs a new certificate whenever it sees a new pod object. */
  readonly #toRunning = memoize((pod: Pod): Pod => ({
    ...pod,
    spec: { ...pod.spec, containers: pod.spec?.containers ?? [], nodeName: toPodView(pod).node },
    status: { phase: 'Running', ...this.#reportIdentity(toPodView(pod).node) },
  }))

  #reportIdentity(node: string): Pod['status'] {
    const message = this.#parts.secrets?.getKeyReport(node)
    if (message === undefined) return {}
    const container = { name: PREPARE_CONTAINER, image: '', imageID: '', ready: true, restartCount: 0 }
    return { initContainerStatuses: [{ ...container, state: { terminated: { exitCode: 0, message } } }] }
  }
}

function listObjects<T extends KubeObject>(store: ObjectStore, type: ResourceType<T>): T[] {
  return store.listEntries(type).map(([, object]) => object as T)
}
