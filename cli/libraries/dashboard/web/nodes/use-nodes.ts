// Per-node detail. It comes from the hub, so a user may lack the right to it, and it is missing while the hub is down.
import { type Detail, type Ref, ROUTES } from '#dashboard/api.ts'
import type * as Wire from '#federation/wire/node-pages.ts'
import { SLOW_POLL_MS, useDocument } from '../data/use-document.ts'
import { usePageNumber, useQuery } from '../data/use-query.ts'

/** Repeated here, because importing the value would bundle zod. */
export const NO_ZONE: typeof Wire.NO_ZONE = '-'
export const NODES_PER_PAGE = 10

type NodeKind = Parameters<typeof ROUTES.nodes>[0]

/** Both are unset while the first response is pending. */
export interface MaybeDetail<Data> {
  data?: Data | undefined
  unavailable?: string | undefined
}

export function useDetail<Data>(url: string): MaybeDetail<Data> {
  const { document, problem } = useDocument<Detail<Data>>(url, SLOW_POLL_MS)
  if (document) return document
  return problem && problem.reason !== 'Loading' ? { unavailable: problem.message } : {}
}

/** The page of nodes that the address selects. */
export function useFilteredNodes<Page>(kind: NodeKind, target: Ref): MaybeDetail<Page> {
  const zone = useQuery('zone')
  const state = useQuery('state')
  const name = useQuery('node')
  const version = useQuery('version')
  const offset = (usePageNumber('nodes') - 1) * NODES_PER_PAGE
  const filters = {
    zone,
    state,
    name: name.trim().toLowerCase(),
    ...(version !== '' && { version: Number(version) }),
  }
  return useDetail<Page>(ROUTES.nodes(kind, target, { ...filters, offset, limit: NODES_PER_PAGE }))
}

export function describeZone(zone: string): string {
  return zone === NO_ZONE ? 'No zone' : zone
}
