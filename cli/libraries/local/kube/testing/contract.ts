// API server behavior that the operator relies on. The cases run against both the in-memory and a real API server.
import { expect } from 'vitest'
import { minimalModel } from '#crds/testing/manifests.ts'
import type { KubeClient, WatchOptions } from '#operator/kube/api.ts'
import { addFinalizer, removeFinalizer } from '#operator/kube/apply.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { configMaps, nodes, pods } from '#operator/kube/resources.ts'
import type { ConfigMap, Pod } from '#operator/kube/resources.ts'
import type { Applied, KubeObject, ResourceType } from '#operator/kube/types.ts'
import type { WatchStream } from '#operator/kube/watch-stream.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import type { EdgeModelResource } from '#operator/runtime/custom-resources.ts'

export interface Case {
  name: string
  /** Each case gets its own empty namespace. */
  run: (client: KubeClient, namespace: string) => Promise<void>
}

/** History size of the store in unit tests. The 410 Gone test makes this many changes to expire a resourceVersion. */
export const HISTORY = 20

const FINALIZER = 'tributary.dev/test'
const OTHER_UID = '00000000-0000-0000-0000-000000000000'

const aMap = (
  namespace: string,
  data: Record<string, string> = {},
  metadata: Partial<KubeObject['metadata']> = {},
): Applied<ConfigMap> => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  data,
  metadata: { name: 'a', namespace, ...metadata },
})

const aModel = (namespace: string): Applied<EdgeModelResource> => {
  const { metadata, ...rest } = minimalModel()
  return { ...rest, metadata: { ...metadata, namespace } }
}

const aPod = (namespace: string, nodeName?: string): Applied<Pod> => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'a', namespace },
  spec: { containers: [{ name: 'c', image: 'none' }], ...(nodeName && { nodeName }) },
})

const toStatusPatch = (model: EdgeModelResource, status: object): Applied<EdgeModelResource> => {
  const { name, namespace, uid, resourceVersion } = model.metadata
  const metadata = { name, namespace, uid, resourceVersion }
  return { apiVersion: model.apiVersion, kind: model.kind, metadata, status }
}

async function expectApiError(attempt: Promise<unknown>): Promise<ApiError> {
  const error: unknown = await attempt.then(
    () => undefined,
    (reason: unknown) => reason,
  )
  expect(error).toBeInstanceOf(ApiError)
  return error as ApiError
}

function watch<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  options: Partial<WatchOptions> & { resourceVersion: string },
): Promise<WatchStream<T>> {
  return client.watch(type, { serverTimeoutSeconds: 60, idleTimeoutMs: 60_000, ...options })
}

/** Reads the next events as "type name data.x", such as `ADDED a 1`. Skips bookmarks, which may arrive at any time. */
async function readEvents(stream: WatchStream<ConfigMap>, count: number): Promise<string[]> {
  const events: string[] = []
  while (events.length < count) {
    const event = await stream.next()
    if (!event) throw new Error(`the watch ended after ${events.join(', ')}`)
    const { type, object } = event
    if (type !== 'BOOKMARK') events.push(`${type} ${object.metadata.name} ${object.data?.['x'] ?? '-'}`)
  }
  return events
}

const getResourceVersion = ({ metadata }: KubeObject): string => metadata.resourceVersion ?? ''

