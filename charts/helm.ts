// Converts cdk8s manifests to Helm templates. Placeholder strings in a manifest become template actions.
import { stringify } from 'yaml'
import { PORTABLE_YAML } from '#crds/portable-yaml.ts'
import type { ValuePath } from './values.ts'

type Placeholder =
  | { action: string }
  | { itemsOf: string }
  | { blockOf: string }
  | { onlyIf: string; then: unknown }

const encode = (placeholder: Placeholder): string => `⟦${JSON.stringify(placeholder)}⟧`

const decode = (value: unknown): Placeholder | undefined =>
  typeof value === 'string' && value.startsWith('⟦') && value.endsWith('⟧')
    ? (JSON.parse(value.slice(1, -1)) as Placeholder)
    : undefined

/** `{{ expression }}` in place of a scalar. */
export const action = (expression: string): string => encode({ action: expression })

/** A string value, quoted so that YAML never parses it as a number or boolean. */
export const text = (path: ValuePath): string => action(`.Values.${path} | quote`)

/** A number or boolean value. */
export const plain = (path: ValuePath): string => action(`.Values.${path}`)

/** A map or list value, copied verbatim; the field is omitted when it is empty. */
export const block = (path: ValuePath): string => encode({ blockOf: `.Values.${path}` })

/** Splices the items of a list-typed chart value into the enclosing list. */
export const items = (path: ValuePath): string => encode({ itemsOf: `.Values.${path}` })

/** Spread this into a map to splice in the fields of the map that the expression returns. The key is not printed. */
export const fields = (expression: string): object => ({ [expression]: encode({ itemsOf: expression }) })

/** The YAML map rendered by a helper in text/_helpers.tpl; the field is omitted when it is empty. */
export const blockFrom = (helper: string): string => encode({ blockOf: `(include "${helper}" . | fromYaml)` })

/** Emits the field or list item only if the condition is true. */
export const onlyIf = (condition: string, then: unknown): string => encode({ onlyIf: condition, then })

const scalar = (value: unknown): string => stringify(value, { ...PORTABLE_YAML, lineWidth: 0 }).trimEnd()

const isCollection = (value: unknown): value is object => typeof value === 'object' && value !== null

const isEmpty = (value: object): boolean => Object.keys(value).length === 0

/** Prints one field or list item; `lead` is the text before the value: `key:` or `-`. */
function printEntry(lead: string, value: unknown, indent: number): string[] {
  const margin = ' '.repeat(indent)
  const placeholder = decode(value)
  if (placeholder !== undefined) return printPlaceholder(lead, placeholder, indent)
  if (!isCollection(value) || isEmpty(value)) return [`${margin}${lead} ${scalar(value)}`]
  if (lead !== '-') return [`${margin}${lead}`, ...printLines(value, indent + 2)]
  const [first = '', ...rest] = printLines(value, indent + 2)
  // A template action cannot share a line with the dash, so the dash gets its own line.
  return first.trimStart().startsWith('{{')
    ? [`${margin}-`, first, ...rest]
    : [`${margin}- ${first.trimStart()}`, ...rest]
}

function printPlaceholder(lead: string, placeholder: Placeholder, indent: number): string[] {
  const margin = ' '.repeat(indent)
  if ('action' in placeholder) return [`${margin}${lead} {{ ${placeholder.action} }}`]
  if ('itemsOf' in placeholder) {
    const all = `{{- toYaml . | nindent ${String(indent)} }}`
    return [`{{- with ${placeholder.itemsOf} }}`, all, '{{- end }}'].map((line) => margin + line)
  }
  if ('onlyIf' in placeholder) {
    const { onlyIf: condition, then } = placeholder
    return [`${margin}{{- if ${condition} }}`, ...printEntry(lead, then, indent), `${margin}{{- end }}`]
  }
  return [
    `${margin}{{- with ${placeholder.blockOf} }}`,
    `${margin}${lead}`,
    `${margin}  {{- toYaml . | nindent ${String(indent + 2)} }}`,
    `${margin}{{- end }}`,
  ]
}

function printLines(value: object, indent: number): string[] {
  return Array.isArray(value)
    ? value.flatMap((item: unknown) => printEntry('-', item, indent))
    : Object.entries(value).flatMap(([key, item]) => printEntry(`${scalar(key)}:`, item, indent))
}

/** Renders one manifest as a template, without the document separator. */
export const renderTemplate = (manifest: object): string => `${printLines(manifest, 0).join('\n')}\n`
