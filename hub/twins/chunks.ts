// Produces the text of pages and streams in small chunks. Between chunks a reader is only a position in the store, so
// one that falls behind costs no memory: it later gets each twin's newest state and skips the ones in between.
import { createHash } from 'node:crypto'
import type { WallClock } from '#util/clock.ts'
import { encodeKey, type TwinEncoder } from './encoder.ts'
import type { EventName, PageQuery } from './schemas.ts'
import { toTwinId, type TwinChange, type TwinReader, type TwinScope } from './store/twin.ts'

/** A chunk ends with the twin that reaches this many characters. */
export const CHUNK_LENGTH = 32_768
const BATCH = 100
const RECONNECT_MS = 2_000

export interface Source {
  readonly store: TwinReader
  readonly encoder: TwinEncoder
  readonly clock: WallClock
  /** Differs after every restart of the hub. */
  readonly instance: string
}

/** JSON has no line breaks, so one `data` line holds it. An empty `id` makes the client forget its last ID. */
export function formatEvent(name: EventName, json: string, id?: string): string {
  return `${id === undefined ? '' : `id: ${id}\n`}event: ${name}\ndata: ${json}\n\n`
}

export function* generatePage(source: Source, scope: TwinScope, query: PageQuery): Generator<string> {
  const { store } = source
  yield '{"items":['
  const format = (json: string, index: number): string => (index === 0 ? json : `,${json}`)
  const lastId = yield* generateTwins(source, scope, query, format)
  const next = store.list(scope, lastId, 1).length > 0 ? lastId : undefined
  yield `],${JSON.stringify({ continue: next, profiles: store.listProfiles(scope) }).slice(1)}\n`
}

/** Returns the ID to continue after. */
function* generateTwins(
  { store, encoder, clock }: Source,
  scope: TwinScope,
  { limit, continue: afterId }: PageQuery,
  format: (json: string, index: number) => string,
): Generator<string, string> {
  let lastId = afterId
  let count = 0
  while (count < limit) {
    const twins = store.list(scope, lastId, Math.min(BATCH, limit - count))
    const nowMs = clock.now()
    const { text, last } = fillChunk(twins, (twin) => format(encoder.encode(twin, nowMs), count++))
    if (!last) break
    lastId = toTwinId(last)
    yield text
  }
  return lastId
}

interface StreamStart {
  readonly lastEventId: string | undefined
  readonly onSnapshot: (cause: 'New' | 'UnknownId' | 'Behind') => void
}

/** Never ends. Yields the empty string when there is nothing to send until the store changes. */
export function* generateEvents(
  source: Source,
  scope: TwinScope,
  start: StreamStart,
): Generator<string, never> {
  const { store, encoder, clock } = source
  const prefix = getIdPrefix(source, scope)
  const profiles = followProfiles(store, scope)
  const format = (change: TwinChange): string =>
    'twin' in change
      ? formatEvent('twin', encoder.encode(change.twin, clock.now()), `${prefix}${change.revision}`)
      : formatEvent('removed', encodeKey(change.removed), `${prefix}${change.revision}`)
  // The revision at which a resumed stream has caught up.
  let goal = store.readChanges(scope, 0, 0).revision
  let position = parseEventId(start.lastEventId, prefix, goal)
  if (position === undefined) start.onSnapshot(start.lastEventId ? 'UnknownId' : 'New')
  for (;;) {
    position ??= goal = yield* generateSnapshot(source, scope)
    if (position >= goal) {
      goal = Infinity
      yield profiles.formatSynced(`${prefix}${position}`)
    }
    const { changes, revision, forgottenRevision } = store.readChanges(scope, position, BATCH)
    if (position < forgottenRevision) {
      start.onSnapshot('Behind')
      position = undefined
      continue
    }
    const { text, last } = fillChunk(changes, format)
    position = last?.revision ?? revision
    if (last || position < goal) yield text + profiles.formatChange()
  }
}

/** `synced` carries the profiles. From then on, `profiles` carries them whenever they differ. */
function followProfiles(store: TwinReader, scope: TwinScope) {
  const read = (): string => JSON.stringify({ profiles: store.listProfiles(scope) })
  let sent: string | undefined
  return {
    formatSynced: (id: string): string => formatEvent('synced', (sent = read()), id),
    formatChange: (): string => {
      const json = read()
      return json === (sent ?? json) ? '' : formatEvent('profiles', (sent = json))
    },
  }
}

/**
 * Goes by ID, so that it ends however fast twins change. Returns the revision at its start: replaying the changes from
 * there closes every gap. Its events have no IDs, so an interrupted snapshot starts over.
 */
function* generateSnapshot(source: Source, scope: TwinScope): Generator<string, number> {
  yield `retry: ${RECONNECT_MS}\n${formatEvent('reset', '{}', '')}`
  const { revision } = source.store.readChanges(scope, 0, 0)
  yield* generateTwins(source, scope, { limit: Infinity, continue: '' }, (json) => formatEvent('twin', json))
  return revision
}

function fillChunk<Item>(
  items: readonly Item[],
  format: (item: Item) => string,
): { text: string; last: Item | undefined } {
  let text = ''
  for (const item of items) {
    text += format(item)
    if (text.length >= CHUNK_LENGTH) return { text, last: item }
  }
  return { text, last: items.at(-1) }
}

/** A revision means nothing to another hub process, and says nothing about what another route's reader has seen. */
function getIdPrefix({ instance }: Source, { namespace, profile = '' }: TwinScope): string {
  return `${createHash('sha256').update(`${instance} ${namespace} ${profile}`).digest('hex').slice(0, 12)}-`
}

function parseEventId(id: string | undefined, prefix: string, newest: number): number | undefined {
  const digits = id?.startsWith(prefix) ? id.slice(prefix.length) : ''
  return /^\d+$/.test(digits) && Number(digits) <= newest ? Number(digits) : undefined
}
