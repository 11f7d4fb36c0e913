// Generates the chart's README: text/README.md followed by a table row for each value.
import { readFileSync } from 'node:fs'
import { valuesSchema, type JsonSchema } from './values-files.ts'
import { Values } from './values.ts'

interface Row {
  path: string
  value: unknown
  description: string
}

/** Recurses into nested values, except Kubernetes structures, which get a single row. */
function listRows(schema: JsonSchema, values: unknown, path = ''): Row[] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    const value = (values as Record<string, unknown>)[name]
    const here = path === '' ? name : `${path}.${name}`
    const isOurs = field.properties !== undefined && field['additionalProperties'] === false
    if (isOurs) return listRows(field, value, here)
    return [{ path: here, value, description: field.description ?? '' }]
  })
}

/** Longer defaults, such as the affinity that keeps pods off edge nodes, do not fit in the table. */
const MAX_DEFAULT_LENGTH = 100

function formatDefault(value: unknown): string {
  const json = JSON.stringify(value)
  return json.length > MAX_DEFAULT_LENGTH ? 'see values.yaml' : `\`${json}\``
}

export function readmeFile(): string {
  const text = readFileSync(new URL('text/README.md', import.meta.url), 'utf8')
  const table = listRows(valuesSchema(), Values.parse({})).map(
    ({ path, value, description }) =>
      `| \`${path}\` | ${formatDefault(value)} | ${description.replaceAll('|', '\\|')} |\n`,
  )
  return `<!-- Generated from charts/ by \`make generate\`. Do not edit. -->\n${text}${table.join('')}`
}
