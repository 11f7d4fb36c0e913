// Generates the tables in docs/api.md: every CRD field (type, limits, default, description) and every condition reason.
// The text around the tables is maintained separately.
import { openApiSchema, type Kind } from './definition.ts'
import type { Row } from './reasons.ts'
import type { Rule } from './rules.ts'

interface Field {
  type?: string
  description?: string
  default?: unknown
  enum?: string[]
  minimum?: number
  maximum?: number
  exclusiveMinimum?: boolean
  exclusiveMaximum?: boolean
  pattern?: string
  required?: string[]
  properties?: Record<string, Field>
  items?: Field
  additionalProperties?: Field
  'x-kubernetes-validations'?: Rule[]
}

/** Kubernetes types, whose nested fields are documented upstream. */
const OF_KUBERNETES = new Set(['nodeSelector', 'resources', 'tolerations', 'imagePullSecrets', 'conditions'])

const END = '<!-- end -->'

/** Replaces the tables between `<!-- reasons KIND -->` and `<!-- end -->` in the page. */
export function withReasons(
  page: string,
  reasons: Readonly<Record<string, Readonly<Record<string, Row>>>>,
): string {
  return Object.entries(reasons).reduce(
    (text, [kind, rows]) => between(text, `reasons ${kind}`, explanation(rows)),
    page,
  )
}

function explanation(rows: Readonly<Record<string, Row>>): string[] {
  const table = Object.entries(rows).flatMap(([reason, { conditions, meaning }]) =>
    meaning === undefined ? [] : [`| ${code([reason])} | ${code(conditions)} | ${meaning} |`],
  )
  const good = Object.keys(rows).filter((reason) => rows[reason]?.meaning === undefined)
  return [
    '| reason | conditions | meaning and remedy |',
    '|---|---|---|',
    ...table,
    '',
    `No action is needed for ${code(good)}.`,
  ]
}

const code = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ')

/** Replaces the tables between `<!-- fields KIND.spec -->` (or `KIND.status`) and `<!-- end -->` in the page. */
export function withFields(page: string, kinds: readonly Kind[]): string {
  return kinds.reduce((text, { kind, spec, status }) => {
    const withSpec = between(text, `fields ${kind}.spec`, specification(openApiSchema(spec)))
    return between(withSpec, `fields ${kind}.status`, observation(openApiSchema(status)))
  }, page)
}

function between(page: string, name: string, lines: string[]): string {
  const begin = `<!-- ${name} -->\n`
  const [before = '', after = ''] = page.split(begin)
  const end = after.indexOf(END)
  if (end < 0) throw new Error(`expected a line "${begin.trim()}" and, below it, a line "${END}"`)
  return `${before}${begin}\n${lines.join('\n')}\n\n${after.slice(end)}`
}

function specification(shape: Field): string[] {
  const rows = fieldsOf(shape).map(({ path, field, isRequired }) => {
    const value = isRequired ? 'required' : defaultOf(field)
    return `| \`${path}\` | ${typeOf(field)} | ${value} | ${meaningOf(field)} |`
  })
  const rules = (shape['x-kubernetes-validations'] ?? [])
    // Immutability is already stated in the field's description.
    .filter(({ rule }) => !rule.includes('oldSelf'))
    .map(({ message }) => `- ${message}`)
  const checks = rules.length === 0 ? [] : ['', 'The API server also checks:', '', ...rules]
  return ['| field | type | default | meaning |', '|---|---|---|---|', ...rows, ...checks]
}

function observation(shape: Field): string[] {
  const rows = fieldsOf(shape).map(({ path, field }) => `| \`${path}\` | ${meaningOf(field)} |`)
  return ['| field | meaning |', '|---|---|', ...rows]
}

interface FieldRow {
  path: string
  field: Field
  isRequired: boolean
}

function fieldsOf({ properties = {}, required = [] }: Field, above = ''): FieldRow[] {
  return Object.entries(properties).flatMap(([name, field]) => {
    const inner = field.items?.properties ? field.items : field
    const path = `${above}${name}${inner === field ? '' : '[]'}`
    const row = { path, field, isRequired: required.includes(name) }
    return [row, ...(OF_KUBERNETES.has(name) ? [] : fieldsOf(inner, `${path}.`))]
  })
}

function typeOf(field: Field): string {
  const { type, items, additionalProperties, pattern } = field
  if (field.enum) return field.enum.map((value) => escaped(`\`${value}\``)).join(', ')
  if (items) return items.properties ? 'list' : `list of ${typeOf(items)}`
  if (additionalProperties) return 'map'
  if (type === undefined) return numberOr(pattern)
  return type + limitsOf(field)
}

function numberOr(pattern: string | undefined): string {
  if (pattern === undefined) return 'number or string'
  return pattern.endsWith('%$') ? 'number or percentage' : 'quantity'
}

function limitsOf({ minimum, maximum, exclusiveMinimum, exclusiveMaximum }: Field): string {
  if (minimum === undefined) return ''
  if (maximum === undefined) return `, at least ${short(minimum)}`
  if (!exclusiveMinimum && !exclusiveMaximum) return `, ${short(minimum)} to ${short(maximum)}`
  const least = exclusiveMinimum ? 'above' : 'at least'
  return `, ${least} ${short(minimum)}, ${exclusiveMaximum ? 'below' : 'at most'} ${short(maximum)}`
}

/** 1e9 instead of 1000000000. */
function short(value: number): string {
  const isRound = Math.abs(value) >= 1e6 && value % 1e6 === 0
  return isRound ? value.toExponential().replace('+', '') : String(value)
}

function defaultOf({ default: value }: Field): string {
  const json = JSON.stringify(value ?? {})
  return json === '{}' ? '' : `\`${json}\``
}

/** Strips the default, which has its own column, and references to docs/api.md itself. */
function meaningOf({ description = '', default: value }: Field): string {
  const text = description.replace(` Default: ${String(value)}.`, '').replace(/; docs\/api\.md [^.]*\./, '.')
  return escaped(text).replaceAll('*', '\\*')
}

const escaped = (text: string): string => text.replaceAll('|', '\\|').replaceAll('\t', '\\t')
