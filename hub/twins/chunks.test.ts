import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { CHUNK_LENGTH, generateEvents, generatePage, type Source } from './chunks.ts'
import { TwinEncoder } from './encoder.ts'
import { SCHEMAS } from './schemas.ts'
import { MAX_REMOVALS } from './store/feed.ts'
import { TwinStore } from './store/store.ts'
import { toTwinId, type TwinReader, type TwinScope } from './store/twin.ts'
import { EventParser, type ServerEvent } from './testing/client.ts'
import { createStore, makeTwin } from './testing/fixtures.ts'

const CITY = { namespace: 'city' }

function toSource(store: TwinReader, instance = 'one'): Source {
  return { store, instance, encoder: new TwinEncoder(), clock: { now: () => 1_500 } }
}

/** Keeps a copy of the twins as the guide tells applications to. */
class Replica {
  readonly causes: string[] = []
  twins = new Map<unknown, object>()
  #parser = new EventParser()
  #lastEventId = ''
  #events: Iterator<string, never> | undefined

  connect(source: Source, scope: TwinScope = CITY): this {
    const onSnapshot = (cause: string): number => this.causes.push(cause)
    this.#events = generateEvents(source, scope, { lastEventId: this.#lastEventId, onSnapshot })
    this.#parser = new EventParser()
    return this
  }

  /** Reads one chunk, or only its first characters. */
  read(length = Infinity): ServerEvent[] {
    const events = this.#parser.push(this.#events?.next().value.slice(0, length) ?? '')
    if (events.length > 0) this.#lastEventId = this.#parser.lastEventId
    for (const { event, data } of events) {
      if (event === 'reset') this.twins = new Map()
      if (event === 'twin') this.twins.set(data['id'], data)
      if (event === 'removed') this.twins.delete(data['id'])
    }
    return events
  }

  catchUp(): string[] {
    const names: string[] = []
    for (let events = this.read(); events.length > 0; events = this.read())
      names.push(...events.map(({ event }) => event))
    return names
  }
}

function readPage(source: Source, scope: TwinScope, limit: number, after = '') {
  return SCHEMAS.Page.parse(JSON.parse([...generatePage(source, scope, { limit, continue: after })].join('')))
}

