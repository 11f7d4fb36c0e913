// Recursively applies a CRD's CEL rules to an object. A rule that cannot be evaluated is reported as an error.
import type { Rule } from '../common/rules.ts'
import { evaluate } from './cel.ts'
import { joinPath, isFields, getFieldSchema, type FieldError, type Fields, type Schema } from './schema.ts'
import { getItemKey } from './structure.ts'

/** @param before the stored value, if any; transition rules (oldSelf) apply only when it exists */
export function* validateRules(
  schema: Schema,
  value: unknown,
  before: unknown,
  path = '',
): Generator<FieldError> {
  yield* checkOwnRules(schema, value, before, path)
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) {
      yield* validateRules(schema.items ?? {}, item, findOldItem(schema, before, item), `${path}[${index}]`)
    }
  } else if (isFields(value)) {
    for (const [name, part] of Object.entries(value)) {
      const old = isFields(before) && Object.hasOwn(before, name) ? before[name] : undefined
      yield* validateRules(getFieldSchema(schema, name) ?? {}, part, old, childPath(schema, name, path))
    }
  }
}

function* checkOwnRules(
  schema: Schema,
  value: unknown,
  before: unknown,
  path: string,
): Generator<FieldError> {
  const rules = schema['x-kubernetes-validations']
  if (!rules) return
  const values = {
    self: toCelValue(schema, value),
    ...(before === undefined ? {} : { oldSelf: toCelValue(schema, before) }),
  }
  for (const rule of rules) yield* checkRule(rule, values, path)
}

/** The API server writes map keys in brackets in the paths of CEL errors. */
const childPath = ({ properties }: Schema, name: string, path: string): string =>
  properties ? joinPath(path, name) : `${path}[${name}]`

/** Finds the old version of a list item. Old and new items can be matched only in map-type lists. */
function findOldItem(schema: Schema, before: unknown, item: unknown): unknown {
  if (schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(before)) return undefined
  const key = JSON.stringify(getItemKey(schema, item))
  return before.find((old) => JSON.stringify(getItemKey(schema, old)) === key)
}

interface Values {
  self: unknown
  oldSelf?: unknown
}

function* checkRule(rule: Rule, values: Values, path: string): Generator<FieldError> {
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
  const kind = rule.reason === 'FieldValueRequired' ? 'Required value' : 'Invalid value'
  yield { path: place, text: `${kind}: ${formatMessage(rule, values)}` }
}

/** Falls back to the plain message if the messageExpression fails, as the API server does. */
function formatMessage({ message, messageExpression }: Rule, values: Values): string {
  const plain = `${formatValue(values.self)}${message}`
  if (messageExpression === undefined) return plain
  try {
    return String(evaluate(messageExpression, values))
  } catch {
    return plain
  }
}

/** Returns the value as a message prefix, or '' for an object or list. */
function formatValue(value: unknown): string {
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
function toCelValue(schema: Schema, value: unknown): unknown {
  const isWhole = schema.type === 'integer' || schema['x-kubernetes-int-or-string']
  if (isWhole && typeof value === 'number') return BigInt(value)
  if (Array.isArray(value)) return value.map((item) => toCelValue(schema.items ?? {}, item))
  return isFields(value) ? toCelFields(schema, value) : value
}

function toCelFields(schema: Schema, value: Fields): Fields {
  return Object.fromEntries(
    Object.entries(value).map(([name, part]) => [name, toCelValue(getFieldSchema(schema, name) ?? {}, part)]),
  )
}