const WRITES: Case[] = [
  {
    name: 'assigns a UID and creation time to a new object, and rejects a duplicate',
    run: async (client, namespace) => {
      const created = await client.create(configMaps, aMap(namespace, { x: '1' }, { labels: { a: 'b' } }))
      expect(created).toMatchObject({ apiVersion: 'v1', kind: 'ConfigMap', data: { x: '1' } })
      expect(created.metadata.uid).toMatch(/^[0-9a-f-]{36}$/)
      expect(created.metadata.creationTimestamp).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/)
      expect(await client.get(configMaps, created.metadata)).toEqual(created)
      const again = await expectApiError(client.create(configMaps, aMap(namespace)))
      expect(again).toMatchObject({ status: 409, reason: 'AlreadyExists' })
      expect(again.message).toContain('configmaps "a" already exists')
    },
  },
  {
    name: 'returns undefined, false or 404 for an object that does not exist',
    run: async (client, namespace) => {
      const ref = { namespace, name: 'digits' }
      expect(await client.get(edgeModels, ref)).toBeUndefined()
      expect(await client.delete(edgeModels, ref)).toBe(false)
      const status = { observedGeneration: 1 }
      for (const attempt of [
        () => client.mergePatch(edgeModels, ref, { metadata: { labels: { a: 'b' } } }),
        () => client.mergePatch(edgeModels, ref, { metadata: { uid: OTHER_UID } }),
        () => client.applyStatus(edgeModels, { ...aModel(namespace), spec: undefined, status }),
      ]) {
        const error = await expectApiError(attempt())
        expect(error).toMatchObject({ status: 404, reason: 'NotFound' })
        expect(error.message).toContain('edgemodels.tributary.dev "digits" not found')
      }
    },
  },
  {
    name: 'replaces an object only if its UID and resourceVersion match',
    run: async (client, namespace) => {
      const first = await client.create(configMaps, aMap(namespace, { x: '1', y: '1' }))
      const second = await client.replace(configMaps, { ...first, data: { x: '2' } })
      expect(second.data).toEqual({ x: '2' })
      const predecessor = { ...second, metadata: { ...second.metadata, uid: OTHER_UID } }
      expect((await expectApiError(client.replace(configMaps, predecessor))).isConflict).toBe(true)
      const error = await expectApiError(client.replace(configMaps, { ...first, data: {} }))
      expect(error).toMatchObject({ status: 409, reason: 'Conflict' })
      expect(error.message).toContain(
        'Operation cannot be fulfilled on configmaps "a": the object has been modified; please apply your changes to the latest version and try again',
      )
    },
  },
  {
    name: 'applies a merge patch with UID and resourceVersion as preconditions',
    run: async (client, namespace) => {
      const created = await client.create(configMaps, aMap(namespace, { x: '1', y: '1' }))
      const patched = await client.mergePatch(configMaps, created.metadata, { data: { x: null, z: '2' } })
      expect(patched.data).toEqual({ y: '1', z: '2' })
      const resourceVersion = getResourceVersion(created)
      for (const metadata of [{ resourceVersion }, { resourceVersion, uid: OTHER_UID }]) {
        const error = await expectApiError(
          client.mergePatch(configMaps, created.metadata, { metadata, data: null }),
        )
        expect(error).toMatchObject({ status: 409, reason: 'Conflict' })
      }
      const other = { metadata: { uid: OTHER_UID } }
      const error = await expectApiError(client.mergePatch(configMaps, created.metadata, other))
      expect(error).toMatchObject({ status: 422, reason: 'Invalid' })
      expect(error.message).toContain(
        `ConfigMap "a" is invalid: metadata.uid: Invalid value: "${OTHER_UID}": field is immutable`,
      )
      expect(await client.get(configMaps, created.metadata)).toEqual(patched)
    },
  },
  {
    name: 'keeps the resourceVersion when a write changes nothing',
    run: async (client, namespace) => {
      const created = await client.apply(configMaps, aMap(namespace, { x: '1' }))
      const again = await client.apply(configMaps, aMap(namespace, { x: '1' }))
      const patched = await client.mergePatch(configMaps, created.metadata, { data: { x: '1' } })
      expect([again, patched].map(getResourceVersion)).toEqual([
        getResourceVersion(created),
        getResourceVersion(created),
      ])
    },
  },
]

