// Fits the state of the fleet on one screen, and counts what it leaves out.
import { countOf } from '#util/text/count.ts'
import { SHARED_NODES_LABEL } from '#crds/common/names.ts'
import { refersToMessage } from '#crds/problems/advice.ts'
import { EDGE_LABEL } from '#insights/diagnosis/placement.ts'
import { describeScores } from '#insights/evaluators.ts'
import { type Finding, SEVERITIES } from '#insights/finding.ts'
import { describeParticipation } from '#insights/participation.ts'
import { sanitize } from '#insights/sanitize.ts'
import { formatAge } from '#util/text/duration.ts'
import { formatList } from '#util/text/shorten.ts'
import { formatField, formatHeading, formatNextStep, formatSubject, type View } from '../output/findings.ts'
import { alignColumns } from '../output/table.ts'
import type { LastBackup } from './installation.ts'
import type { FleetSummary, ObjectRow } from './summary.ts'

/** Together, about 50 lines. */
const LIMITS = { detailed: 2, brief: 5, campaigns: 6, others: 3, names: 3 }

const AGENTS_WITHOUT_NODES = {
  NoEdgeNode: [
    'No node is an edge node, so no agent runs. Unless you use only sites, label each edge node:',
    `  kubectl label node NODE ${EDGE_LABEL}=true`,
    'By default, the operator and the hub need one node without that label.',
  ],
  NoMatchingNode: [
    'No node can run an agent. Unless you use only sites, check that your edge nodes are online, and that their labels',
    "and taints match the chart's agent.nodeSelector, agent.affinity and agent.tolerations.",
  ],
}

export function formatStatus(summary: FleetSummary, view: View, isWide: boolean): string {
  const { campaigns, models, profiles, budgets = [], findings } = summary
  const limit = (count: number): number => (isWide ? Infinity : count)
  const isEmpty = campaigns.length + models.length + profiles.length === 0
  const hint = view.namespace === undefined ? '' : ' Try --namespace or --all-namespaces.'
  const sections = [
    [...formatHeadline(summary), ...formatInstallation(summary, view, limit(LIMITS.names))],
    ...(isWide ? findings.map((finding) => formatFinding([finding], view)) : formatUrgent(findings, view)),
    summary.agentsWithoutNodes ? AGENTS_WITHOUT_NODES[summary.agentsWithoutNodes] : [],
    formatObjects('Campaigns', campaigns, view, limit(LIMITS.campaigns)),
    formatObjects('Models', models, view, limit(LIMITS.others)),
    formatObjects('Profiles', profiles, view, limit(LIMITS.others)),
    formatObjects('Budgets', budgets, view, limit(LIMITS.others)),
    isEmpty ? [`There are no campaigns, models or profiles.${hint}`] : [],
  ]
  return `${sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`
}

function formatHeadline({ namespace, findings, hub, operator }: FleetSummary): string[] {
  const [critical = 0, warnings = 0, notes = 0] = SEVERITIES.map(
    (severity) => findings.filter((finding) => finding.severity === severity).length,
  )
  const state =
    critical + warnings === 0
      ? 'nothing needs attention'
      : `${critical} critical, ${countOf(warnings, 'warning')}`
  const scope = namespace === null ? 'All namespaces' : `Namespace ${sanitize(namespace)}`
  const system =
    hub === 'Unknown' && operator === 'Unknown'
      ? 'Hub and operator: either their pods are not visible to you, or Tributary is not installed and statuses are stale.'
      : `Hub: ${hub}. Operator: ${operator}.`
  return [`${scope}: ${state}${notes > 0 ? ` (${countOf(notes, 'note')}, shown by -o wide)` : ''}.`, system]
}

function formatInstallation(summary: FleetSummary, { now }: View, limit: number): string[] {
  const { lastBackup, namespacesWithoutSharedNodesLabel: unlabeled } = summary
  const names = formatList(unlabeled ?? [], limit)
  return [
    ...(lastBackup ? [`Last backup: ${describeBackup(lastBackup, now)}.`] : []),
    ...(names ? [`Campaign namespaces without the label ${SHARED_NODES_LABEL}=true: ${names}.`] : []),
  ].map((line) => sanitize(line))
}

function describeBackup(backup: LastBackup, now: number): string {
  switch (backup.state) {
    case 'Recorded':
      return `${formatAge(now - Date.parse(backup.time))} ago`
    case 'None':
      return 'none is recorded'
    case 'Forbidden':
      return "unknown, because you may not read the leases in Tributary's namespace"
    case 'Unknown':
      return `unknown (${backup.message})`
  }
}

/** Findings with the same reason share a place, so that a hundred of them do not push out the others. */
function formatUrgent(findings: readonly Finding[], view: View): string[][] {
  const urgent = findings.filter(({ severity }) => severity !== 'Info')
  const groups = [
    ...Map.groupBy(urgent, ({ severity, reason, object }) => [severity, reason, object.kind].join()).values(),
  ]
  const rest = groups.slice(LIMITS.detailed)
  const brief = rest.slice(0, LIMITS.brief).flatMap(([first, ...alike]) => {
    const more = alike.length > 0 ? `, and ${alike.length} more like it` : ''
    return first ? formatHeading(first, view) + more : []
  })
  const omitted = rest.slice(LIMITS.brief).flat().length
  const hint = `For the causes, run \`why NAME\`${omitted > 0 ? `; -o wide shows ${countOf(omitted, 'more finding')}` : ''}.`
  return [
    ...groups.slice(0, LIMITS.detailed).map((group) => formatFinding(group, view)),
    rest.length > 0 ? [...brief, hint] : [],
  ]
}

function formatFinding([first, ...alike]: readonly Finding[], view: View): string[] {
  if (!first) return []
  const names = (items: readonly Pick<Finding, 'object'>[]): string =>
    formatList(
      items.map(({ object }) => formatSubject(object, view)),
      LIMITS.names,
    )
  return [
    formatHeading(first, view),
    ...formatField('Cause', first.cause, view),
    ...formatField('Message', refersToMessage(first) ? (first.detail ?? '') : '', view),
    ...formatField('Affects', names(first.affected), view),
    ...formatNextStep(first, view),
    ...formatField('Also in', names(alike), view),
  ]
}

function formatObjects(title: string, rows: readonly ObjectRow[], view: View, limit: number): string[] {
  const [first] = rows
  if (!first) return []
  const phases = Map.groupBy(
    rows.flatMap(({ columns }) => columns['phase'] ?? []),
    (phase) => phase || 'Pending',
  )
  const counts = [...phases].map(([phase, all]) => `${all.length} ${phase}`).join(', ') || String(rows.length)
  const scope = (text: string): string[] => (view.namespace === undefined ? [text] : [])
  const header = [...scope('namespace'), 'name', ...Object.keys(first.columns), 'problem']
  const cells = rows
    .slice(0, limit)
    .map(({ namespace, name, columns, finding }) => [
      ...scope(namespace),
      name,
      ...Object.values(columns),
      finding && finding.severity !== 'Info' ? finding.reason : '',
    ])
  const omitted = rows.length > limit ? ` (${limit} of ${rows.length} shown; -o wide shows all)` : ''
  return [
    sanitize(`${title}: ${counts}${omitted}`),
    alignColumns([header.map((text) => text.toUpperCase()), ...cells]),
    ...rows.slice(0, limit).flatMap((row) => {
      const facts = [...describeScores(row), ...describeParticipation(row), ...(row.protection ?? [])].join(
        '; ',
      )
      return facts ? sanitize(`${[...scope(row.namespace), row.name].join('/')}: ${facts}`) : []
    }),
  ]
}
