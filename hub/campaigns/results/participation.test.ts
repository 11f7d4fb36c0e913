import { expect, it } from 'vitest'
import type { ParticipationRecord } from '#federation/coordinator/store/results.ts'
import { addParticipation } from './participation.ts'

/** Each round is written as the nodes that counted, a slash, and the nodes that were asked in vain. */
function tally(rounds: string, { first = 1, bufferSize }: { first?: number; bufferSize?: number } = {}) {
  let record: ParticipationRecord | undefined
  for (const [index, text] of rounds.split(' ').entries()) {
    const [counted = [], missed = []] = text.split('/').map((names) => names.split(''))
    const asked = [...counted, ...missed]
    record = addParticipation(record, { round: first + index, asked, counted, bufferSize })
  }
  return record?.uncounted
}

it.each([
  ['missed three rounds', 'a/c a/c a/c', { nodes: ['c'], count: 1, rounds: 3, others: 0, isEarly: false }],
  ['missed three rounds far apart', 'a/c a/ a/c a/ a/b a/c', { nodes: ['c'], others: 1, isEarly: false }],
  ['has missed both rounds so far', 'a/bc ab/c', { nodes: ['c'], rounds: 2, isEarly: true }],
])('names a node that %s', (_, rounds, expected) => {
  expect(tally(rounds)).toMatchObject({ ...expected, sinceRound: 1 })
})

it.each([
  ['missed the only round that asked it', 'a/c a/ a/ a/'],
  ['missed the first round', 'a/c ac/'],
  ['counted once, long ago', 'ac/ a/c a/c a/c a/c'],
  ['counted at last', 'a/c a/c a/c ac/'],
])('does not name a node that %s', (_, rounds) => {
  expect(tally(rounds)).toBeUndefined()
})

it('names a node that missed its only round and then stayed offline', () => {
  const isOffline = (node: string): boolean => node !== 'a'
  let record = addParticipation(undefined, { round: 1, asked: ['a', 'b', 'c'], counted: ['a', 'b'] })
  for (const round of [2, 3])
    record = addParticipation(record, { round, asked: ['a'], counted: ['a'], isOffline })
  expect(record.uncounted).toMatchObject({ nodes: ['c'], rounds: 3, isEarly: false })
})

it('counts a late update although its round did not ask the node', () => {
  const first = addParticipation(undefined, { round: 1, asked: ['a', 'c'], counted: ['a'] })
  expect(addParticipation(first, { round: 2, asked: ['a'], counted: ['a', 'c'] }).missedRounds).toEqual([
    ['a', 0],
    ['c', 0],
  ])
})

it('gives every node of FedBuff three turns', () => {
  const after = (rounds: number) => tally(Array(rounds).fill('ab/cd').join(' '), { bufferSize: 2 })
  expect([after(5)?.isEarly, after(6)?.isEarly]).toEqual([true, false])
})

it('says nothing about the rounds that an older release closed', () => {
  expect(tally('a/c a/c', { first: 8 })).toBeUndefined()
  expect(tally('a/c a/c a/c', { first: 8 })).toMatchObject({ nodes: ['c'], sinceRound: 8 })
})

it('names 20 of 10,000 nodes, and forgets only the nodes that were asked longest ago', () => {
  const createNames = (prefix: string, length: number) =>
    Array.from({ length }, (_, index) => `${prefix}${index}`)
  const asked = createNames('node-', 10_000)
  let record = addParticipation(undefined, { round: 1, asked: createNames('gone-', 35_000), counted: [] })
  for (const round of [2, 3, 4])
    record = addParticipation(record, { round, asked, counted: asked.slice(3000) })
  expect(record.uncounted).toMatchObject({ count: 3000, nodes: { length: 20 }, others: 30_000 })
})
