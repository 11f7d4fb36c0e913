// Formats an explanation: the objects, then each root cause with its evidence and next step.
import { type Finding, type NodeGroup, toSubjectKey } from '#insights/finding.ts'
import { sanitize } from '#insights/sanitize.ts'
import { formatAge } from '#util/text/duration.ts'
import { formatList } from '#util/text/shorten.ts'
import { formatField, formatHeading, formatNextStep, formatSubject, type View } from '../output/findings.ts'
import type { Explanation, UnselectedSite, Warning } from './explanation.ts'

const MAX_NAMES = 5
const MAX_SITES = 20

export function formatExplanation(explanation: Explanation, view: View): string {
  const { objects, findings, events, unselectedSites = [] } = explanation
  const asked = new Set(objects.map(toSubjectKey))
  const isHealthy = findings.every(({ severity }) => severity === 'Info')
  const notes = objects.flatMap(({ attention }) => attention ?? []).join('; ')
  const headline = notes ? sanitize(`Attention: ${notes}`) : 'Nothing needs attention'
  const sections = [
    [
      ...objects.map((object) => sanitize(`${formatSubject(object, view)}: ${object.state}`)),
      ...(isHealthy ? [`${headline}.${findings.length > 0 ? ' For information:' : ''}`] : []),
    ],
    ...findings.map((finding) => formatFinding(finding, asked, view)),
    ...(unselectedSites.length > 0 ? [formatSites(unselectedSites, view)] : []),
    ...(events.length > 0
      ? [['Other recent warnings:', ...events.flatMap((event) => formatEvent(event, view))]]
      : []),
  ]
  return `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`
}

function formatFinding(finding: Finding, asked: ReadonlySet<string>, view: View): string[] {
  const { cause, detail, nodes, affected } = finding
  const effects = affected.filter(({ object }) => asked.has(toSubjectKey(object)))
  const others = affected.filter(({ object }) => !asked.has(toSubjectKey(object)))
  return [
    formatHeading(finding, view),
    ...formatField('Cause', cause, view),
    ...formatField('Message', detail, view),
    ...nodes.flatMap((group) => formatNodes(group, view)),
    ...effects.flatMap(({ object, reason, detail: message }) => {
      const quote = message && message !== detail ? `: ${message}` : ''
      return formatField('Effect', `${formatSubject(object, view)} has ${reason}${quote}`, view)
    }),
    ...formatField(
      'Affects',
      formatList(
        others.map(({ object }) => formatSubject(object, view)),
        MAX_NAMES,
      ),
      view,
    ),
    ...formatNextStep(finding, view),
    ...effects.flatMap(({ next }) => formatField('Then', next, view)),
  ]
}

function formatNodes({ reason, nodes, message }: NodeGroup, view: View): string[] {
  const report = message && `${nodes[0] ?? ''}: ${message}`
  return [
    ...formatField('Nodes', `${reason} on ${formatList(nodes, MAX_NAMES)}`, view),
    ...formatField('', report, view),
  ]
}

function formatSites(sites: readonly UnselectedSite[], view: View): string[] {
  return [
    'Sites that take no part:',
    ...sites.slice(0, MAX_SITES).flatMap(({ name, cause }) => formatField('Site', `${name}: ${cause}`, view)),
    ...(sites.length > MAX_SITES ? formatField('', `and ${sites.length - MAX_SITES} more`, view) : []),
  ]
}

function formatEvent({ object, reason, message, time }: Warning, view: View): string[] {
  return formatField(
    formatAge(view.now - Date.parse(time)),
    `${formatSubject(object, view)} ${reason}: ${message}`,
    view,
  )
}
