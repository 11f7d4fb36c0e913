// Checks whether a changed pattern or CEL rule rejects samples that the release accepted. Also reports a breaking
// change if the release accepts too few samples for a comparison.
import { pruneAndDefault } from '#crds/validation/prune-and-default.ts'
import { validateRules } from '#crds/validation/rules.ts'
import { isFields, type Schema } from '#crds/validation/schema.ts'

import { findFieldNames, sampleMatches, sampleValues } from './samples.ts'

const MIN_ACCEPTED = 30

/** Releases share most fields, so a rule is compared only once for equal ones. */
const lossesByRule = new Map<string, string[]>()

export function checkPattern(before: Schema, after: Schema): string[] {
  const { pattern } = after
  if (pattern === undefined || pattern === before.pattern) return []
  const accepted = before.enum ?? sampleMatches(before.pattern ?? '^.*$')
  const expression = new RegExp(pattern)
  const lost = accepted.filter((value) => typeof value === 'string' && !expression.test(value))
  return lost.length === 0
    ? []
    : [`the pattern ${pattern} rejects ${formatShortest(lost)}, which was accepted`]
}

export function checkRules(before: Schema, after: Schema): string[] {
  const released = getRules(before)
  const present = getRules(after)
  const replaced = released.filter((rule) => !present.includes(rule))
  return present
    .filter((rule) => !released.includes(rule) && !needsNewField(rule, before, after))
    .filter((rule) => !guardsImmutableField(rule, before))
    .flatMap((rule) => {
      // Ignore unchanged rules: they refer to other fields, which the samples do not contain.
      const related = replaced.filter((old) => replaced.length === 1 || shareFields(old, rule))
      const fields = findFieldNames([rule, ...related])
      const named = [before, after].map((schema) => pickFields(schema, fields))
      const key = JSON.stringify([rule, related, named])
      const losses = lossesByRule.get(key) ?? compareRule(rule, related, before, after)
      lossesByRule.set(key, losses)
      return losses
    })
}

function compareRule(rule: string, related: readonly string[], before: Schema, after: Schema): string[] {
  const fields = findFieldNames([rule, ...related])
  const accepted = sampleChanges(before, [rule, ...related]).filter(createCheck(before, related, fields))
  if (accepted.length < MIN_ACCEPTED) return [`too few accepted values were found to test the rule ${rule}`]
  const isAccepted = createCheck(after, [rule], fields)
  const lost = accepted.filter((change) => !isAccepted(change))
  if (lost.length === 0) return []
  return [`the rule ${rule} rejects ${formatShortest(lost.map(({ value }) => value))}, which was accepted`]
}

/** The part of a schema on which the comparison of a rule depends: the named fields, with the rules of scalars. */
function pickFields(schema: Schema, fields: ReadonlySet<string>): unknown {
  const { properties, items, additionalProperties } = schema
  if (!properties && !items && !isFields(additionalProperties)) return schema
  const named = Object.entries(properties ?? {}).filter(([name]) => fields.has(name))
  return {
    ...schema,
    'x-kubernetes-validations': [],
    properties: named.map(([name, field]) => [name, pickFields(field, fields)]),
    items: items && pickFields(items, fields),
    additionalProperties: isFields(additionalProperties)
      ? pickFields(additionalProperties, fields)
      : additionalProperties,
  }
}

/** Whether the rule holds whenever a field is absent that the release lacks and that has no default. */
function needsNewField(rule: string, before: Schema, after: Schema): boolean {
  // Only the conditional operator binds less tightly than ||.
  const [, field] = /^!has\(self\.(\w+)\) \|\| [^?]*$/.exec(rule) ?? []
  if (field === undefined || before.properties?.[field]) return false
  const added = after.properties?.[field]
  return added !== undefined && added.default === undefined
}

