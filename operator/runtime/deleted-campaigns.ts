// Persists the UIDs of deleted campaigns in a ConfigMap. The next pod on each node removes those campaigns'
// directories. It keeps other directories, because they may contain updates that the hub does not have yet.
import { SerialQueue } from '#util/serial-queue.ts'
import type { KubeClient } from '../kube/api.ts'
import { configMaps } from '../kube/resources.ts'
import type { OwnerReference } from '../kube/types.ts'
import { formatTimestamp } from './conditions.ts'

export const DELETED_CAMPAIGNS = 'tributary-deleted-campaigns'
/** The list is bounded because every new pod gets a copy. Unlisted directories expire after a long idle period. */
const MAX_ENTRIES = 100

export interface Installation {
  namespace: string
  /** The operator's Deployment. Empty if the operator runs outside a Deployment. */
  ownerReferences: OwnerReference[]
}

/** Only the leader writes the list. */
export class DeletedCampaigns {
  readonly #client: KubeClient
  readonly #installation: Installation
  /** Deletion time by UID, oldest first. */
  #deletedAt: Promise<Map<string, string>> | undefined
  readonly #writes = new SerialQueue()

  constructor(client: KubeClient, installation: Installation) {
    this.#client = client
    this.#installation = installation
  }

  /** Returns no UIDs if the ConfigMap cannot be read. New pods then skip the cleanup but still train. */
  async uids(): Promise<string[]> {
    const deletedAt = await this.#read().catch(() => new Map<string, string>())
    return [...deletedAt.keys()]
  }

  async add(uid: string, now: number): Promise<void> {
    const deletedAt = await this.#read()
    deletedAt.delete(uid)
    deletedAt.set(uid, formatTimestamp(now))
    for (const oldest of [...deletedAt.keys()].slice(0, -MAX_ENTRIES)) deletedAt.delete(oldest)
    // Serialize writes, so that an older list never overwrites a newer one.
    await this.#writes.run(() => this.#write(deletedAt))
  }

  #read(): Promise<Map<string, string>> {
    const reading = (this.#deletedAt ??= this.#load())
    reading.catch(() => {
      this.#deletedAt = undefined
    })
    return reading
  }

  async #load(): Promise<Map<string, string>> {
    const { namespace } = this.#installation
    const found = await this.#client.get(configMaps, {
      namespace,
      name: DELETED_CAMPAIGNS,
    })
    return new Map(Object.entries(found?.data ?? {}).sort(([, a], [, b]) => (a < b ? -1 : 1)))
  }

  async #write(deletedAt: Map<string, string>): Promise<void> {
    const metadata = { name: DELETED_CAMPAIGNS, ...this.#installation }
    const data = Object.fromEntries(deletedAt)
    await this.#client.apply(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data })
  }
}
