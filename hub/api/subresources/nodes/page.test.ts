import { expect, it } from 'vitest'
import { CAMPAIGN_STATES } from '#federation/wire/node-pages.ts'
import { parseParameters } from '../parameters.ts'
import { buildPage, CommonQuery, formatTime, type NodeEntry, stateFilter } from './page.ts'

const Query = CommonQuery.extend({ state: stateFilter(CAMPAIGN_STATES) })

const list = (entries: readonly NodeEntry[], query: Record<string, string> = {}) =>
  buildPage(entries, parseParameters(Query, query), { states: CAMPAIGN_STATES, describe: (entry) => entry })

const FEW: NodeEntry[] = [
  { name: 'a', zone: 'north', state: 'Idle' },
  { name: 'c', zone: 'north', state: 'Training' },
  { name: 'b', zone: 'north', state: 'Training' },
  { name: 'dd', zone: '-', state: 'Uploaded', reason: 'DataDropped' },
  { name: 'ed', zone: 'south', state: 'Unreachable' },
  { name: 'f', zone: 'south', state: 'Failed' },
]

it.each<{ query: Record<string, string>; want: string }>([
  { query: {}, want: 'f ed dd b c a' },
  { query: { zone: '-' }, want: 'dd' },
  { query: { state: 'Idle,Failed' }, want: 'f a' },
  { query: { name: 'D', zone: 'south' }, want: 'ed' },
  { query: { name: '.*' }, want: '' },
  { query: { offset: '2', limit: '2' }, want: 'dd b' },
  { query: { offset: '9' }, want: '' },
  { query: { limit: '0' }, want: '' },
])('lists problems, then warnings, for $query, and always counts all nodes', ({ query, want }) => {
  const { items, nodes, states, zones } = list(FEW, query)
  expect(items.map(({ name }) => name).join(' ')).toBe(want)
  expect([nodes, states]).toEqual([6, { Failed: 1, Unreachable: 1, Uploaded: 1, Training: 2, Idle: 1 }])
  expect(zones.map(({ name }) => name)).toEqual(['south', '-', 'north'])
})

it.each<{ query: Record<string, string>; want: RegExp }>([
  { query: { state: 'Cut' }, want: /state.*"Cut" is not one of Failed, Unreachable/ },
  { query: { limit: '501' }, want: /limit.*500/ },
  { query: { offset: '-1' }, want: /offset.*non-negative/ },
  { query: { version: '1' }, want: /version/ },
])('rejects $query', ({ query, want }) => {
  expect(() => list(FEW, query)).toThrow(want)
})

it('returns each of 10,000 nodes once, and counts the zones that it omits', () => {
  const entries = Array.from({ length: 10_000 }, (_, index) => ({
    name: `node-${index}`,
    zone: `zone-${index % 600}`,
    state: index === 599 ? 'Failed' : 'Idle',
  }))
  const names: string[] = []
  for (let next: number | undefined = 0; next !== undefined;) {
    const page = list(entries, { offset: String(next), limit: '500' })
    expect([page.zones.length, page.omittedZones, page.zones[0]?.name]).toEqual([500, 100, 'zone-599'])
    names.push(...page.items.map(({ name }) => name))
    next = page.next
  }
  expect([names.length, new Set(names).size, names[0]]).toEqual([10_000, 10_000, 'node-599'])
})

it('ends a page of large items early, and says where the next begins', () => {
  const entries = FEW.map((entry) => ({ ...entry, message: 'x'.repeat(400_000) }))
  expect(list(entries)).toMatchObject({ items: { length: 2 }, next: 2, matching: 6 })
})

it('caps a time from a wrong clock', () => {
  expect([formatTime(0, 5000), formatTime(9e15, 5000)]).toEqual([undefined, '1970-01-01T00:00:05.000Z'])
})
