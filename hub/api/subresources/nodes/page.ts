// Counts, filters, sorts and pages the nodes of any kind. Only the nodes of the page are described in full.
import * as z from 'zod'
import {
  DEFAULT_PAGE_NODES,
  MAX_PAGE_NODES,
  type ModelNodePage,
  PROBLEM_STATES,
} from '#federation/wire/node-pages.ts'
import { integer } from '../parameters.ts'

const MAX_ZONES = 500
/** One collector's report can have 200 KB. */
const MAX_ITEM_BYTES = 2 ** 20

export interface ListedState {
  readonly state: string
  readonly reason?: string | undefined
  readonly message?: string | undefined
}

export interface NodeEntry extends ListedState {
  readonly name: string
  readonly zone: string
}

/** The query parameters of all kinds, except `state`. */
export const CommonQuery = z.strictObject({
  zone: z.string().max(63).optional(),
  name: z.string().max(253).toLowerCase().optional(),
  offset: integer.default(0),
  limit: integer.pipe(z.int().max(MAX_PAGE_NODES)).default(DEFAULT_PAGE_NODES),
})
type Query = z.output<typeof CommonQuery> & { readonly state?: ReadonlySet<string> | undefined }

export function stateFilter(states: readonly string[]): z.ZodOptional<z.ZodType<ReadonlySet<string>>> {
  const state = z.string().refine((text) => states.includes(text), {
    error: ({ input }) => `"${String(input).slice(0, 64)}" is not one of ${states.join(', ')}`,
  })
  return z
    .string()
    .transform((text) => text.split(','))
    .pipe(z.array(state))
    .transform((list) => new Set(list))
    .optional()
}

export interface PageRules<Entry, Item> {
  /** In the order of the page. */
  readonly states: readonly string[]
  readonly describe: (entry: Entry) => Item
  /** A filter that only this kind has. */
  readonly matches?: (entry: Entry) => boolean
}

type Totals = Pick<ModelNodePage, 'nodes' | 'states' | 'zones' | 'omittedZones'>
export type Paged<Item> = Totals & Pick<ModelNodePage, 'matching' | 'next'> & { items: Item[] }

export function buildPage<Entry extends NodeEntry, Item>(
  entries: readonly Entry[],
  { zone, state, name = '', offset, limit }: Query,
  { states, describe, matches }: PageRules<Entry, Item>,
): Paged<Item> {
  const matching = entries.filter(
    (entry) =>
      (zone ?? entry.zone) === entry.zone &&
      (state?.has(entry.state) ?? true) &&
      entry.name.includes(name) &&
      (matches?.(entry) ?? true),
  )
  const selected = limit === 0 ? [] : sortEntries(matching, states).slice(offset, offset + limit)
  const items = describeWithinLimit(selected, describe)
  const end = offset + items.length
  const next = items.length > 0 && end < matching.length ? end : undefined
  return { ...countEntries(entries), matching: matching.length, next, items }
}

/** Sorts by state, then by name. A working node with a warning comes before those without. */
function sortEntries<Entry extends NodeEntry>(entries: readonly Entry[], states: readonly string[]): Entry[] {
  const getRank = ({ state, reason }: Entry): number =>
    states.indexOf(state) + (reason !== undefined || PROBLEM_STATES.has(state) ? 0 : states.length)
  return [...Map.groupBy(entries, getRank)]
    .sort(([one], [other]) => one - other)
    .flatMap(([, group]) => group.sort(byName))
}

const byName = (one: { name: string }, other: { name: string }): number => (one.name < other.name ? -1 : 1)

function describeWithinLimit<Entry, Item>(
  entries: readonly Entry[],
  describe: (entry: Entry) => Item,
): Item[] {
  const items: Item[] = []
  let bytes = 0
  for (const entry of entries) {
    const item = describe(entry)
    bytes += Buffer.byteLength(JSON.stringify(item))
    if (bytes > MAX_ITEM_BYTES && items.length > 0) break
    items.push(item)
  }
  return items
}

function countEntries(entries: readonly NodeEntry[]): Totals {
  const zones = [...Map.groupBy(entries, ({ zone }) => zone)]
    .map(([name, members]) => ({ name, nodes: members.length, states: countStates(members) }))
    .sort(byName)
  const hasProblem = ({ states }: Totals['zones'][number]): boolean =>
    Object.keys(states).some((state) => PROBLEM_STATES.has(state))
  return {
    nodes: entries.length,
    states: countStates(entries),
    zones: [...zones.filter(hasProblem), ...zones.filter((zone) => !hasProblem(zone))].slice(0, MAX_ZONES),
    omittedZones: Math.max(0, zones.length - MAX_ZONES),
  }
}

function countStates(entries: readonly NodeEntry[]): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const { state } of entries) counts[state] = (counts[state] ?? 0) + 1
  return counts
}

/** Returns undefined for 0. A time from a node's clock can have any value, so it is capped at the hub's time. */
export function formatTime(timeMs: number | undefined, nowMs: number): string | undefined {
  return timeMs !== undefined && timeMs > 0 ? new Date(Math.min(timeMs, nowMs)).toISOString() : undefined
}

/** The problem fields of a report, without the empty ones. */
export function pickProblem(report: {
  problemReason: string
  problemMessage: string
}): Pick<NodeEntry, 'reason' | 'message'> {
  return report.problemReason === '' ? {} : { reason: report.problemReason, message: report.problemMessage }
}
