// The schema comparison must report every kind of breaking change and no compatible change.
import { describe, expect, it } from 'vitest'

import { type Schema, findBreakingChanges } from './schemas.ts'

const object = (properties: Record<string, Schema>, more: Schema = {}): Schema => ({
  type: 'object',
  properties,
  ...more,
})
const rules = (...texts: string[]): Schema => ({
  'x-kubernetes-validations': texts.map((rule) => ({ rule })),
})

describe('findBreakingChanges', () => {
  it.each<{ name: string; before: Schema; after: Schema; lost: string }>([
    {
      name: 'a removed field',
      before: object({ a: { type: 'string' } }),
      after: object({}),
      lost: '.a: the field does not exist any more',
    },
    {
      name: 'a removed enum value',
      before: object({ a: { enum: ['x', 'y'] } }),
      after: object({ a: { enum: ['y'] } }),
      lost: '.a: enum "x" is not accepted any more',
    },
    {
      name: 'a changed type',
      before: { type: 'number' },
      after: { type: 'integer' },
      lost: '(root): type "number" is not accepted any more',
    },
    {
      name: 'a lower maximum in a nested schema',
      before: object({ a: { items: { maximum: 9 } } }),
      after: object({ a: { items: { maximum: 8 } } }),
      lost: '.a[]: maximum was 9 and is 8',
    },
    {
      name: 'a new minimum',
      before: {},
      after: { minimum: 1 },
      lost: '(root): minimum was not set and is 1',
    },
    {
      name: 'a length limit below a former enum value',
      before: { enum: ['x', 'long'] },
      after: { maxLength: 3 },
      lost: '(root): maxLength was 4 and is 3',
    },
    {
      name: 'a changed default',
      before: { default: 1 },
      after: { default: 2 },
      lost: '(root): the default was 1 and is 2',
    },
    {
      name: 'a newly required field',
      before: object({ a: {} }),
      after: object({ a: {} }, { required: ['a'] }),
      lost: '(root): a was optional and is now required',
    },
    {
      name: 'a narrower rule',
      before: object({ a: { type: 'integer' } }, rules('self.a > 0')),
      after: object({ a: { type: 'integer' } }, rules('self.a > 1')),
      lost: '(root): the rule self.a > 1 rejects {"a":1}, which was accepted',
    },
    {
      name: 'additional properties that are no longer allowed',
      before: { additionalProperties: { type: 'string' } },
      after: { additionalProperties: false },
      lost: '{}: nothing is accepted here any more',
    },
    {
      name: 'a new pattern',
      before: {},
      after: { pattern: '^a$' },
      lost: '(root): the pattern ^a$ rejects "", which was accepted',
    },
  ])('reports $name', ({ before, after, lost }) => {
    expect(findBreakingChanges(before, after)).toEqual([lost])
    expect(findBreakingChanges(before, before)).toEqual([])
  })
})

it('reports no breaking change for a more permissive schema', () => {
  const before = object({ a: { enum: ['x'], maximum: 3 }, b: { type: 'integer' } }, { required: ['a'] })
  const after = object(
    { a: { enum: ['x', 'y'] }, b: { type: 'number' }, c: { type: 'integer', default: 1 } },
    { required: ['c'], ...rules('!has(self.c) || self.c > 0') },
  )
  expect(findBreakingChanges(before, after)).toEqual([])
})

it.each([
  { name: 'has a default', added: { type: 'integer', default: 1 }, rule: '!has(self.b) || self.a > 1' },
  {
    name: 'only selects a branch',
    added: { type: 'integer' },
    rule: '!has(self.b) || false ? self.a > 1 : true',
  },
])('checks a rule on a new field that $name', ({ added, rule }) => {
  const before = object({ a: { type: 'integer' } }, { required: ['a'] })
  const after = object({ a: { type: 'integer' }, b: added }, rules(rule))
  expect(findBreakingChanges(before, after).join()).toContain(`the rule ${rule} rejects`)
})

