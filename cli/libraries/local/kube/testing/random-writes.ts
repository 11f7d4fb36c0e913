// Replays random writes to a few objects and records the results as text, so that two API servers can be compared.
import * as fc from 'fast-check'
import type { KubeClient } from '#operator/kube/api.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { configMaps } from '#operator/kube/resources.ts'
import type { ConfigMap } from '#operator/kube/resources.ts'

interface Write {
  verb: 'create' | 'apply' | 'mergePatch' | 'replace' | 'delete'
  name: string
  data: Record<string, string>
  /** Only a merge patch can remove a field by name. */
  removed: string[]
  labels: Record<string, string>
  finalizers: string[] | undefined
  /** The write's precondition: none, the latest UID and resourceVersion, their first values, or a wrong UID. */
  precondition: 'none' | 'latest' | 'first' | 'foreign'
}

const words = fc.constantFrom('1', '2')

export const WRITES: fc.Arbitrary<Write[]> = fc.array(
  fc.record({
    verb: fc.constantFrom('create', 'apply', 'apply', 'mergePatch', 'mergePatch', 'replace', 'delete'),
    name: fc.constantFrom('a', 'a', 'b'),
    data: fc.dictionary(fc.constantFrom('x', 'y', 'z'), words, { maxKeys: 2 }),
    removed: fc.subarray(['x', 'y'], { maxLength: 1 }),
    labels: fc.dictionary(fc.constantFrom('l'), words, { maxKeys: 1 }),
    finalizers: fc.option(fc.subarray(['tributary.dev/a', 'tributary.dev/b']), { nil: undefined }),
    precondition: fc.constantFrom('none', 'none', 'latest', 'first', 'foreign'),
  }),
  { minLength: 4, maxLength: 14 },
)

/** Returns one line per write, followed by one line per watch event. */
export async function replayWrites(
  client: KubeClient,
  namespace: string,
  writes: Write[],
): Promise<string[]> {
  const { resourceVersion } = await client.list(configMaps, { namespace })
  const first = new Map<string, ConfigMap>()
  const lines: string[] = []
  for (const write of writes) {
    const latest = await client.get(configMaps, { namespace, name: write.name })
    if (!latest) first.delete(write.name)
    else if (!first.has(write.name)) first.set(write.name, latest)
    const result = await tryWrite(client, namespace, write, { latest, first: first.get(write.name) })
    const after = await client.get(configMaps, { namespace, name: write.name })
    const isNew = after?.metadata.resourceVersion !== latest?.metadata.resourceVersion
    lines.push(`${write.verb} ${write.name}: ${result}, ${isNew ? 'then' : 'still'} ${formatObject(after)}`)
  }
  return [...lines, ...(await collectEvents(client, namespace, resourceVersion))]
}

interface KnownVersions {
  latest: ConfigMap | undefined
  first: ConfigMap | undefined
}

async function tryWrite(
  client: KubeClient,
  namespace: string,
  write: Write,
  known: KnownVersions,
): Promise<string> {
  try {
    const result = await send(client, namespace, write, known)
    return typeof result === 'object' ? 'done' : String(result)
  } catch (error) {
    if (error instanceof ApiError) return `${error.status} ${error.reason}`
    throw error
  }
}

function send(
  client: KubeClient,
  namespace: string,
  write: Write,
  known: KnownVersions,
): Promise<ConfigMap | boolean> {
  const { verb, name, data, labels, finalizers } = write
  const ref = { namespace, name }
  const preconditions = getPreconditions(write, known)
  const map = { apiVersion: 'v1', kind: 'ConfigMap', data }
  switch (verb) {
    case 'create':
      return client.create(configMaps, { ...map, metadata: { ...ref, labels, finalizers } })
    case 'apply':
      return client.apply(configMaps, { ...map, metadata: { ...ref, labels, ...preconditions } })
    case 'mergePatch': {
      const removals = Object.fromEntries(write.removed.map((key) => [key, null]))
      const metadata = { labels, finalizers, ...preconditions }
      return client.mergePatch(configMaps, ref, { metadata, data: { ...data, ...removals } })
    }
    case 'replace': {
      const { resourceVersion = '1' } = preconditions
      return client.replace(configMaps, { ...map, metadata: { ...ref, labels, finalizers, resourceVersion } })
    }
    case 'delete':
      return client.delete(configMaps, ref, preconditions)
  }
}

function getPreconditions(
  { precondition }: Write,
  known: KnownVersions,
): { uid?: string | undefined; resourceVersion?: string | undefined } {
  if (precondition === 'none') return {}
  if (precondition === 'foreign') return { uid: '00000000-0000-0000-0000-000000000000' }
  const { uid, resourceVersion } = known[precondition]?.metadata ?? {}
  return { uid, resourceVersion }
}

async function collectEvents(
  client: KubeClient,
  namespace: string,
  resourceVersion: string,
): Promise<string[]> {
  const end = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name: 'end' } }
  await client.create(configMaps, end)
  const options = { namespace, resourceVersion, serverTimeoutSeconds: 60, idleTimeoutMs: 60_000 }
  const stream = await client.watch(configMaps, options)
  const lines: string[] = []
  for (;;) {
    const event = await stream.next()
    if (!event) throw new Error(`the watch ended after ${lines.join('\n')}`)
    if (event.object.metadata.name === 'end') break
    if (event.type !== 'BOOKMARK')
      lines.push(`${event.type} ${event.object.metadata.name} ${formatObject(event.object)}`)
  }
  stream.close()
  return lines
}

function formatObject(object: ConfigMap | undefined): string {
  if (!object) return 'nothing'
  const { labels = {}, finalizers = [], deletionTimestamp } = object.metadata
  const sorted = (record: object): string => JSON.stringify(Object.entries(record).sort())
  return `${sorted(object.data ?? {})} ${sorted(labels)} [${finalizers.join()}]${deletionTimestamp ? ' deleted' : ''}`
}
