// Builds the CEL rules for immutable fields. The API server compares them after it has filled in the defaults. The
// rules accept the revert of every edit that they accept.
import type { Schema } from '../validation/schema.ts'
import { type Rule, rule } from './rules.ts'

/** Defaults that an earlier CRD stored. They may be removed and added, because they apply either way. */
export interface FormerDefaults {
  /** CEL: the object is of that time. This must not change. */
  readonly when: string
  /** By path in the spec. */
  readonly values: Readonly<Record<string, string | number>>
}

/**
 * The rules apply to the whole object. They reject adding, changing and removing a field, or anything inside it.
 * @param fields paths in the spec, such as `hierarchy.type`; every object must have the parent of each
 */
export function buildImmutableRules(
  kind: string,
  spec: Schema,
  fields: readonly string[] = [],
  former?: FormerDefaults,
): Rule[] {
  return fields.map((field) => {
    const now = `self.spec.${field}`
    const before = `oldSelf.spec.${field}`
    const schema = field.split('.').reduce((parent, name) => parent.properties?.[name] ?? {}, spec)
    const loosely = former && compareExcept(former.values, schema, field)
    const comparisons = [
      loosely ? `(${now} == ${before} || (${former.when} && ${loosely}))` : `${now} == ${before}`,
      ...listOrders(schema).map((project) => `${project(now)} == ${project(before)}`),
    ]
    return rule(
      `(has(${now}) && has(${before}) && ${comparisons.join(' && ')}) || (!has(${now}) && !has(${before}))`,
      `${field} cannot be changed: create another ${kind}`,
      { fieldPath: `.spec.${field}` },
    )
  })
}

/** Compares an object field by field, with the defaults filled in. Undefined if none of them is inside it. */
function compareExcept(defaults: FormerDefaults['values'], schema: Schema, path: string): string | undefined {
  if (!Object.keys(defaults).some((each) => each.startsWith(`${path}.`))) return undefined
  const comparisons = Object.entries(schema.properties ?? {}).map(([name, inner]) => {
    const field = `${path}.${name}`
    const now = `self.spec.${field}`
    const before = `oldSelf.spec.${field}`
    const fill = (value: string): string => `(has(${value}) ? ${value} : ${JSON.stringify(defaults[field])})`
    if (field in defaults) return `${fill(now)} == ${fill(before)}`
    const equal = compareExcept(defaults, inner, field) ?? `${now} == ${before}`
    return `(has(${now}) ? has(${before}) && ${equal} : !has(${before}))`
  })
  return comparisons.join(' && ')
}

/** Takes a CEL expression, and returns one for a part of its value. */
type Projection = (value: string) => string

/**
 * Returns the order of each set and map-type list inside a value. The API server ignores that order when it compares
 * such lists, but not when it compares the results of map(). The hub and the nodes depend on the order.
 */
function listOrders(schema: Schema, depth = 0): Projection[] {
  const { items, properties = {} } = schema
  if (!items)
    return Object.entries(properties).flatMap(([name, field]) =>
      listOrders(field, depth).map(
        (inner) => (value: string) => `(has(${value}.${name}) ? ${inner(`${value}.${name}`)} : [])`,
      ),
    )
  const item = `item${depth}`
  const keys = (schema['x-kubernetes-list-map-keys'] ?? []).map((key) => `${item}.${key}`)
  const parts = [
    ...(schema['x-kubernetes-list-type'] === 'set' ? [item] : keys),
    ...listOrders(items, depth + 1).map((inner) => inner(item)),
  ]
  return parts.map((part) => (value) => `${value}.map(${item}, ${part})`)
}
