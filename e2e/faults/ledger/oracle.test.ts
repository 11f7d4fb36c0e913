import { describe, expect, it } from 'vitest'
import { checkMerge, type Entry, type Merged } from './oracle.ts'

/** Vectors for three participants, with two payload elements each. */
const VECTORS: Readonly<Record<string, readonly number[]>> = {
  a: [1, 0, 0, 7, -3],
  b: [0, 1, 0, 20, 5],
  'b otherwise': [0, 1, 0, 21, 5],
  c: [0, 0, 1, -100, 9],
}
const getVector = (_participant: number, digest: string): Float32Array =>
  Float32Array.from(VECTORS[digest] ?? [])
const sumVectors = (...digests: string[]): number[] =>
  [0, 1, 2, 3, 4].map((at) => digests.reduce((sum, digest) => sum + (VECTORS[digest]?.[at] ?? 0), 0))
const entry = (sent: string[], acknowledged: string[] = [], refused: string[] = []): Entry => ({
  sent: new Set(sent),
  acknowledged: new Set(acknowledged),
  refused: new Set(refused),
  owed: acknowledged.length > 0,
})
const committed = (...digests: string[]): Merged['committed'] =>
  digests.map((digest) => ({ participant: digest.charCodeAt(0) - 'a'.charCodeAt(0), digest }))
const merge = (...digests: string[]): Merged => ({
  sum: sumVectors(...digests),
  committed: committed(...digests),
})

const acknowledged = [entry(['a'], ['a']), entry(['b'], ['b']), entry(['c'], ['c'])]

describe('the ledger oracle accepts', () => {
  it.each<[string, Entry[], Merged]>([
    ['a sum that counts every acknowledged update once', acknowledged, merge('a', 'b', 'c')],
    [
      'a sum that includes an update whose response was lost',
      [...acknowledged.slice(0, 2), entry(['c'])],
      merge('a', 'b', 'c'),
    ],
    [
      'a sum that excludes an update whose response was lost',
      [...acknowledged.slice(0, 2), entry(['c'])],
      merge('a', 'b'),
    ],
    [
      'a sum that excludes a participant that sent nothing',
      [...acknowledged.slice(0, 2), entry([])],
      merge('a', 'b'),
    ],
    [
      'one of two conflicting updates when the other was rejected',
      [entry(['a'], ['a']), entry(['b', 'b otherwise'], ['b otherwise'], ['b'])],
      merge('a', 'b otherwise'),
    ],
    [
      'one of two conflicting updates that different servers acknowledged',
      [entry(['a'], ['a']), { ...entry(['b', 'b otherwise']), owed: true }],
      merge('a', 'b otherwise'),
    ],
    [
      'a sum with float32 rounding error',
      acknowledged,
      { ...merge('a', 'b', 'c'), sum: sumVectors('a', 'b', 'c').map((value) => value + 0.004) },
    ],
  ])('%s', (_, entries, merged) => {
    expect(checkMerge(entries, merged, getVector)).toEqual([])
  })
})

describe('the ledger oracle detects', () => {
  it.each<[string, Entry[], Merged, string]>([
    ['an acknowledged update that is missing from the sum', acknowledged, merge('a', 'b'), 'lost'],
    ['an update that is counted twice', acknowledged, merge('a', 'b', 'b', 'c'), 'twice'],
    [
      'a sum that includes neither of two conflicting acknowledged updates',
      [entry(['a'], ['a']), { ...entry(['b', 'b otherwise']), owed: true }],
      merge('a'),
      'lost',
    ],
    [
      'an unacknowledged update that is counted twice',
      [...acknowledged.slice(0, 2), entry(['c'])],
      merge('a', 'b', 'c', 'c'),
      'twice',
    ],
    [
      'a counted update that was never sent',
      [...acknowledged.slice(0, 2), entry([])],
      merge('a', 'b', 'c'),
      'notSent',
    ],
    [
      'a rejected update that is counted',
      [...acknowledged.slice(0, 2), entry(['c'], [], ['c'])],
      merge('a', 'b', 'c'),
      'refusedYetCounted',
    ],
    [
      'a counted update that differs from the acknowledged one',
      [entry(['a'], ['a']), entry(['b', 'b otherwise'], ['b'])],
      merge('a', 'b otherwise'),
      'otherBytes',
    ],
    [
      'two different acknowledged updates from one participant',
      [entry(['a'], ['a']), entry(['b', 'b otherwise'], ['b', 'b otherwise'])],
      merge('a', 'b'),
      'otherBytes',
    ],
    [
      'a commit record that lists an update missing from the sum',
      acknowledged,
      { sum: sumVectors('a', 'b'), committed: committed('a', 'b', 'c') },
      'record',
    ],
    [
      'a sum that contains the payload of a different update',
      acknowledged,
      { sum: sumVectors('a', 'b otherwise', 'c'), committed: committed('a', 'b', 'c') },
      'payload',
    ],
    [
      'an update that is counted with half its weight',
      acknowledged,
      { sum: [0.5, ...sumVectors('a', 'b', 'c').slice(1)], committed: committed('a', 'b', 'c') },
      'payload',
    ],
    ['NaN in a participant count', acknowledged, { ...merge('a', 'b', 'c'), sum: [Number.NaN] }, 'payload'],
    [
      'NaN in the payload',
      acknowledged,
      { ...merge('a', 'b', 'c'), sum: [1, 1, 1, Number.NaN, 11] },
      'payload',
    ],
  ])('%s', (_, entries, merged, kind) => {
    expect(checkMerge(entries, merged, getVector).map((finding) => finding.kind)).toContain(kind)
  })
})