const APPLY: Case[] = [
  {
    name: 'removes fields that an apply omits, but keeps fields set by other writers',
    run: async (client, namespace) => {
      await client.create(configMaps, aMap(namespace, { both: '1', theirs: '1' }))
      const first = await client.apply(configMaps, aMap(namespace, { both: '1', mine: '1', x: '1' }))
      expect(first.data).toEqual({ both: '1', theirs: '1', mine: '1', x: '1' })
      await client.mergePatch(configMaps, first.metadata, { data: { x: '2' } })
      const second = await client.apply(configMaps, aMap(namespace))
      expect(second.data).toEqual({ both: '1', theirs: '1', x: '2' })
    },
  },
  {
    name: 'takes over conflicting fields on apply',
    run: async (client, namespace) => {
      await client.create(configMaps, aMap(namespace, { x: 'theirs' }))
      expect((await client.apply(configMaps, aMap(namespace, { x: 'mine' }))).data).toEqual({ x: 'mine' })
      const { data } = await client.apply(configMaps, aMap(namespace, { y: '1' }))
      expect(data).toEqual({ y: '1' })
    },
  },
  {
    name: 'rejects an apply with a mismatched UID or stale resourceVersion',
    run: async (client, namespace) => {
      const absent = await expectApiError(client.apply(configMaps, aMap(namespace, {}, { uid: OTHER_UID })))
      expect(absent).toMatchObject({ status: 409, reason: 'Conflict' })
      const created = await client.apply(configMaps, aMap(namespace))
      await client.apply(configMaps, aMap(namespace, { x: '1' }, { uid: created.metadata.uid }))
      const { resourceVersion } = created.metadata
      for (const metadata of [{ uid: OTHER_UID }, { resourceVersion }]) {
        const error = await expectApiError(client.apply(configMaps, aMap(namespace, { x: '2' }, metadata)))
        expect(error).toMatchObject({ status: 409, reason: 'Conflict' })
      }
    },
  },
  {
    name: 'changes the status only through applyStatus, which leaves the spec unchanged',
    run: async (client, namespace) => {
      const created = await client.create(edgeModels, { ...aModel(namespace), status: { phase: 'Ready' } })
      expect(created.status?.phase).toBeUndefined()
      const first = await client.applyStatus(
        edgeModels,
        toStatusPatch(created, { latestVersion: 'v1', observedGeneration: 1 }),
      )
      expect(first.status).toEqual({ latestVersion: 'v1', observedGeneration: 1 })
      const second = await client.applyStatus(edgeModels, toStatusPatch(first, { observedGeneration: 1 }))
      expect(second.status).toEqual({ observedGeneration: 1 })
      expect(second.spec).toEqual(created.spec)
      const patch = { status: { observedGeneration: 7 }, metadata: { labels: { a: 'b' } } }
      const patched = await client.mergePatch(edgeModels, created.metadata, patch)
      expect(patched).toMatchObject({ status: second.status, metadata: { labels: { a: 'b' } } })
      const stale = await expectApiError(
        client.applyStatus(edgeModels, toStatusPatch(second, { observedGeneration: 2 })),
      )
      expect(stale).toMatchObject({ status: 409, reason: 'Conflict' })
    },
  },
  {
    name: 'checks the UID in applyStatus only for built-in kinds',
    run: async (client, namespace) => {
      const created = await client.create(pods, aPod(namespace))
      const metadata = { name: 'a', namespace, uid: OTHER_UID }
      const running = { ...aPod(namespace), spec: undefined, metadata, status: { phase: 'Running' as const } }
      expect((await expectApiError(client.applyStatus(pods, running))).isConflict).toBe(true)
      expect(await client.get(pods, created.metadata)).toEqual(created)
      const model = await client.create(edgeModels, aModel(namespace))
      const foreign = { ...model, metadata: { ...model.metadata, uid: OTHER_UID } }
      const written = await client.applyStatus(edgeModels, toStatusPatch(foreign, { observedGeneration: 1 }))
      expect(written.metadata.uid).toBe(model.metadata.uid)
    },
  },
  {
    name: 'keeps the initial status of a Node and starts a Pod as Pending',
    run: async (client, namespace) => {
      const conditions = [{ type: 'Ready', status: 'True' as const }]
      const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: namespace }, status: { conditions } }
      const registered = await client.create(nodes, node)
      expect(registered.status?.conditions).toMatchObject(conditions)
      await client.delete(nodes, { name: namespace })
      expect((await client.create(pods, aPod(namespace))).status?.phase).toBe('Pending')
      const other = { ...aPod(namespace), metadata: { namespace, name: 'b' } }
      expect((await client.apply(pods, other)).status?.phase).toBe('Pending')
    },
  },
  {
    name: 'increments the generation on spec changes and on deletion',
    run: async (client, namespace) => {
      const created = await client.create(edgeModels, aModel(namespace))
      const labelled = await client.mergePatch(edgeModels, created.metadata, {
        metadata: { labels: { a: 'b' }, finalizers: [FINALIZER] },
      })
      const seen = await client.applyStatus(edgeModels, toStatusPatch(labelled, { observedGeneration: 1 }))
      const changed = await client.mergePatch(edgeModels, created.metadata, {
        spec: { serving: { nodeSelector: { matchLabels: { tier: 'edge' } } } },
      })
      await client.delete(edgeModels, created.metadata)
      const deleted = await client.get(edgeModels, created.metadata)
      const all = [created, labelled, seen, changed, deleted]
      expect(all.map((model) => model?.metadata.generation)).toEqual([1, 1, 1, 2, 3])
      await removeFinalizer(client, edgeModels, deleted!, FINALIZER)
    },
  },
]