/** Whether the rule accepts a field of the spec as long as it is unchanged, and the release could not change it either. */
function guardsImmutableField(rule: string, before: Schema): boolean {
  const [, field] =
    /^\(has\(self\.spec\.([\w.]+)\) && has\(oldSelf\.spec\.\1\) && self\.spec\.\1 == oldSelf\.spec\.\1\b/.exec(
      rule,
    ) ?? []
  const spec = before.properties?.['spec']
  if (field === undefined || !spec) return false
  const comparison = new RegExp(`== oldSelf(\\.spec)?\\.${field}\\b`)
  return (
    !spec.properties?.[field] ||
    [...getRules(before), ...getRules(spec)].some((each) => comparison.test(each))
  )
}

interface Change {
  readonly value: unknown
  /** The stored value, for rules with `oldSelf`. */
  readonly stored: unknown
}

const hasDuplicates = (value: unknown): boolean => Array.isArray(value) && new Set(value).size < value.length

/** Generates sample updates. Half of them leave the stored value unchanged. */
function sampleChanges(schema: Schema, rules: readonly string[]): Change[] {
  const values = sampleValues({ ...schema, 'x-kubernetes-validations': [] }, rules).filter(
    (value) => schema['x-kubernetes-list-type'] !== 'set' || !hasDuplicates(value),
  )
  return values.map((value, index) => ({ value, stored: values[index - (index % 2)] }))
}

/** Evaluates `rules` after applying defaults, as the API server does. Nested rules are compared at their own level. */
function createCheck(
  schema: Schema,
  rules: readonly string[],
  fields: ReadonlySet<string>,
): (change: Change) => boolean {
  const only = {
    ...reduceSchema(schema, fields),
    'x-kubernetes-validations': rules.map((rule) => ({ rule, message: '' })),
  }
  const isTransition = rules.some((rule) => rule.includes('oldSelf'))
  // Most rules name few fields with few values, so most samples are repeats.
  const verdicts = new Map<string, boolean>()
  const check = ({ value, stored }: Change): boolean => {
    const oldSelf = isTransition ? pruneAndDefault(only, stored, '', []) : undefined
    return validateRules(only, pruneAndDefault(only, value, '', []), oldSelf).next().done === true
  }
  return (change) => {
    const key = JSON.stringify(isTransition ? change : change.value)
    const verdict = verdicts.get(key) ?? check(change)
    verdicts.set(key, verdict)
    return verdict
  }
}

/** Drops all rules, and the fields that the rules under test do not name: defaulting those would dominate the run time. */
function reduceSchema(schema: Schema, fields: ReadonlySet<string>): Schema {
  const { properties, items, additionalProperties } = schema
  const named = Object.entries(properties ?? {}).filter(([name]) => fields.has(name))
  return {
    ...schema,
    'x-kubernetes-validations': [],
    ...(properties && {
      properties: Object.fromEntries(named.map(([name, field]) => [name, reduceSchema(field, fields)])),
    }),
    ...(items && { items: reduceSchema(items, fields) }),
    ...(isFields(additionalProperties) && {
      additionalProperties: reduceSchema(additionalProperties, fields),
    }),
  }
}

function getRules(schema: Schema): string[] {
  return (schema['x-kubernetes-validations'] ?? []).map(({ rule }) => rule)
}

/** A rule that names no field applies to the whole value, so it overlaps with every rule. */
function shareFields(one: string, other: string): boolean {
  const fieldsIn = (rule: string): string[] =>
    [...rule.matchAll(/\bself\.(\w+)\b(?!\()/g)].map(([, name = '']) => name)
  const first = fieldsIn(one)
  const second = fieldsIn(other)
  return first.length === 0 || second.length === 0 || first.some((name) => second.includes(name))
}

function formatShortest(values: readonly unknown[]): string {
  const withoutNull = (_: string, part: unknown): unknown => part ?? undefined
  const texts = values.map((value) => JSON.stringify(value, withoutNull))
  return texts.sort((a, b) => a.length - b.length)[0] ?? ''
}
