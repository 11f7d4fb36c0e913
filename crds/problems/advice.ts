// What `tributary why` and the reference say about a problem. Texts may contain the placeholders of `Values`, such as {name}.
import type { Brief } from './brief.ts'

/** Most urgent first. Critical: work has stopped. Warning: it continues, but degraded. Info: an expected wait. */
export const SEVERITIES = ['Critical', 'Warning', 'Info'] as const
export type Severity = (typeof SEVERITIES)[number]

export interface Advice {
  readonly severity: Severity
  readonly cause: string
  readonly next: string
  readonly command?: string | undefined
  /** The problem's short text in the ATTENTION column. */
  readonly brief?: Brief | undefined
  /** The cause is in the hub, not in the object that reports it. */
  readonly isOfHub?: boolean
  /** Replaces the advice where the reason means something else, by condition type. */
  readonly byCondition?: Readonly<Record<string, Advice>>
}

export type Values = Partial<
  Record<
    | 'name'
    | 'namespace'
    | 'uid'
    | 'system'
    | 'model'
    | 'profile'
    | 'dataset'
    | 'node'
    | 'configmap'
    | 'key'
    | 'patch',
    string | undefined
  >
>

const withSeverity =
  (severity: Severity) =>
  (cause: string, next: string, command?: string): Advice => ({ severity, cause, next, command })

export const critical = withSeverity('Critical')
export const warning = withSeverity('Warning')
export const info = withSeverity('Info')

/** `tributary status` shows a problem's message only if the next step refers to it in these words. */
export const refersToMessage = ({ next }: Pick<Advice, 'next'>): boolean => /\bmessage names\b/.test(next)

/** Returns undefined for a reason that this release does not know. */
export function findRow<T>(table: Readonly<Record<string, T>>, reason: string): T | undefined {
  return Object.hasOwn(table, reason) ? table[reason] : undefined
}

export function fillText(text: string, values: Values): string {
  return fill(text, values, (value) => value)
}

/** Quotes the values, because users paste commands into a shell and a status may hold any text. */
export function fillCommand(command: string, values: Values): string {
  return fill(command, values, (value) =>
    /^\w[\w.-]*$/.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`,
  )
}

function fill(text: string, values: Values, format: (value: string) => string): string {
  return text.replaceAll(/\{([a-z]+)\}/g, (_, key: keyof Values) => format(values[key] ?? key.toUpperCase()))
}