const DELETION: Case[] = [
  {
    name: 'deletes an object only if its UID and resourceVersion match',
    run: async (client, namespace) => {
      const created = await client.create(configMaps, aMap(namespace))
      expect(await client.delete(configMaps, created.metadata, { uid: OTHER_UID })).toBe(false)
      const changed = await client.mergePatch(configMaps, created.metadata, { data: { x: '1' } })
      const { resourceVersion } = created.metadata
      const error = await expectApiError(client.delete(configMaps, created.metadata, { resourceVersion }))
      expect(error).toMatchObject({ status: 409, reason: 'Conflict' })
      const { uid } = created.metadata
      const preconditions = { uid, resourceVersion: getResourceVersion(changed) }
      expect(await client.delete(configMaps, created.metadata, preconditions)).toBe(true)
      expect(await client.get(configMaps, created.metadata)).toBeUndefined()
    },
  },
  {
    name: 'keeps a terminating object until its last finalizer is removed, and rejects new finalizers',
    run: async (client, namespace) => {
      const created = await addFinalizer(
        client,
        configMaps,
        await client.create(configMaps, aMap(namespace)),
        FINALIZER,
      )
      expect(await client.delete(configMaps, created.metadata)).toBe(true)
      const deleted = await client.get(configMaps, created.metadata)
      expect(deleted?.metadata.deletionTimestamp).toMatch(/Z$/)
      expect(await client.delete(configMaps, created.metadata)).toBe(true)
      expect(await client.get(configMaps, created.metadata)).toEqual(deleted)
      const finalizers = [FINALIZER, 'tributary.dev/late']
      const late = await expectApiError(
        client.mergePatch(configMaps, created.metadata, { metadata: { finalizers } }),
      )
      expect(late).toMatchObject({ status: 422, reason: 'Invalid' })
      expect(late.message).toContain(
        'ConfigMap "a" is invalid: metadata.finalizers: Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers []string{"tributary.dev/late"}',
      )
      expect(await removeFinalizer(client, configMaps, deleted!, FINALIZER)).toBe('updated')
      expect(await client.get(configMaps, created.metadata)).toBeUndefined()
      expect(await removeFinalizer(client, configMaps, deleted!, FINALIZER)).toBe('unchanged')
    },
  },
  {
    name: 'deletes a scheduled pod gracefully and an unscheduled pod immediately',
    run: async (client, namespace) => {
      const ref = { namespace, name: 'a' }
      await client.create(pods, aPod(namespace))
      await client.delete(pods, ref)
      expect(await client.get(pods, ref)).toBeUndefined()
      await client.create(pods, aPod(namespace, 'edge-1'))
      await client.delete(pods, ref)
      expect((await client.get(pods, ref))?.metadata.deletionTimestamp).toMatch(/Z$/)
      await client.delete(pods, ref, { gracePeriodSeconds: 0 })
      expect(await client.get(pods, ref)).toBeUndefined()
    },
  },
]

