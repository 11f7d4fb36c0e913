import { describe, expect, it } from 'vitest'
import { judge, type Entry, type Merged } from './oracle.ts'

/** Vectors for three participants, with two payload elements each. */
const OWN: Readonly<Record<string, readonly number[]>> = {
  a: [1, 0, 0, 7, -3],
  b: [0, 1, 0, 20, 5],
  'b otherwise': [0, 1, 0, 21, 5],
  c: [0, 0, 1, -100, 9],
}
const vectorOf = (_participant: number, digest: string): Float32Array => Float32Array.from(OWN[digest] ?? [])
const sumOf = (...digests: string[]): number[] =>
  [0, 1, 2, 3, 4].map((at) => digests.reduce((sum, digest) => sum + (OWN[digest]?.[at] ?? 0), 0))
const entry = (sent: string[], acknowledged: string[] = [], refused: string[] = []): Entry => ({
  sent: new Set(sent),
  acknowledged: new Set(acknowledged),
  refused: new Set(refused),
  owed: acknowledged.length > 0,
})
const committed = (...digests: string[]): Merged['committed'] =>
  digests.map((digest) => ({ participant: digest.charCodeAt(0) - 'a'.charCodeAt(0), digest }))
const mergedOf = (...digests: string[]): Merged => ({
  sum: sumOf(...digests),
  committed: committed(...digests),
})

const acknowledged = [entry(['a'], ['a']), entry(['b'], ['b']), entry(['c'], ['c'])]

describe('the ledger oracle accepts', () => {
  it.each<[string, Entry[], Merged]>([
    ['a sum that counts every acknowledged update once', acknowledged, mergedOf('a', 'b', 'c')],
    [
      'a sum that includes an update whose response was lost',
      [...acknowledged.slice(0, 2), entry(['c'])],
      mergedOf('a', 'b', 'c'),
    ],
    [
      'a sum that excludes an update whose response was lost',
      [...acknowledged.slice(0, 2), entry(['c'])],
      mergedOf('a', 'b'),
    ],
    [
      'a sum that excludes a participant that sent nothing',
      [...acknowledged.slice(0, 2), entry([])],
      mergedOf('a', 'b'),
    ],
    [
      'one of two conflicting updates when the other was rejected',
      [entry(['a'], ['a']), entry(['b', 'b otherwise'], ['b otherwise'], ['b'])],
      mergedOf('a', 'b otherwise'),
    ],
    [
      'one of two conflicting updates that different servers acknowledged',
      [entry(['a'], ['a']), { ...entry(['b', 'b otherwise']), owed: true }],
      mergedOf('a', 'b otherwise'),
    ],
    [
      'a sum with float32 rounding error',
      acknowledged,
      { ...mergedOf('a', 'b', 'c'), sum: sumOf('a', 'b', 'c').map((value) => value + 0.004) },
    ],
  ])('%s', (_, entries, merged) => {
    expect(judge(entries, merged, vectorOf)).toEqual([])
  })
})

describe('the ledger oracle detects', () => {
  it.each<[string, Entry[], Merged, string]>([
    ['an acknowledged update that is missing from the sum', acknowledged, mergedOf('a', 'b'), 'lost'],
    ['an update that is counted twice', acknowledged, mergedOf('a', 'b', 'b', 'c'), 'twice'],
    [
      'a sum that includes neither of two conflicting acknowledged updates',
      [entry(['a'], ['a']), { ...entry(['b', 'b otherwise']), owed: true }],
      mergedOf('a'),
      'lost',
    ],
    [
      'an unacknowledged update that is counted twice',
      [...acknowledged.slice(0, 2), entry(['c'])],
      mergedOf('a', 'b', 'c', 'c'),
      'twice',
    ],
    [
      'a counted update that was never sent',
      [...acknowledged.slice(0, 2), entry([])],
      mergedOf('a', 'b', 'c'),
      'notSent',
    ],
    [
      'a rejected update that is counted',
      [...acknowledged.slice(0, 2), entry(['c'], [], ['c'])],
      mergedOf('a', 'b', 'c'),
      'refusedYetCounted',
    ],
    [
      'a counted update that differs from the acknowledged one',
      [entry(['a'], ['a']), entry(['b', 'b otherwise'], ['b'])],
      mergedOf('a', 'b otherwise'),
      'otherBytes',
    ],
    [
      'two different acknowledged updates from one participant',
      [entry(['a'], ['a']), entry(['b', 'b otherwise'], ['b', 'b otherwise'])],
      mergedOf('a', 'b'),
      'otherBytes',
    ],
    [
      'a commit record that lists an update missing from the sum',
      acknowledged,
      { sum: sumOf('a', 'b'), committed: committed('a', 'b', 'c') },
      'record',
    ],
    [
      'a sum that contains the payload of a different update',
      acknowledged,
      { sum: sumOf('a', 'b otherwise', 'c'), committed: committed('a', 'b', 'c') },
      'payload',
    ],
    [
      'an update that is counted with half its weight',
      acknowledged,
      { sum: [0.5, ...sumOf('a', 'b', 'c').slice(1)], committed: committed('a', 'b', 'c') },
      'payload',
    ],
    [
      'NaN in a participant count',
      acknowledged,
      { ...mergedOf('a', 'b', 'c'), sum: [Number.NaN] },
      'payload',
    ],
    [
      'NaN in the payload',
      acknowledged,
      { ...mergedOf('a', 'b', 'c'), sum: [1, 1, 1, Number.NaN, 11] },
      'payload',
    ],
  ])('%s', (_, entries, merged, kind) => {
    expect(judge(entries, merged, vectorOf).map((finding) => finding.kind)).toContain(kind)
  })
})
