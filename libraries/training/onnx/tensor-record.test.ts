import { describe, expect, it } from 'vitest'

import { assertStored, parseTensorRecord } from './tensor-record.ts'

const toJson = (fields: object): string => JSON.stringify({ version: 1, names: ['a', 'b', 'c'], ...fields })

describe('the metadata tributary.tensors', () => {
  it('applies frozen and buffers of an alias to the stored tensor, and ignores unknown fields', () => {
    expect(parseTensorRecord(toJson({ tied: { c: 'a' }, frozen: ['c'], buffers: ['b'], later: 1 }))).toEqual({
      names: ['a', 'b', 'c'],
      tied: new Map([['c', 'a']]),
      frozen: new Set(['a']),
      buffers: new Set(['b']),
    })
  })

  it('keeps an alias named __proto__', () => {
    const json = '{"version":1,"names":["a","__proto__"],"tied":{"__proto__":"a"}}'
    expect([...parseTensorRecord(json).tied]).toEqual([['__proto__', 'a']])
  })

  it.each([
    ['{', 'it is not JSON'],
    ['[]', 'it must be a JSON object'],
    ['{"names":[]}', 'version must be 1'],
    ['{"version":2,"tensors":[]}', 'has version 2, and this release reads version 1; upgrade Tributary'],
    [toJson({ names: ['a', ''] }), 'names must be a list of at most 20000 names'],
    [toJson({ names: ['a', 'b', 'a', 'a'] }), 'names has duplicates ("a")'],
    [toJson({ tied: [['c', 'a']] }), 'tied must map names to names'],
    [toJson({ tied: { c: 'z', y: 'a' } }), 'tied has tensors that are not in names ("z", "y")'],
    [toJson({ tied: { c: 'b', b: 'a' } }), 'aliases of aliases ("c")'],
    [toJson({ tied: { a: 'a' } }), 'aliases of aliases ("a")'],
    [toJson({ frozen: ['v', 'w', 'x', 'y', 'z'] }), 'not in names ("v", "w", "x" and 2 more)'],
    [toJson({ buffers: ['z'] }), 'buffers has tensors that are not in names ("z")'],
  ])('rejects %s', (json, message) => {
    expect(() => parseTensorRecord(json)).toThrow(message)
  })

  it.each([
    [['a'], 'names has tensors that the file does not store ("b"); write the file again'],
    [['a', 'b', 'c'], 'tied has aliases that the file also stores ("c")'],
  ])('does not fit a file that stores %j', (stored, message) => {
    const record = parseTensorRecord(toJson({ tied: { c: 'a' } }))
    expect(() => {
      assertStored(record, new Set(stored))
    }).toThrow(message)
  })
})
