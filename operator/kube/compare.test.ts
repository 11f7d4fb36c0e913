import { describe, expect, it } from 'vitest'
import { equalValues, findDifference } from './compare.ts'
import { parseQuantity } from '#crds/common/quantity.ts'
import { toSortedJson } from '#util/sorted-json.ts'

describe('canonical JSON', () => {
  it('ignores key order and undefined fields', () => {
    expect(toSortedJson({ b: [{ d: 1, c: undefined }], a: null })).toBe('{"a":null,"b":[{"d":1}]}')
    expect(equalValues({ a: 1, b: undefined }, { a: 1 })).toBe(true)
    expect(equalValues([1, 2], [2, 1])).toBe(false)
  })

  it('compares any two values as their sorted JSON does', () => {
    const leaves = [undefined, null, NaN, 0, -0, '', '0', new Date(0), new Date(0).toJSON(), [], {}]
    const values = [
      ...leaves,
      ...leaves.flatMap((a) => [[a], [a, a], { a }, { constructor: a }, { b: 1, a }]),
    ]
    const wrong = values.flatMap((a) =>
      values.filter((b) => equalValues(a, b) !== (toSortedJson(a) === toSortedJson(b))).map((b) => [a, b]),
    )
    expect(wrong).toEqual([])
  })
})

describe('findDifference', () => {
  const cases: { name: string; wanted: unknown; observed: unknown; want: string | undefined }[] = [
    { name: 'finds nothing in equal objects', wanted: { a: 1 }, observed: { a: 1 }, want: undefined },
    {
      name: 'ignores a field that the server added',
      wanted: { a: 1 },
      observed: { a: 1, b: 2 },
      want: undefined,
    },
    { name: 'finds a missing field', wanted: { a: { b: 1 } }, observed: { a: {} }, want: 'a.b' },
    { name: 'finds a different value', wanted: { a: { b: 1 } }, observed: { a: { b: 2 } }, want: 'a.b' },
    { name: 'finds a missing parent object', wanted: { a: { b: 1 } }, observed: {}, want: 'a' },
    {
      name: 'treats omitted fields as equal to empty values',
      wanted: { a: {}, b: [], c: '', d: false },
      observed: {},
      want: undefined,
    },
    {
      name: 'ignores a desired field that is undefined',
      wanted: { a: undefined },
      observed: { a: 1 },
      want: undefined,
    },
    {
      name: 'compares quantities by value',
      wanted: { cpu: '1000m', m: 512 },
      observed: { cpu: '1', m: '512' },
      want: undefined,
    },
    { name: 'finds different quantities', wanted: { cpu: '1500m' }, observed: { cpu: '1' }, want: 'cpu' },
    { name: 'finds different strings', wanted: { image: 'a:1' }, observed: { image: 'a:2' }, want: 'image' },
    {
      name: 'ignores order and extra items in a keyed list',
      wanted: [{ name: 'b', value: '2' }],
      observed: [{ name: 'a' }, { name: 'b', value: '2', more: 1 }],
      want: undefined,
    },
    {
      name: 'finds a missing item in a keyed list',
      wanted: [{ name: 'b' }],
      observed: [{ name: 'a' }],
      want: '[0]',
    },
    {
      name: 'finds reordered items in a plain list',
      wanted: { args: ['a', 'b'] },
      observed: { args: ['b', 'a'] },
      want: 'args[0]',
    },
    {
      name: 'finds extra items in a plain list',
      wanted: { args: ['a'] },
      observed: { args: ['a', 'b'] },
      want: 'args',
    },
    { name: 'finds a value of a different type', wanted: { a: [1] }, observed: { a: { 0: 1 } }, want: 'a' },
  ]
  it.each(cases)('$name', ({ wanted, observed, want }) => {
    expect(findDifference(wanted, observed)).toBe(want)
  })
})

describe('parseQuantity', () => {
  it.each([
    ['500m', 0.5],
    ['1', 1],
    ['1.5', 1.5],
    ['.5', 0.5],
    ['1Gi', 1073741824],
    ['1G', 1e9],
    ['2e3', 2000],
    ['1E', 1e18],
    ['-1k', -1000],
    [3, 3],
  ])('parses %s as %d', (text, want) => {
    expect(parseQuantity(text)).toBe(want)
  })

  it.each(['', 'abc', '1K', '1 Gi', '1gi', 'm', '1.2.3', null, undefined, {}, NaN])(
    'returns undefined for the invalid quantity %s',
    (value) => {
      expect(parseQuantity(value)).toBeUndefined()
    },
  )
})
