// The metadata validation that the API server applies to every kind; it is not part of the CRDs.
import { openApiSchema } from '../definition.ts'
import { LabelSelector } from '../common/kubernetes.ts'
import type { FieldError, Fields, Schema } from './schema.ts'

const { maxProperties: _ofSelectorsOnly, ...labels } = openApiSchema(
  LabelSelector.shape.matchLabels,
) as Schema
const annotations: Schema = { ...labels, additionalProperties: { type: 'string' } }
const text: Schema = { type: 'string' }
const list: Schema = { type: 'array' }

const userFields = {
  name: text,
  generateName: text,
  namespace: text,
  labels,
  annotations,
  finalizers: list,
  ownerReferences: list,
}

/** The server sets these fields. Users may apply the output of `kubectl get --output=yaml`, which has them. */
const server = {
  uid: text,
  resourceVersion: text,
  generation: { type: 'integer' },
  creationTimestamp: text,
  deletionTimestamp: text,
  deletionGracePeriodSeconds: { type: 'integer' },
  managedFields: list,
  selfLink: text,
} satisfies Record<string, Schema>

export const METADATA: Schema = { type: 'object', properties: { ...userFields, ...server } }

/** Resolves generateName as the API server does: the prefix plus five characters, at most 63 in total. */
export function withGeneratedName(metadata: Fields): Fields {
  const { name = '', generateName = '' } = metadata
  return name === '' && typeof generateName === 'string' && generateName !== ''
    ? { ...metadata, name: `${generateName.slice(0, 58)}${RANDOM}` }
    : metadata
}

const RANDOM = '00000'
const MAX_NAME_LENGTH = 253
const SUBDOMAIN = '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'
const NOT_A_SUBDOMAIN =
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with " +
  `an alphanumeric character (e.g. 'example.com', regex used for validation is '${SUBDOMAIN}')`

export function* validateName({ name = '' }: Fields): Generator<FieldError> {
  const path = 'metadata.name'
  const invalid = `Invalid value: ${JSON.stringify(name)}: `
  if (name === '') yield { path, text: 'Required value: name or generateName is required', blocksRules: true }
  else if (typeof name !== 'string') return
  else if (name.length > MAX_NAME_LENGTH) {
    yield { path, text: `${invalid}must be no more than ${MAX_NAME_LENGTH} characters` }
  } else if (!new RegExp(`^${SUBDOMAIN}$`).test(name)) yield { path, text: `${invalid}${NOT_A_SUBDOMAIN}` }
}
