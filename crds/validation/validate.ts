// Validates a manifest offline with the same CRDs and error messages as an API server: first the schema, then the CEL
// rules. Webhooks, quotas and RBAC are not checked.
import { customResourceDefinition } from '../definition.ts'
import { KINDS, type Kind } from '../kinds.ts'
import { API_VERSION, GROUP } from '../common/names.ts'
import { pruneAndDefault } from './prune-and-default.ts'
import { METADATA, withGeneratedName, validateName } from './metadata.ts'
import { validateRules } from './rules.ts'
import { isFields, type FieldError, type Fields, type Schema } from './schema.ts'
import { validateStructure } from './structure.ts'

export interface ValidationResult {
  /** The manifest with all defaults applied. */
  readonly object: Fields
  /** One line per error; empty if an API server would accept the manifest. */
  readonly errors: readonly string[]
  /** The same errors with their details. Each `text` is the whole line. */
  readonly details: readonly FieldError[]
}

export const isTributaryManifest = ({ apiVersion }: Fields): boolean =>
  typeof apiVersion === 'string' && apiVersion.split('/')[0] === GROUP

const NOT_CHECKED =
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation'

/** @param before the stored object, if the manifest is an update */
export function validate(manifest: Fields, before?: Fields): ValidationResult {
  const { apiVersion, kind, status: _ignoredByTheServer, ...content } = manifest
  const schema = apiVersion === API_VERSION ? getKindSchema(kind) : undefined
  if (!schema) {
    const text = `no matches for kind ${JSON.stringify(kind)} in version ${JSON.stringify(apiVersion)}`
    const [path, choices] =
      apiVersion === API_VERSION ? ['kind', KINDS.map((each) => each.kind)] : ['apiVersion', [API_VERSION]]
    return toResult(manifest, [{ path, text, unknown: { name: String(manifest[path]), choices } }])
  }
  const unknown: FieldError[] = []
  const completed = pruneAndDefault(schema, { apiVersion, kind, ...content }, '', unknown) as Fields
  const metadata = isFields(completed['metadata']) ? withGeneratedName(completed['metadata']) : {}
  const object = { ...completed, metadata }
  const faults = [...validateName(metadata), ...validateStructure(schema, object, '')]
  const isBlocked = faults.some(({ blocksRules }) => blocksRules)
  if (!isBlocked) faults.push(...validateRules(schema, object, before))
  return toResult(object, [
    ...unknown,
    ...faults.map((fault) => ({ ...fault, text: formatError(fault) })),
    ...(isBlocked ? [{ path: '', text: NOT_CHECKED }] : []),
  ])
}

function toResult(object: Fields, details: readonly FieldError[]): ValidationResult {
  return { object, details, errors: details.map(({ text }) => text) }
}

const formatError = ({ path, text }: FieldError): string => (path === '' ? text : `${path}: ${text}`)

const schemas = new Map<Kind, Schema>()

/** Converts each kind when it is first needed, because converting all of them takes longer than most commands. */
function getKindSchema(name: unknown): Schema | undefined {
  const kind = KINDS.find((each) => each.kind === name)
  if (kind && !schemas.has(kind)) schemas.set(kind, schemaWithoutStatus(kind))
  return kind && schemas.get(kind)
}

interface Definition {
  spec: { versions: { schema: { openAPIV3Schema: Schema } }[] }
}

/** The status is a subresource: the API server ignores it in a manifest. */
export function schemaWithoutStatus({ status: _status, ...kind }: Kind): Schema {
  const { spec } = customResourceDefinition(kind) as unknown as Definition
  const schema = spec.versions[0]?.schema.openAPIV3Schema ?? {}
  return { ...schema, properties: { ...schema.properties, metadata: METADATA } }
}
