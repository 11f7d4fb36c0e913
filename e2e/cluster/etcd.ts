// Removes objects through etcd's JSON gateway. An API server without controllers would never finish deleting a
// namespace or an object with finalizers.
const TIMEOUT_MS = 60_000
const encode = (key: string): string => Buffer.from(key).toString('base64')
/** Every key that starts with /registry/. */
const OBJECTS = { key: encode('/registry/'), range_end: encode('/registry0'), keys_only: true }
const CRDS = '/registry/apiextensions.k8s.io/'

interface Entry {
  readonly key: string
  readonly mod_revision: string
}

export interface Mark {
  removeNewObjects(): Promise<void>
  /** Whether a CRD was added, changed or deleted. */
  haveCrdsChanged(): Promise<boolean>
}

/** Remembers the objects that exist now. */
export async function markObjects(etcdUrl: string): Promise<Mark> {
  const call = async (method: string, request: object): Promise<unknown> => {
    const options = { method: 'POST', body: JSON.stringify(request), signal: AbortSignal.timeout(TIMEOUT_MS) }
    const response = await fetch(`${etcdUrl}/v3/kv/${method}`, options)
    if (!response.ok) throw new Error(`etcd ${method}: ${await response.text()}`)
    return response.json()
  }
  const list = async (): Promise<Entry[]> => ((await call('range', OBJECTS)) as { kvs: Entry[] }).kvs
  const marked = await list()
  const keys = new Set(marked.map(({ key }) => key))
  return {
    removeNewObjects: async () => {
      for (const { key } of await list()) if (!keys.has(key)) await call('deleterange', { key })
    },
    haveCrdsChanged: async () => joinCrdRevisions(await list()) !== joinCrdRevisions(marked),
  }
}

function joinCrdRevisions(entries: readonly Entry[]): string {
  const crds = entries.filter(({ key }) => Buffer.from(key, 'base64').toString().startsWith(CRDS))
  return crds.map((crd) => crd.mod_revision).join()
}
