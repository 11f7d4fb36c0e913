// A problem in a campaign folder, with its place in the manifests.
import { type Fields, isFields } from '#crds/validation/schema.ts'
import { escapeControlChars } from './escape.ts'

export interface Finding {
  readonly file?: string
  readonly line?: number
  /** Such as `EdgeModel "wear"`. */
  readonly object?: string
  /** Such as `spec.datasets[0].hostPath`. */
  readonly field?: string
  readonly message: string
}

interface Source {
  readonly file: string
  readonly findLine: (field: string) => number
  /** The manifest before its defaults were applied. */
  readonly written?: Fields
}

/** A symbol is copied with the object's other fields, but never serialized. */
const SOURCE = Symbol('source')

export const withSource = (object: Fields, source: Source): Fields => ({ ...object, [SOURCE]: source })

/** Undefined if the manifest is not from a file. */
export const getWritten = (manifest: object): Fields | undefined =>
  (manifest as { [SOURCE]?: Source })[SOURCE]?.written

/** If the manifest lacks the field, the line is that of its nearest parent. */
export function locate(manifest: object, field: string, message: string): Finding {
  const source = (manifest as { [SOURCE]?: Source })[SOURCE]
  const place = source && { file: source.file, line: source.findLine(field) }
  return { ...place, object: formatKindAndName(manifest as Fields), field, message }
}

/** Like `locate`, for a message that does not name the field. */
export const inField = (manifest: object, field: string, text: string): Finding =>
  locate(manifest, field, `${field}: ${text}`)

export function formatFinding({ file, line, object, message }: Finding, label?: 'warning' | 'note'): string {
  const place = line === undefined ? file : `${file}:${line}`
  return escapeControlChars([place, object, label, message].filter((part) => part !== undefined).join(': '))
}

export function formatKindAndName({ kind, metadata }: Fields): string {
  const { name } = (metadata ?? {}) as Fields
  return `${String(kind)}${typeof name === 'string' ? ` ${JSON.stringify(name)}` : ''}`
}

/** Returns the paths of the fields below `path` that have the value. */
export function findField(part: unknown, value: string | undefined, path: string): string[] {
  if (Array.isArray(part)) return part.flatMap((item, index) => findField(item, value, `${path}[${index}]`))
  if (!isFields(part)) return value !== undefined && part === value ? [path] : []
  return Object.entries(part).flatMap(([name, field]) => findField(field, value, `${path}.${name}`))
}
