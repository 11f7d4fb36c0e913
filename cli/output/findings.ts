// Formats findings for `status` and `why`. Every string passes through `sanitize` here.
import { styleText } from 'node:util'
import { compareSeverity, type Finding, type Severity, type Subject } from '#insights/finding.ts'
import { sanitize } from '#insights/sanitize.ts'
import { formatAge } from '#util/text/duration.ts'
import { wrap } from '#util/text/wrap.ts'

export interface View {
  now: number
  /** Objects of other namespaces are shown with theirs. Undefined if all namespaces are shown. */
  namespace: string | undefined
  /** Where text wraps. */
  width: number
}

export type FailOn = 'critical' | 'warning'

const EXIT_FINDINGS = 3
const LABEL_WIDTH = 12
const MIN_TEXT_WIDTH = 30
const COLORS = { Critical: 'red', Warning: 'yellow', Info: 'cyan' } as const
const SHORT_KINDS = { FederatedRound: 'fr', EdgeModel: 'em', DeviceProfile: 'devprof', PrivacyBudget: 'pb' }

/** Text for a pipe does not wrap, so that grep finds whole sentences. */
export const getOutputWidth = (): number => (process.stdout.isTTY && process.stdout.columns) || Infinity

/** Formats an object as kubectl and `tributary why` accept it, such as `fr/pumps -n plant`. */
export function formatSubject({ kind, namespace, name }: Subject, view: View): string {
  if (kind === 'Hub' || kind === 'Operator') return kind.toLowerCase()
  return `${SHORT_KINDS[kind]}/${name}${namespace === view.namespace ? '' : ` -n ${namespace}`}`
}

export function formatHeading({ severity, reason, object, since }: Finding, view: View): string {
  const age = since === undefined ? '' : ` (${formatAge(view.now - Date.parse(since))})`
  const label = styleText([COLORS[severity], 'bold'], severity)
  return `${label}: ${sanitize(`${reason} in ${formatSubject(object, view)}${age}`)}`
}

/** Returns no line for absent text. */
export function formatField(
  label: string,
  text: string | undefined,
  { width }: Pick<View, 'width'>,
): string[] {
  if (!text) return []
  const lines = wrap(sanitize(text), Math.max(MIN_TEXT_WIDTH, width - LABEL_WIDTH))
  return lines.map((line, index) => (index === 0 && label ? `  ${label}:` : '').padEnd(LABEL_WIDTH) + line)
}

/** The command never wraps, so that it can be copied. */
export function formatNextStep({ next, command }: Finding, view: View): string[] {
  return [...formatField('Next', next, view), ...formatField('Run', command, { width: Infinity })]
}

export function setExitStatus(findings: readonly Finding[], failOn: FailOn | undefined): void {
  const limit: Severity = failOn === 'critical' ? 'Critical' : 'Warning'
  if (failOn && findings.some(({ severity }) => compareSeverity(severity, limit) <= 0))
    process.exitCode = EXIT_FINDINGS
}
