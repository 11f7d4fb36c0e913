// Keeps a document of the server up to date. A component renders again only when the document or its problem changes.
import { createContext, use, useEffect, useState } from 'react'
import { POLL_MS } from '#dashboard/api.ts'
import { type Client, createClient, type Problem, type Reply } from './client.ts'

export const ClientContext = createContext<Client>(createClient(() => ''))

/** For documents that cost the hub a request. */
export const SLOW_POLL_MS = 2000

export interface Live<T> {
  /** Kept while the server or cluster is unreachable, and until the document of a new URL arrives. */
  document?: T | undefined
  problem?: Problem | undefined
}

/** After these, the last document is the best that is known. After the others it must disappear. */
const TRANSIENT: ReadonlySet<Problem['reason']> = new Set(['Disconnected', 'Unavailable', 'Loading'])

export function useDocument<T>(url: string, intervalMs = POLL_MS): Live<T> {
  const client = use(ClientContext)
  const [live, setLive] = useState<Live<T>>({})
  useEffect(() => {
    const stop = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    let tag: string | undefined
    const load = async (): Promise<void> => {
      const reply = await client<T>(url, { tag, signal: stop.signal })
      if (stop.signal.aborted) return
      if (reply.type !== 'unchanged') tag = reply.type === 'document' ? reply.tag : undefined
      setLive((previous) => applyReply(previous, reply))
      timer = setTimeout(poll, reply.type === 'problem' ? getRetryMs(reply.problem) : intervalMs)
    }
    const poll = (): void => {
      if (document.hidden) timer = setTimeout(poll, POLL_MS)
      else load().catch(reportError)
    }
    load().catch(reportError)
    return () => {
      stop.abort()
      clearTimeout(timer)
    }
  }, [client, url, intervalMs])
  return live
}

function getRetryMs({ reason }: Problem): number {
  return reason === 'Loading' ? POLL_MS / 4 : SLOW_POLL_MS
}

function applyReply<T>(previous: Live<T>, reply: Reply<T>): Live<T> {
  if (reply.type === 'unchanged') return previous
  if (reply.type === 'document') return { document: reply.document }
  const { problem } = reply
  if (previous.problem?.reason === problem.reason && previous.problem.message === problem.message)
    return previous
  return { problem, document: TRANSIENT.has(problem.reason) ? previous.document : undefined }
}
