// The format of the advice tables. Texts may contain the placeholders of `Values`, such as {name}.
import type { Severity } from '../../finding.ts'

export interface Advice {
  readonly severity: Severity
  readonly cause: string
  readonly next: string
  readonly command?: string | undefined
  /** The cause is in the hub, not in the object that reports it. */
  readonly isOfHub?: boolean
  /** Replaces the advice where the reason means something else, by condition type. */
  readonly byCondition?: Readonly<Record<string, Advice>>
}

/** Null marks a healthy state. A reason without an entry is a type error. */
export type AdviceTable<Reason extends string = string> = Readonly<Record<Reason, Advice | null>>

export type Values = Partial<
  Record<
    'name' | 'namespace' | 'uid' | 'system' | 'model' | 'profile' | 'dataset' | 'node',
    string | undefined
  >
>

const withSeverity =
  (severity: Severity) =>
  (cause: string, next: string, command?: string): Advice => ({ severity, cause, next, command })

export const critical = withSeverity('Critical')
export const warning = withSeverity('Warning')
export const info = withSeverity('Info')

export const HUB_LOG = 'kubectl logs -n {system} statefulset/tributary-hub --tail=50'
export const OPERATOR_LOG = 'kubectl logs -n {system} deployment/tributary-operator --tail=50'
export const DESCRIBE_NODE = 'kubectl describe node {node}'
export const VERSIONS = 'kubectl tributary versions -n {namespace} {name}'
export const LIST_NODES = 'kubectl get nodes --show-labels'

/** Returns undefined for a reason that this release does not know. */
export function findAdvice(table: AdviceTable, reason: string): Advice | null | undefined {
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
