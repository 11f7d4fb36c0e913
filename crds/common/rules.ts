// Helpers for schemas with CEL validation rules. Error messages show the given value and what was expected.
import * as z from 'zod'

export interface Rule {
  rule: string
  message: string
  messageExpression?: string
  fieldPath?: string
  reason?: 'FieldValueRequired'
}

export interface RuleOptions {
  /** The field to report, such as `.sgd`. The path is relative to the object that has the rule. */
  fieldPath?: string
  /** CEL expression for the given value, shown before the message. */
  value?: string
}

export function rule(expression: string, message: string, options: RuleOptions = {}): Rule {
  const { fieldPath, value } = options
  return {
    rule: expression,
    message,
    ...(value === undefined
      ? {}
      : // eslint-disable-next-line tributary/no-message-parsing -- only escapes quotes
        { messageExpression: `'"' + ${value} + '": ${message.replaceAll("'", "\\'")}'` }),
    ...(fieldPath === undefined ? {} : { fieldPath }),
  }
}

export const validations = (...rules: Rule[]): { 'x-kubernetes-validations': Rule[] } => ({
  'x-kubernetes-validations': rules,
})

/** Requires a field unless the CEL expression `exempt` holds. The error is a "Required value", as from a schema. */
export const required = (field: string, exempt: string, message: string): Rule => ({
  ...rule(`has(self.${field}) || ${exempt}`, message, { fieldPath: `.${field}` }),
  reason: 'FieldValueRequired',
})

export const celList = (texts: readonly string[]): string =>
  `[${texts.map((text) => `'${text}'`).join(', ')}]`

/** A string that must match a pattern. The error describes the expected format instead of quoting the pattern. */
export function patternString(pattern: RegExp, maxLength: number, what: string): z.ZodString {
  return z
    .string()
    .max(maxLength)
    .regex(pattern, `must be ${what}`)
    .meta(validations(rule(`self.matches(r'${pattern.source}')`, `must be ${what}`, { value: 'self' })))
}

export const seconds = (minimum: number, maximum: number): z.ZodInt => z.int().min(minimum).max(maximum)

/**
 * Metadata for a list of distinct numbers. It cannot be a list of type set: the API server finds a set of type number
 * unequal to itself if it has a whole number, so an immutable one would block every write to its object.
 */
export const DISTINCT_NUMBERS = validations(
  // A nested comprehension would take seconds for the largest Statistics task.
  rule('self.all(x, self.indexOf(x) == self.lastIndexOf(x))', 'must not have the same number twice'),
)

export const ORDERED_RANGE = rule(
  '!has(self.minimum) || !has(self.maximum) || self.minimum <= self.maximum',
  'must not be greater than maximum',
  { fieldPath: '.minimum' },
)
