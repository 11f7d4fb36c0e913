// Records every list response and watch event that the operator receives, so that stale views can be replayed.
import type { KubeObject } from '#operator/kube/types.ts'

interface View {
  resourceVersion: string
  items: Map<string, KubeObject>
  head: { apiVersion: string; kind: string }
}

interface ListBody {
  apiVersion: string
  kind: string
  metadata: { resourceVersion: string }
  items?: KubeObject[] | null
}

export class History {
  /** By resource, oldest first. */
  readonly #views = new Map<string, View[]>()

  recordList(resource: string, body: Buffer): void {
    const { apiVersion, kind, metadata, items } = JSON.parse(body.toString('utf8')) as ListBody
    const named = (items ?? []).map((item): [string, KubeObject] => [item.metadata.name, item])
    const { resourceVersion } = metadata
    this.#getViews(resource).push({ resourceVersion, items: new Map(named), head: { apiVersion, kind } })
  }

  recordEvent(resource: string, type: string, object: KubeObject): void {
    const views = this.#getViews(resource)
    const last = views.at(-1)
    const resourceVersion = object.metadata.resourceVersion
    if (!last || resourceVersion === undefined) return
    const items = new Map(last.items)
    if (type === 'DELETED') items.delete(object.metadata.name)
    else if (type !== 'BOOKMARK') items.set(object.metadata.name, object)
    views.push({ ...last, resourceVersion, items })
  }

  /** Returns an old list that lacks the last `changes` changes, or else the oldest recorded list, if any. */
  olderList(resource: string, changes: number): Buffer | undefined {
    const views = this.#getViews(resource)
    const view = views[Math.max(0, views.length - 1 - changes)]
    if (!view) return undefined
    const { head, resourceVersion, items } = view
    return Buffer.from(JSON.stringify({ ...head, metadata: { resourceVersion }, items: [...items.values()] }))
  }

  /** Returns the object's version from before the last `changes` changes, or else its oldest known version. */
  olderObject(resource: string, name: string, changes: number): Buffer | undefined {
    const versions: KubeObject[] = []
    for (const view of this.#getViews(resource)) {
      const object = view.items.get(name)
      const last = versions.at(-1)
      if (object && object.metadata.resourceVersion !== last?.metadata.resourceVersion) versions.push(object)
    }
    const object = versions[Math.max(0, versions.length - 1 - changes)]
    return object && Buffer.from(JSON.stringify(object))
  }

  #getViews(resource: string): View[] {
    return this.#views.getOrInsert(resource, [])
  }
}
