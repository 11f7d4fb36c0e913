// Compares two schemas (CRD OpenAPI or chart values) field by field to find breaking changes.
import { isDeepStrictEqual } from 'node:util'

import { checkPattern, checkRules } from './narrowing.ts'

export type Schema = Readonly<Record<string, unknown>>

/** Returns one message per breaking change, prefixed with the field's path. */
export function findBreakingChanges(before: Schema, after: Schema, path = ''): string[] {
  return [
    ...KEYWORDS.flatMap((check) => check(before, after)).map((loss) => `${path || '(root)'}: ${loss}`),
    ...checkProperties(before, after, path),
    ...checkSubschema(before, after, { keyword: 'items', path: `${path}[]` }),
    ...checkSubschema(before, after, { keyword: 'additionalProperties', path: `${path}{}` }),
  ]
}

type Check = (before: Schema, after: Schema) => string[]

const KEYWORDS: readonly Check[] = [
  checkAllowedValues('type', (types) => (types.includes('number') ? [...types, 'integer'] : types)),
  checkAllowedValues('enum'),
  ...['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'].map((name) =>
    checkLimit(name, (before, after) => before === undefined || after > before),
  ),
  ...['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'].map((name) =>
    checkLimit(name, (before, after) => before === undefined || after < before),
  ),
  ...['format', 'multipleOf', 'const', 'not', 'uniqueItems'].map(checkUnchanged),
  ...['oneOf', 'allOf'].map(checkUnchanged),
  checkAlternatives,
  ...['x-kubernetes-list-type', 'x-kubernetes-list-map-keys', 'x-kubernetes-map-type'].map(checkUnchanged),
  checkDefault,
  checkRequired,
  checkPattern,
  checkRules,
  (before, after) =>
    before['nullable'] === true && after['nullable'] !== true ? ['null is not accepted any more'] : [],
]

/** Checks a keyword that lists the accepted values. An absent keyword accepts everything. */
function checkAllowedValues(name: string, alsoAccepted = (values: unknown[]): unknown[] => values): Check {
  return (before, after) => {
    if (after[name] === undefined) return []
    const accepted = alsoAccepted([after[name]].flat())
    if (before[name] === undefined)
      return [`now accepts only ${name} ${JSON.stringify(accepted)}; it was unrestricted`]
    return [before[name]]
      .flat()
      .filter((value) => !accepted.includes(value))
      .map((value) => `${name} ${JSON.stringify(value)} is not accepted any more`)
  }
}

function checkLimit(name: string, isStricter: (before: number | undefined, after: number) => boolean): Check {
  return (before, after) => {
    const [from, to] = [getLimit(before, name), after[name]] as (number | undefined)[]
    if (to === undefined || !isStricter(from, to)) return []
    return [`${name} was ${from ?? 'not set'} and is ${to}`]
  }
}

/** An enum limits the length of a string to that of its longest value. */
function getLimit(schema: Schema, name: string): unknown {
  const values = schema['enum'] as unknown[] | undefined
  if (name !== 'maxLength' || values === undefined) return schema[name]
  return Math.max(...values.map((value) => String(value).length))
}

function checkUnchanged(name: string): Check {
  return (before, after) =>
    after[name] === undefined || isDeepStrictEqual(before[name], after[name])
      ? []
      : [`${name} was ${JSON.stringify(before[name])} and is ${JSON.stringify(after[name])}`]
}

/** Each released `anyOf` alternative must be covered by a single current alternative. */
function checkAlternatives(before: Schema, after: Schema): string[] {
  const present = after['anyOf'] as Schema[] | undefined
  if (!present) return []
  return ((before['anyOf'] ?? [before]) as Schema[])
    .filter((released) => present.every((each) => findBreakingChanges(released, each).length > 0))
    .map((released) => `no alternative accepts all of ${JSON.stringify(released)}`)
}

function checkDefault(before: Schema, after: Schema): string[] {
  const from = before['default']
  const to = after['default']
  return from === undefined || isDeepStrictEqual(from, to)
    ? []
    : [`the default was ${JSON.stringify(from)} and is ${JSON.stringify(to)}`]
}

/** A newly required field is not a breaking change if it has a default. */
function checkRequired(before: Schema, after: Schema): string[] {
  const known = new Set((before['required'] ?? []) as string[])
  return ((after['required'] ?? []) as string[])
    .filter((name) => !known.has(name) && getProperties(after)[name]?.['default'] === undefined)
    .map((name) => `${name} was optional and is now required`)
}

function getProperties(schema: Schema): Record<string, Schema> {
  return (schema['properties'] ?? {}) as Record<string, Schema>
}

function checkProperties(before: Schema, after: Schema, path: string): string[] {
  const others = after['additionalProperties']
  return Object.entries(getProperties(before)).flatMap(([name, field]) => {
    const now = getProperties(after)[name] ?? (typeof others === 'object' ? (others as Schema) : undefined)
    return now
      ? findBreakingChanges(field, now, `${path}.${name}`)
      : [`${path}.${name}: the field does not exist any more`]
  })
}

function checkSubschema(
  before: Schema,
  after: Schema,
  { keyword, path }: { keyword: string; path: string },
): string[] {
  const from = before[keyword]
  const to = after[keyword]
  if (to === undefined || to === true) return []
  if (to === false) return from === false ? [] : [`${path}: nothing is accepted here any more`]
  return findBreakingChanges(typeof from === 'object' ? (from as Schema) : {}, to as Schema, path)
}
