// Requests to the dashboard's server. They never throw: a failure is a value.
import type { Failure } from '#dashboard/api.ts'

/** Longer than the server waits for the cluster, so that its more exact message arrives first. */
const TIMEOUT_MS = 40_000

export interface Problem {
  /** Disconnected: the dashboard's own server did not respond. */
  reason: Failure['reason'] | 'Disconnected'
  message: string
}

export type Reply<T> =
  | { type: 'document'; document: T; tag: string | undefined }
  | { type: 'unchanged' }
  | { type: 'problem'; problem: Problem }

interface Request {
  /** The ETag of the document that the caller has. */
  tag?: string | undefined
  /** Makes the request a POST. */
  body?: object
  signal?: AbortSignal
}

export type Client = <T>(url: string, request?: Request) => Promise<Reply<T>>

const DISCONNECTED: Problem = {
  reason: 'Disconnected',
  message: 'The dashboard’s server does not respond. Check that its command is still running.',
}

export function createClient(readToken: () => string): Client {
  return async <T>(url: string, { tag, body, signal }: Request = {}): Promise<Reply<T>> => {
    const headers = new Headers({ authorization: `Bearer ${readToken()}` })
    if (tag !== undefined) headers.set('if-none-match', tag)
    if (body) headers.set('content-type', 'application/json')
    try {
      const response = await fetch(url, {
        headers,
        cache: 'no-store',
        signal: AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(signal ? [signal] : [])]),
        ...(body && { method: 'POST', body: JSON.stringify(body) }),
      })
      if (response.status === 304) return { type: 'unchanged' }
      if (!response.ok) return { type: 'problem', problem: await readProblem(response) }
      const document = (await response.json()) as T
      return { type: 'document', document, tag: response.headers.get('etag') ?? undefined }
    } catch {
      return { type: 'problem', problem: DISCONNECTED }
    }
  }
}

async function readProblem(response: Response): Promise<Problem> {
  const body = (await response.json().catch(() => undefined)) as Partial<Failure> | undefined
  return {
    reason: body?.reason ?? 'Unavailable',
    message: body?.message ?? `The server responded with status ${response.status}.`,
  }
}
