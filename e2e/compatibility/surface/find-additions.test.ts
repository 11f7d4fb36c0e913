import { expect, it } from 'vitest'
import type { Schema } from '#crds/validation/schema.ts'
import { findAdditions } from './find-additions.ts'

const object = (properties: Record<string, Schema>, required: string[] = []): Schema => ({
  type: 'object',
  properties,
  required,
})
const text: Schema = { type: 'string' }
const list = (items: Schema, maxItems: number): Schema => ({ type: 'array', items, maxItems })

it.each<[string, Schema | undefined, Schema, object[]]>([
  ['nothing in an equal schema', object({ a: text }), object({ a: text }), []],
  ['a kind', undefined, object({ a: text }), [{ path: '' }]],
  ['a field, but not its parts', object({}), object({ a: object({ b: text }) }), [{ path: 'a' }]],
  [
    'a field with the defaults inside it',
    object({}),
    object({ a: { ...object({ b: { ...text, default: 'x' } }), default: {} } }),
    [{ path: 'a', default: { b: 'x' } }],
  ],
  [
    'a value',
    object({ a: { enum: ['x'] } }),
    object({ a: { enum: ['x', 'y'] } }),
    [{ path: 'a', value: 'y' }],
  ],
  ['an optional field', object({ a: text }, ['a']), object({ a: text }), [{ path: 'a', optional: true }]],
  [
    'a longer list, and a field of its items',
    object({ a: list(object({}), 1) }),
    object({ a: list(object({ b: text }), 2) }),
    [{ path: 'a', maxItems: 1 }, { path: 'a[].b' }],
  ],
])('finds %s', (_, before, after, additions) => {
  expect(findAdditions(before, after)).toEqual(additions)
})
