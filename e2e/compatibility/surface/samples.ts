// Generates reproducible samples for a schema. Favors the limits, strings and patterns in the CEL rules.
import * as fc from 'fast-check'
import { xorshift128plus } from 'pure-rand/generator/xorshift128plus'

import { type Schema, isFields } from '#crds/validation/schema.ts'
import { validateStructure } from '#crds/validation/structure.ts'
import { validateRules } from '#crds/validation/rules.ts'

const SAMPLES = 3000
const SEED = 1
/** One sample in this many favors small and extreme values. */
const BIAS = 4
const MAX_TEXT_LENGTH = 5000
const MAX_LIST_LENGTH = 130

/** Field names and literals extracted from the rules. */
interface Hints {
  readonly words: ReadonlySet<string>
  readonly texts: readonly string[]
  /** Includes each number's neighbors, to test both sides of a limit. */
  readonly numbers: readonly number[]
  readonly patterns: readonly string[]
}

/** Sampled objects contain only the fields that `rules` mention. Samples need not satisfy `rules`. */
export function sampleValues(schema: Schema, rules: readonly string[]): unknown[] {
  return draw(arbitraryValue(schema, extractHints(rules)))
}

export function sampleMatches(pattern: string): string[] {
  return draw(arbitraryMatch(pattern))
}

export function findFieldNames(rules: readonly string[]): ReadonlySet<string> {
  return extractHints(rules).words
}

/** A synchronous replacement for `fc.sample`. Building an object's arbitrary requires samples of its fields. */
function draw<Value>(arbitrary: fc.Arbitrary<Value>): Value[] {
  const random = new fc.Random(xorshift128plus(SEED))
  return Array.from({ length: SAMPLES }, () => arbitrary.generate(random, BIAS).value)
}

/** By pattern. Building one can take as long as drawing all samples from it. */
const matchArbitraries = new Map<string, fc.Arbitrary<string>>()

function arbitraryMatch(pattern: string): fc.Arbitrary<string> {
  const sizes = ['xsmall', 'small', 'medium'] as const
  const arbitrary =
    matchArbitraries.get(pattern) ??
    fc.oneof(...sizes.map((size) => fc.stringMatching(new RegExp(pattern), { size })))
  matchArbitraries.set(pattern, arbitrary)
  return arbitrary
}

function extractHints(rules: readonly string[]): Hints {
  const all = rules.join('\n')
  const found = (pattern: RegExp, text: string): string[] =>
    [...text.matchAll(pattern)].map(([, part = '']) => part)
  const withoutPatterns = all.replaceAll(/\br'[^']*'/g, '')
  return {
    words: new Set(found(/\.(\w+)/g, withoutPatterns)),
    texts: found(/'([^']*)'/g, withoutPatterns),
    numbers: [0, 1, ...found(/\b(\d+(?:\.\d+)?)/g, withoutPatterns).map(Number)].flatMap((number) => [
      number - 1,
      number / 2,
      number,
      number + 1,
    ]),
    patterns: found(/matches\(r?'([^']*)'\)/g, all),
  }
}

function arbitraryValue(schema: Schema, hints: Hints): fc.Arbitrary<unknown> {
  if (schema.enum) return fc.constantFrom(...schema.enum)
  if (schema.type === 'boolean') return fc.boolean()
  if (schema.type === 'array') return arbitraryArray(schema, hints)
  if (schema.type === 'object') return arbitraryObject(schema, hints)
  const key = JSON.stringify([{ ...schema, description: '' }, hints.texts, hints.numbers, hints.patterns])
  const values = scalarArbitraries.get(key) ?? arbitraryValidScalar(schema, hints)
  scalarArbitraries.set(key, values)
  return values
}

/** By schema and hints. Most rules and releases share their fields. */
const scalarArbitraries = new Map<string, fc.Arbitrary<unknown>>()

/** A parent's rules only see values that pass the field's own validation. */
function arbitraryValidScalar(schema: Schema, hints: Hints): fc.Arbitrary<unknown> {
  const candidates = draw(arbitraryScalar(schema, hints))
  const invalid = new Set([...new Set(candidates)].filter((value) => !isValid(schema, value)))
  const valid = candidates.filter((value) => !invalid.has(value))
  return fc.constantFrom(...(valid.length > 0 ? valid : candidates))
}

function isValid(schema: Schema, value: unknown): boolean {
  return [...validateStructure(schema, value, ''), ...validateRules(schema, value, undefined)].length === 0
}

function arbitraryScalar(schema: Schema, hints: Hints): fc.Arbitrary<unknown> {
  const limits = [schema.minimum, schema.maximum].filter((limit) => limit !== undefined)
  const numbers = [...hints.numbers, ...limits]
  const integers = fc.constantFrom(...numbers.map(Math.round))
  if (schema.type === 'integer') return integers
  if (schema.type === 'number') return fc.constantFrom(...numbers)
  const texts = arbitraryString(schema, hints)
  return schema.type === 'string' ? texts : fc.oneof(integers, texts)
}

function arbitraryString(schema: Schema, hints: Hints): fc.Arbitrary<string> {
  const own = extractHints((schema['x-kubernetes-validations'] ?? []).map(({ rule }) => rule))
  const patterns = [...hints.patterns, ...own.patterns, ...(schema.pattern ? [schema.pattern] : [])]
  const pieces = fc.constantFrom('a', 'b', ...hints.texts, ...own.texts)
  const lengths = [...hints.numbers, schema.maxLength ?? 0].filter((n) => n >= 0 && n <= MAX_TEXT_LENGTH)
  return fc.oneof(
    pieces,
    fc.array(pieces, { maxLength: 4 }).map((parts) => parts.join('')),
    fc.constantFrom(...lengths).map((length) => 'a'.repeat(length)),
    fc.string(),
    ...patterns.map(arbitraryMatch),
  )
}

function arbitraryArray({ items = {}, minItems = 0, maxItems = MAX_LIST_LENGTH }: Schema, hints: Hints) {
  const item = arbitraryValue(items, hints)
  const lengths = [minItems, 2, 3, ...hints.numbers.map(Math.round)].filter(
    (length) => length >= minItems && length <= Math.min(maxItems, MAX_LIST_LENGTH),
  )
  return fc.oneof(...lengths.map((length) => fc.array(item, { minLength: length, maxLength: length })))
}

function arbitraryObject(schema: Schema, hints: Hints): fc.Arbitrary<unknown> {
  const { properties = {}, additionalProperties, required = [] } = schema
  if (isFields(additionalProperties)) {
    const keys = arbitraryString({}, hints)
    return fc.dictionary(keys, arbitraryValue(additionalProperties, hints), {
      maxKeys: 3,
      noNullPrototype: true,
    })
  }
  const fields = Object.entries(properties)
    .filter(([name]) => hints.words.has(name))
    .map(([name, field]) => {
      const values = arbitraryValue(field, hints)
      return [name, required.includes(name) ? values : fc.option(values, { freq: 3 })] as const
    })
  return fc.record(Object.fromEntries(fields), { noNullPrototype: true })
}
