// Builds the CEL rules for immutable fields. A rollback makes the API server drop the fields that the older CRD lacks,
// so these may be set while they are absent. A dropped field looks like one that was never set, and only the hub knows
// the difference. Such a field can therefore also be removed, but only while the object reports the hub's rejection.
import { isUnchanged, type Rule, rule } from '../common/rules.ts'
import type { Schema } from '../validation/schema.ts'
import { isNewField, listAdditions } from './additions.ts'

/** The immutable fields of a spec. The value is a CEL expression under which the field may change anyway, or ''. */
export type ImmutableFields = Readonly<Record<string, string>>

const IS_REJECTED =
  "(has(oldSelf.status) && has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.reason == 'HubRejected'))"

/** The rules apply to the whole object, because they read its status. */
export function buildImmutableRules(kind: string, spec: Schema, fields: ImmutableFields = {}): Rule[] {
  const droppable = listAdditions(kind).flatMap((addition) => (isNewField(addition) ? addition.path : []))
  return Object.entries(fields).flatMap(([name, exemption]) => {
    const path = `spec.${name}`
    const clauses = compareField(spec.properties?.[name] ?? {}, path, droppable)
    // The API server limits the cost of each rule, and one pass over the largest nested list takes a fifth of that.
    const { cheap = [], costly = [] } = Object.groupBy(clauses, (clause) =>
      clause.includes('.map(item1,') ? 'costly' : 'cheap',
    )
    return [cheap.map((clause) => `(${clause})`).join(' && '), ...costly].map((expression) =>
      rule(
        [isUnchanged(path), exemption, expression].flatMap((part) => (part ? `(${part})` : [])).join(' || '),
        `${name} cannot be changed: create another ${kind}`,
        { fieldPath: `.${path}` },
      ),
    )
  })
}

const hasBelow = (path: string, droppable: readonly string[]): boolean =>
  droppable.some((each) => each.startsWith(`${path}.`) || each.startsWith(`${path}[]`))

/** Returns clauses that must all hold. */
function compareField(schema: Schema, path: string, droppable: readonly string[]): string[] {
  const now = `has(self.${path})`
  const before = `has(oldSelf.${path})`
  return [
    droppable.includes(path) ? `${now} || !${before} || ${IS_REJECTED}` : `${now} == ${before}`,
    ...compareValue(schema, path, droppable).map((clause) => `!${now} || !${before} || ${clause}`),
  ]
}

function compareValue(schema: Schema, path: string, droppable: readonly string[]): string[] {
  if (!hasBelow(path, droppable)) return [`self.${path} == oldSelf.${path}`]
  if (!schema.items) {
    const fields = Object.entries(schema.properties ?? {})
    return fields.flatMap(([name, field]) => compareField(field, `${path}.${name}`, droppable))
  }
  // CEL cannot pair the items of two lists, so each field is compared across all items. A rollback drops it from all.
  return listLeaves(schema, path, droppable).map((leaf) => {
    const visit = (root: string, until: string, visitor: Visitor): string =>
      walk(`${root}.${path}`, until.slice(path.length).match(/\[\]|\w+/g) ?? [], visitor)
    const collect = leaf.isSet ? { ...COLLECT, leaf: (set: string) => `${set}.map(each, each)` } : COLLECT
    const exemptions = droppable
      .filter(
        (each) =>
          each.length > path.length &&
          `${leaf.path}.`.replaceAll('[]', '.').startsWith(`${each}.`.replaceAll('[]', '.')),
      )
      .map(
        (each) => `${visit('oldSelf', each, ABSENT)} || (${IS_REJECTED} && ${visit('self', each, ABSENT)})`,
      )
    const isEqual = `${visit('self', leaf.path, collect)} == ${visit('oldSelf', leaf.path, collect)}`
    return [isEqual, ...exemptions].join(' || ')
  })
}

/** The largest parts of a value that have no droppable field inside. */
function listLeaves(
  schema: Schema,
  path: string,
  droppable: readonly string[],
): { path: string; isSet: boolean }[] {
  if (!hasBelow(path, droppable)) return [{ path, isSet: schema['x-kubernetes-list-type'] === 'set' }]
  if (schema.items) return listLeaves(schema.items, `${path}[]`, droppable)
  const fields = Object.entries(schema.properties ?? {})
  return fields.flatMap(([name, field]) => listLeaves(field, `${path}.${name}`, droppable))
}

interface Visitor {
  readonly macro: 'map' | 'all'
  readonly leaf: (value: string) => string
  readonly missing: string
}

/** Collects the values in order. CEL ignores the order of sets, but not that of the results of map(). */
const COLLECT: Visitor = { macro: 'map', leaf: (value) => `[${value}]`, missing: '[]' }
const ABSENT: Visitor = { macro: 'all', leaf: () => 'false', missing: 'true' }

/** @param steps names of fields, and `[]` for the items of a list */
function walk(value: string, [step, ...rest]: readonly string[], visitor: Visitor, depth = 0): string {
  if (step === undefined) return visitor.leaf(value)
  if (step === '[]')
    return `${value}.${visitor.macro}(item${depth}, ${walk(`item${depth}`, rest, visitor, depth + 1)})`
  return `(has(${value}.${step}) ? ${walk(`${value}.${step}`, rest, visitor, depth)} : ${visitor.missing})`
}
