// Recursively applies a CRD's x-kubernetes-validations rules to an object. A rule that cannot be evaluated is reported
// as an error that quotes the rule.
import type { Rule } from '../rules.ts'
import { evaluate } from './cel.ts'
import { below, isFields, schemaOf, type Fault, type Fields, type Schema } from './schema.ts'
import { keyOf } from './structure.ts'

/** @param before the stored value, if any; transition rules (oldSelf) apply only when it exists */
export function* ruleFaults(schema: Schema, value: unknown, before: unknown, path = ''): Generator<Fault> {
  const values = {
    self: typed(schema, value),
    ...(before === undefined ? {} : { oldSelf: typed(schema, before) }),
  }
  for (const rule of schema['x-kubernetes-validations'] ?? []) yield* faultOf(rule, values, path)
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) {
      yield* ruleFaults(schema.items ?? {}, item, sameItem(schema, before, item), `${path}[${index}]`)
    }
  } else if (isFields(value)) {
    for (const [name, part] of Object.entries(value)) {
      const old = isFields(before) && Object.hasOwn(before, name) ? before[name] : undefined
      yield* ruleFaults(schemaOf(schema, name) ?? {}, part, old, placeOf(schema, name, path))
    }
  }
}

/** Rule errors write map keys in brackets. */
const placeOf = ({ properties }: Schema, name: string, path: string): string =>
  properties ? below(path, name) : `${path}[${name}]`

/** Finds the old version of an item. Only items of map-type lists can be correlated across an update. */
function sameItem(schema: Schema, before: unknown, item: unknown): unknown {
  if (schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(before)) return undefined
  const key = JSON.stringify(keyOf(schema, item))
  return before.find((old) => JSON.stringify(keyOf(schema, old)) === key)
}

interface Values {
  self: unknown
  oldSelf?: unknown
}

function* faultOf(rule: Rule, values: Values, path: string): Generator<Fault> {
  if (/\boldSelf\b/.test(rule.rule) && !('oldSelf' in values)) return
  const { fieldPath = '' } = rule
  const place = path === '' ? fieldPath.slice(1) : `${path}${fieldPath}`
  try {
    if (evaluate(rule.rule, values) === true) return
  } catch (error) {
    const [reason = ''] = String(error instanceof Error ? error.message : error).split('\n')
    yield {
      path: place,
      text: `Invalid value: the rule ${JSON.stringify(rule.rule)} cannot be evaluated: ${reason}`,
    }
    return
  }
  yield { path: place, text: `Invalid value: ${messageOf(rule, values)}` }
}

/**
 * A messageExpression includes the value itself. If it fails, falls back to the plain message, as the API server does.
 */
function messageOf({ message, messageExpression }: Rule, values: Values): string {
  const plain = `${shownValue(values.self)}${message}`
  if (messageExpression === undefined) return plain
  try {
    return String(evaluate(messageExpression, values))
  } catch {
    return plain
  }
}

/** Objects and lists are omitted. */
function shownValue(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return `${JSON.stringify(value)}: `
    case 'number':
    case 'bigint':
    case 'boolean':
      return `${String(value)}: `
    default:
      return ''
  }
}

/** CEL distinguishes 1 from 1.0, so fields that the schema declares as integers become bigint. */
function typed(schema: Schema, value: unknown): unknown {
  const isWhole = schema.type === 'integer' || schema['x-kubernetes-int-or-string']
  if (isWhole && typeof value === 'number') return BigInt(value)
  if (Array.isArray(value)) return value.map((item) => typed(schema.items ?? {}, item))
  return isFields(value) ? typedFields(schema, value) : value
}

function typedFields(schema: Schema, value: Fields): Fields {
  return Object.fromEntries(
    Object.entries(value).map(([name, part]) => [name, typed(schemaOf(schema, name) ?? {}, part)]),
  )
}
