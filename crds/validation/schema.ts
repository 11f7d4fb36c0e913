// The subset of a CRD schema that the validator and the reference read, and helpers to navigate it.
import type { Rule } from '../common/rules.ts'

export interface Schema {
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean'
  readonly description?: string
  readonly default?: unknown
  readonly enum?: readonly unknown[]
  readonly minimum?: number
  readonly exclusiveMinimum?: boolean
  readonly maximum?: number
  readonly exclusiveMaximum?: boolean
  readonly minLength?: number
  readonly maxLength?: number
  readonly pattern?: string
  readonly format?: string
  readonly minItems?: number
  readonly maxItems?: number
  readonly items?: Schema
  readonly maxProperties?: number
  readonly properties?: Readonly<Record<string, Schema>>
  readonly additionalProperties?: Schema
  readonly required?: readonly string[]
  readonly 'x-kubernetes-int-or-string'?: true
  readonly 'x-kubernetes-preserve-unknown-fields'?: true
  readonly 'x-kubernetes-list-type'?: 'set' | 'map' | 'atomic'
  readonly 'x-kubernetes-list-map-keys'?: readonly string[]
  readonly 'x-kubernetes-validations'?: readonly Rule[]
}

export type Fields = Record<string, unknown>

export interface FieldError {
  readonly path: string
  readonly text: string
  /** If set, this error makes the API server skip the object's CEL rules. */
  readonly blocksRules?: true
  readonly hasTooManyItems?: true
  /** An unknown field or value, and those that the schema has in its place. */
  readonly unknown?: { readonly name: string; readonly choices: readonly string[] }
}

export const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Returns undefined for a field that is not in the schema. */
export function getFieldSchema(
  { properties = {}, additionalProperties }: Schema,
  name: string,
): Schema | undefined {
  return Object.hasOwn(properties, name) ? properties[name] : additionalProperties
}

export const joinPath = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`)
