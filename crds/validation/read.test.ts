import { expect, it } from 'vitest'
import { readManifests } from './read.ts'

const read = (text: string): unknown[] => readManifests(Buffer.from(text))
/** A "billion laughs" document: each list references the previous one nine times. */
const doubling = ['b', 'c', 'd', 'e', 'f']
  .map((name, index, names) => `${name}: &${name} [${`*${names[index - 1] ?? 'a'}, `.repeat(9)}]\n`)
  .join('')
const object = 'apiVersion: v1\nkind: ConfigMap\n'

it('reads multiple documents, empty documents, List objects and JSON', () => {
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [{ apiVersion: 'v1', kind: 'Pod' }] })
  expect(read(`---\n${object}---\n# nothing\n---\n${list}\n`)).toEqual([
    { apiVersion: 'v1', kind: 'ConfigMap' },
    { apiVersion: 'v1', kind: 'Pod' },
  ])
})

it('parses `yes` and `on` as true, and keeps dates and times as strings, as kubectl does', () => {
  expect(read(`${object}data: { a: yes, b: on, c: 12:30:45, d: 2026-01-02, e: 010 }`)).toEqual([
    { apiVersion: 'v1', kind: 'ConfigMap', data: { a: true, b: true, c: '12:30:45', d: '2026-01-02', e: 8 } },
  ])
})

it.each([
  {
    name: 'a duplicate key',
    text: `${object}kind: Pod`,
    says: 'duplicate key "kind" at line 3',
  },
  { name: 'invalid YAML', text: `${object}]`, says: 'at line 3, column 1' },
  { name: 'a plain string', text: 'hello', says: 'a document is not an object with apiVersion and kind' },
  { name: 'an object without kind', text: 'apiVersion: v1', says: 'an object has no kind' },
  {
    name: 'excessive nesting',
    text: `a: ${'['.repeat(10_000)}`,
    says: 'its lists and objects are nested too deeply',
  },
  {
    name: 'exponential alias expansion',
    text: `a: &a [1, 1]\n${doubling}`,
    says: 'Excessive alias count',
  },
])('rejects $name', ({ text, says }) => {
  expect(() => read(text)).toThrow(says)
})

it('rejects invalid UTF-8', () => {
  expect(() => readManifests(Buffer.from('kind: Pod', 'utf16le').fill(0xff, 0, 2))).toThrow(
    'it is not valid UTF-8',
  )
})
