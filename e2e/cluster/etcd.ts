// Removes objects through etcd's JSON gateway. An API server without controllers would never finish deleting a
// namespace or an object with finalizers.
const TIMEOUT_MS = 60_000
const encode = (key: string): string => Buffer.from(key).toString('base64')
/** Every key that starts with /registry/. */
const OBJECTS = { key: encode('/registry/'), range_end: encode('/registry0'), keys_only: true }

/** Returns a function that removes all objects which do not exist yet. */
export async function markObjects(etcdUrl: string): Promise<() => Promise<void>> {
  const call = async (method: string, request: object): Promise<unknown> => {
    const options = { method: 'POST', body: JSON.stringify(request), signal: AbortSignal.timeout(TIMEOUT_MS) }
    const response = await fetch(`${etcdUrl}/v3/kv/${method}`, options)
    if (!response.ok) throw new Error(`etcd ${method}: ${await response.text()}`)
    return response.json()
  }
  const listKeys = async (): Promise<string[]> =>
    ((await call('range', OBJECTS)) as { kvs: { key: string }[] }).kvs.map(({ key }) => key)
  const marked = new Set(await listKeys())
  return async () => {
    for (const key of await listKeys()) if (!marked.has(key)) await call('deleterange', { key })
  }
}
