// Generates the field and reason tables in docs/reference/api.md, leaving the text around them unchanged.
import { openApiSchema } from './definition.ts'
import type { Kind } from './kinds.ts'
import { type Advice, fillText } from './problems/advice.ts'
import type { Rows } from './problems/row.ts'
import type { Schema } from './validation/schema.ts'

/** Kubernetes types, whose nested fields are documented upstream. */
const KUBERNETES_FIELDS = new Set([
  'nodeSelector',
  'resources',
  'tolerations',
  'imagePullSecrets',
  'conditions',
])

const END = '<!-- end -->'
const CHECKS =
  'The API server also checks how fields combine, and rejects a manifest with these messages. An error usually begins with the value that caused it:'

/** Replaces the tables between `<!-- reasons KIND -->` and `<!-- end -->` in the page. */
export function withReasons(page: string, reasons: Readonly<Record<string, Rows>>): string {
  return Object.entries(reasons).reduce(
    (text, [kind, rows]) => replaceSection(text, `reasons ${kind}`, renderReasonTable(rows)),
    page,
  )
}

function renderReasonTable(rows: Rows): string[] {
  const table = Object.entries(rows).flatMap(([reason, { conditions, advice, note }]) =>
    advice ? `| ${code([reason])} | ${code(Object.keys(conditions))} | ${explain(advice, note)} |` : [],
  )
  const good = Object.keys(rows).filter((reason) => !rows[reason]?.advice)
  return [
    '| reason | conditions | meaning and remedy |',
    '|---|---|---|',
    ...table,
    '',
    `No action is needed for ${code(good)}.`,
  ]
}

function explain({ cause, next, byCondition = {} }: Advice, note?: string): string {
  const others = Object.entries(byCondition).map(([type, advice]) => `In \`${type}\`: ${explain(advice)}`)
  return [toMarkdown(cause), note ?? [], toMarkdown(next), others].flat().join(' ')
}

/** Advice is written for a terminal, so it marks neither fields nor links. */
const toMarkdown = (text: string): string =>
  fillText(text, {}).replaceAll(
    /docs\/([\w/-]+\.md(?:#[\w-]+)?)|\b[a-z]\w+(?:\.[a-z][\w[\]]*)+(?:\/[\w=-]+)?/g,
    (field, page?: string) => (page ? `[${page}](../${page})` : `\`${field}\``),
  )

const code = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ')

/** Replaces the tables between `<!-- fields KIND.spec -->` (or `KIND.status`) and `<!-- end -->` in the page. */
export function withFields(page: string, kinds: readonly Kind[]): string {
  return kinds.reduce((text, { kind, spec, account, status }) => {
    const withSpec = replaceSection(text, `fields ${kind}.spec`, renderSpecTable(openApiSchema(spec)))
    return Object.entries({ account, status }).reduce(
      (before, [name, shape]) =>
        shape
          ? replaceSection(before, `fields ${kind}.${name}`, renderStatusTable(openApiSchema(shape)))
          : before,
      withSpec,
    )
  }, page)
}

function replaceSection(page: string, name: string, lines: string[]): string {
  const begin = `<!-- ${name} -->\n`
  const [before = '', after = ''] = page.split(begin)
  const end = after.indexOf(END)
  if (end < 0) throw new Error(`expected a line "${begin.trim()}" and, below it, a line "${END}"`)
  return `${before}${begin}\n${lines.join('\n')}\n\n${after.slice(end)}`
}

function renderSpecTable(shape: Schema): string[] {
  const rows = listFields(shape).map(({ path, field, isRequired }) => {
    const value = isRequired ? 'required' : formatDefault(field)
    return `| \`${path}\` | ${formatType(field)} | ${value} | ${formatDescription(field)} |`
  })
  const rules = (shape['x-kubernetes-validations'] ?? [])
    // Immutability is already stated in the field's description.
    .filter(({ rule }) => !rule.includes('oldSelf'))
    .map(({ message }) => `- ${message}`)
  const checks = rules.length === 0 ? [] : ['', CHECKS, '', ...rules]
  return ['| field | type | default | meaning |', '|---|---|---|---|', ...rows, ...checks]
}

function renderStatusTable(shape: Schema): string[] {
  const rows = listFields(shape).map(({ path, field }) => `| \`${path}\` | ${formatDescription(field)} |`)
  return ['| field | meaning |', '|---|---|', ...rows]
}

interface FieldRow {
  path: string
  field: Schema
  isRequired: boolean
}

function listFields({ properties = {}, required = [] }: Schema, above = ''): FieldRow[] {
  return Object.entries(properties).flatMap(([name, field]) => {
    const inner = field.items?.properties ? field.items : field
    const path = `${above}${name}${inner === field ? '' : '[]'}`
    const row = { path, field, isRequired: required.includes(name) }
    return [row, ...(KUBERNETES_FIELDS.has(name) ? [] : listFields(inner, `${path}.`))]
  })
}

function formatType(field: Schema): string {
  const { type, items, additionalProperties, pattern } = field
  if (field.enum) return field.enum.map((value) => escapeCell(`\`${String(value)}\``)).join(', ')
  if (items) return items.properties ? 'list' : `list of ${formatType(items)}`
  if (additionalProperties) return 'map'
  if (type === undefined) return formatIntOrString(pattern)
  return type + formatLimits(field)
}

function formatIntOrString(pattern: string | undefined): string {
  if (pattern === undefined) return 'number or string'
  return pattern.endsWith('%$') ? 'number or percentage' : 'quantity'
}

function formatLimits({ minimum, maximum, exclusiveMinimum, exclusiveMaximum }: Schema): string {
  if (minimum === undefined) return ''
  if (maximum === undefined) return `, at least ${formatNumber(minimum)}`
  if (!exclusiveMinimum && !exclusiveMaximum) return `, ${formatNumber(minimum)} to ${formatNumber(maximum)}`
  const least = exclusiveMinimum ? 'above' : 'at least'
  return `, ${least} ${formatNumber(minimum)}, ${exclusiveMaximum ? 'below' : 'at most'} ${formatNumber(maximum)}`
}

/** Formats multiples of a million in exponent notation: 1e9 instead of 1000000000. */
function formatNumber(value: number): string {
  const isRound = Math.abs(value) >= 1e6 && value % 1e6 === 0
  return isRound ? value.toExponential().replace('+', '') : String(value)
}

function formatDefault({ default: value }: Schema): string {
  const json = JSON.stringify(value ?? {})
  return json === '{}' ? '' : `\`${json}\``
}

/** Removes the default value (it has its own column) and any reference to docs/reference/api.md. */
function formatDescription({ description = '', default: value }: Schema): string {
  const text = description
    .replace(` Default: ${String(value)}.`, '')
    .replace(/; docs\/reference\/api\.md [^.]*\./, '.')
  return escapeCell(text).replaceAll('*', '\\*')
}

const escapeCell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('\t', '\\t')