describe('a stream', () => {
  const step = fc.record({
    action: fc.constantFrom('set', 'remove', 'read', 'read', 'drop', 'restart'),
    index: fc.nat(299),
    profile: fc.constantFrom('roadside', 'tunnel'),
  })
  const scopes = fc.constantFrom<TwinScope>(CITY, { ...CITY, profile: 'roadside' })

  it('gives an exact copy through any changes, cut connections and hub restarts', async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), scopes, (steps, scope) => {
        let store = createStore(250)
        let source = toSource(store)
        const replica = new Replica().connect(source, scope)
        for (const [version, { action, index, profile }] of steps.entries()) {
          const twin = { ...makeTwin(index, version), profile }
          if (action === 'set') store.set(twin)
          else if (action === 'remove') store.remove(twin)
          else if (action === 'read') replica.read()
          else {
            replica.read(index * 4)
            if (action === 'restart' && index < 60)
              source = toSource((store = createStore(240 + index)), `${version}`)
            replica.connect(source, scope)
          }
        }
        replica.catchUp()
        const { items } = readPage(source, scope, 1000)
        expect(replica.twins).toEqual(new Map(items.map((twin) => [twin.id, twin])))
      }),
      { numRuns: 40 },
    )
  })

  it('resumes with only the missed changes', () => {
    const store = createStore(3)
    const replica = new Replica().connect(toSource(store))
    expect(replica.catchUp()).toEqual(['reset', 'twin', 'twin', 'twin', 'synced'])
    expect(replica.connect(toSource(store)).catchUp()).toEqual(['synced'])
    store.remove(makeTwin(0))
    store.set({ ...makeTwin(1), staleSinceMs: 7 })
    expect(replica.connect(toSource(store)).catchUp()).toEqual(['removed', 'twin', 'synced'])
    expect(replica.twins.get(toTwinId(makeTwin(1)))).toMatchObject({ stale: true, staleSinceMs: 7 })
  })

  it.each([
    { name: 'another hub process', instance: 'two', scope: { ...CITY, profile: 'tunnel' } },
    { name: 'another route', instance: 'one', scope: CITY },
  ])('starts over with an ID of $name', ({ instance, scope }) => {
    const store = createStore(3)
    const replica = new Replica().connect(toSource(store), { ...CITY, profile: 'tunnel' })
    replica.catchUp()
    expect(replica.connect(toSource(store, instance), scope).catchUp()[0]).toBe('reset')
    expect(replica.causes).toEqual(['New', 'UnknownId'])
  })

  it('starts over if it has missed removals that the store has forgotten', () => {
    const store = createStore(2)
    const replica = new Replica().connect(toSource(store))
    replica.catchUp()
    for (let index = 1; index <= MAX_REMOVALS + 1; index += 1) store.remove(makeTwin(index))
    expect(replica.catchUp()).toEqual(['reset', 'twin', 'synced'])
    expect(replica.causes).toEqual(['New', 'Behind'])
  })

  it('sends the profiles again when they change', () => {
    let silentNodes = 0
    const replica = new Replica().connect(toSource(new TwinStore(() => [{ name: 'tunnel', silentNodes }])))
    expect(replica.catchUp()).toEqual(['reset', 'synced'])
    silentNodes = 1
    expect(replica.read()).toEqual([
      { event: 'profiles', data: { profiles: [{ name: 'tunnel', silentNodes }] } },
    ])
    expect(replica.catchUp()).toEqual([])
  })

  it('keeps the name of a device inside its event', () => {
    const store = createStore(0)
    const device = 'a\n\nevent: reset\rdata: {}\u2028"}}'
    store.set({ ...makeTwin(0), device })
    const replica = new Replica().connect(toSource(store))
    expect(replica.catchUp()).toEqual(['reset', 'twin', 'synced'])
    expect([...replica.twins.values()]).toMatchObject([{ device }])
    expect(new TwinEncoder().encode({ ...makeTwin(0), device }, 0)).toMatch(/^[ -~]+$/)
  })
})

describe('pages', () => {
  it('list each twin once, although twins are removed in between', () => {
    const store = createStore(6)
    const first = readPage(toSource(store), CITY, 3)
    for (const index of [0, 2]) store.remove(makeTwin(index))
    const second = readPage(toSource(store), CITY, 3, first.continue)
    expect([...first.items, ...second.items].map(({ device }) => device.at(-1)).join('')).toBe('012345')
    expect(second.continue).toBeUndefined()
  })

  it('add ID, staleness and age to a twin', () => {
    const store = createStore(1)
    const { prediction, ...waiting } = makeTwin(1)
    store.set(waiting)
    expect(readPage(toSource(store), CITY, 2).items).toEqual([
      {
        ...makeTwin(0),
        id: toTwinId(makeTwin(0)),
        stale: false,
        prediction: { ...prediction, ageMs: 1_500 },
      },
      { ...waiting, id: toTwinId(waiting), stale: false },
    ])
  })
})

it('serves 100 readers of 100,000 twins in bounded steps, and sends a stalled reader each twin once', () => {
  const store = createStore(100_000)
  const source = toSource(store)
  const start = { lastEventId: undefined, onSnapshot: () => undefined }
  const readers = Array.from({ length: 100 }, () => generateEvents(source, CITY, start))
  const lengths = readers.flatMap((events) => [1, 2, 3].map(() => events.next().value.length))
  for (let version = 2; version < 100; version += 1)
    for (let index = 0; index < 1_000; index += 1) store.set(makeTwin(index, version))
  let twins = 0
  const stalled = readers[0] as Generator<string, never>
  for (let chunk = stalled.next().value, isSynced = false; chunk !== ''; chunk = stalled.next().value) {
    lengths.push(chunk.length)
    if (isSynced) twins += chunk.split('event: twin\n').length - 1
    isSynced ||= chunk.includes('event: synced\n')
  }
  expect(Math.max(...lengths)).toBeLessThan(CHUNK_LENGTH + 1_000)
  expect(twins).toBe(1_000)
})