const READS: Case[] = [
  {
    name: 'lists objects that match a label selector in pages, sorted by name',
    run: async (client, namespace) => {
      for (const name of ['d', 'b', 'c', 'a', 'e']) {
        const labels = name === 'c' ? { other: 'x' } : { tier: name === 'e' ? 'cloud' : 'edge' }
        await client.create(configMaps, aMap(namespace, {}, { name, labels }))
      }
      const names = ({ items }: { items: KubeObject[] }): string[] =>
        items.map(({ metadata }) => metadata.name)
      const first = await client.list(configMaps, { namespace, limit: 2, labelSelector: 'tier' })
      const { continueToken } = first
      const second = await client.list(configMaps, {
        namespace,
        limit: 2,
        labelSelector: 'tier',
        continueToken,
      })
      expect([names(first), names(second)]).toEqual([
        ['a', 'b'],
        ['d', 'e'],
      ])
      expect(second.continueToken).toBeUndefined()
      expect(second.resourceVersion).toBe(first.resourceVersion)
      const items = await client.listAll(configMaps, { namespace, labelSelector: 'tier=edge', limit: 1 })
      expect(names({ items })).toEqual(['a', 'b', 'd'])
    },
  },
  {
    name: 'streams changes after a resourceVersion and resumes where an earlier watch stopped',
    run: async (client, namespace) => {
      const { resourceVersion } = await client.list(configMaps, { namespace })
      const created = await client.create(configMaps, aMap(namespace, { x: '1' }))
      const first = await watch(client, configMaps, { namespace, resourceVersion })
      expect(await readEvents(first, 1)).toEqual(['ADDED a 1'])
      first.close()
      await client.mergePatch(configMaps, created.metadata, { data: { x: '2' } })
      await client.delete(configMaps, created.metadata)
      const second = await watch(client, configMaps, {
        namespace,
        resourceVersion: getResourceVersion(created),
      })
      expect(await readEvents(second, 2)).toEqual(['MODIFIED a 2', 'DELETED a 2'])
      const pending = readEvents(second, 1)
      await client.create(configMaps, aMap(namespace, { x: '3' }))
      expect(await pending).toEqual(['ADDED a 3'])
      second.close()
    },
  },
  {
    name: 'reports ADDED and DELETED when an object starts or stops matching a watch selector',
    run: async (client, namespace) => {
      const { resourceVersion } = await client.list(configMaps, { namespace })
      const created = await client.create(configMaps, aMap(namespace, { x: '1' }))
      const change = (tier: string | null, x: string) =>
        client.mergePatch(configMaps, created.metadata, { metadata: { labels: { tier } }, data: { x } })
      await change('edge', '2')
      await change('edge', '3')
      await change(null, '4')
      await change('edge', '5')
      const stream = await watch(client, configMaps, {
        namespace,
        resourceVersion,
        labelSelector: 'tier=edge',
      })
      const events = await readEvents(stream, 4)
      expect(events).toEqual(['ADDED a 2', 'MODIFIED a 3', 'DELETED a 3', 'ADDED a 5'])
      stream.close()
    },
  },
  {
    name: 'ends a watch on timeout or abort',
    run: async (client, namespace) => {
      const { resourceVersion } = await client.list(configMaps, { namespace })
      const short = await watch(client, configMaps, { namespace, resourceVersion, serverTimeoutSeconds: 1 })
      let event = await short.next()
      while (event?.type === 'BOOKMARK') event = await short.next()
      expect(event).toBeUndefined()
      const controller = new AbortController()
      const { signal } = controller
      const aborted = await watch(client, configMaps, { namespace, resourceVersion, signal })
      const waiting = expectApiError(aborted.next())
      controller.abort()
      expect(await waiting).toMatchObject({ status: 0, reason: 'Aborted' })
    },
  },
  {
    name: 'rejects a watch from an expired resourceVersion with 410',
    run: async (client, namespace) => {
      const created = await client.create(edgeModels, aModel(namespace))
      for (let x = 0; x < HISTORY; x += 1)
        await client.mergePatch(edgeModels, created.metadata, { metadata: { labels: { x: String(x) } } })
      const resume = async (): Promise<unknown> =>
        (await watch(client, edgeModels, { namespace, resourceVersion: '1' })).next()
      const error = await expectApiError(resume())
      expect(error).toMatchObject({ status: 410, reason: 'Expired' })
      expect(error.message).toMatch(/too old resource version: 1 \(\d+\)/)
    },
  },
]

export const CASES: readonly Case[] = [...WRITES, ...APPLY, ...DELETION, ...READS]