it('accepts a length limit that all former enum values meet', () => {
  expect(findBreakingChanges({ enum: ['x', 'long'] }, { maxLength: 4 })).toEqual([])
})

it('accepts a rule against duplicates only for a list that was a set', () => {
  const list = { type: 'array', items: { type: 'number' } }
  const after = { ...list, ...rules('self.all(x, self.indexOf(x) == self.lastIndexOf(x))') }
  expect(findBreakingChanges({ ...list, 'x-kubernetes-list-type': 'set' }, after)).toEqual([])
  expect(findBreakingChanges(list, after).join()).toContain('which was accepted')
})

const text = (more: Schema): Schema => ({ type: 'string', ...more })
const PAIR = { a: { type: 'integer' }, kind: text({ enum: ['x', 'y'] }) }

describe.each<{ name: string; narrow: Schema; wide: Schema }>([
  {
    name: 'the units in a pattern',
    narrow: text({ pattern: '^[1-9][0-9]*(Mi|Gi)$' }),
    wide: text({ pattern: '^[1-9][0-9]*(Mi|Gi|Ti)$' }),
  },
  {
    name: 'the characters in a pattern',
    narrow: text({ pattern: '^[a-z0-9-]+$' }),
    wide: text({ pattern: '^[a-z0-9_-]+$' }),
  },
  {
    name: 'the length limit in a pattern',
    narrow: text({ pattern: '^[a-z]{1,8}$' }),
    wide: text({ pattern: '^[a-z]{1,9}$' }),
  },
  {
    name: 'a pattern in a rule',
    narrow: text(rules("self.matches(r'^https:[a-z]+$')")),
    wide: text(rules("self.matches(r'^(https|oci):[a-z]+$')")),
  },
  {
    name: 'the length limit in a rule',
    narrow: text(rules('size(self) <= 63')),
    wide: text(rules('size(self) <= 64')),
  },
  {
    name: 'a rule on two fields',
    narrow: object(PAIR, rules("!has(self.a) || (has(self.kind) && self.kind == 'x')")),
    wide: object(PAIR, rules('!has(self.a) || has(self.kind)')),
  },
  {
    name: 'a rule on list items',
    narrow: { type: 'array', items: { type: 'integer' }, ...rules('self.all(n, n < 10)') },
    wide: { type: 'array', items: { type: 'integer' }, ...rules('self.all(n, n <= 10)') },
  },
  {
    name: 'a transition rule',
    narrow: { type: 'integer', ...rules('self == oldSelf') },
    wide: { type: 'integer', ...rules('self >= oldSelf') },
  },
  {
    name: 'alternatives',
    narrow: { anyOf: [{ type: 'integer' }, text({ pattern: '^[0-9]+m$' })] },
    wide: { anyOf: [{ type: 'integer' }, text({ pattern: '^[0-9]+[mk]$' })] },
  },
])('$name', ({ narrow, wide }) => {
  it('may be relaxed without a breaking change', () => {
    expect(findBreakingChanges(narrow, wide)).toEqual([])
  })

  it('cannot be tightened without a breaking change', () => {
    expect(findBreakingChanges(wide, narrow)).toEqual([
      expect.stringMatching(/which was accepted|no alternative/),
    ])
  })
})

it('reports a rule that requires a new field as a breaking change', () => {
  const after = object({ ...PAIR, b: { type: 'integer' } }, rules('!has(self.a) || has(self.b)'))
  expect(findBreakingChanges(object(PAIR), after)).toEqual([expect.stringContaining('which was accepted')])
})

it('reports a changed rule if the release accepted too few samples for a comparison', () => {
  const before = text(rules("self.startsWith('a') && self.endsWith('b') && size(self) == 7"))
  expect(findBreakingChanges(before, text(rules('size(self) > 0')))).toEqual([
    expect.stringContaining('too few'),
  ])
})
