// Formats a campaign's report: one row per node, then each failure with its fix, then what was not checked.
import { sanitize } from '#insights/sanitize.ts'
import { formatBinaryBytes } from '#util/text/bytes.ts'
import { formatList } from '#util/text/shorten.ts'
import { formatField } from '../output/findings.ts'
import { alignColumns } from '../output/table.ts'
import type { CampaignReport } from './campaign.ts'
import { CHECKS, type Outcome } from './judge.ts'

const formatCell = ({ status, message }: Outcome): string =>
  ({ Passed: message ?? 'ok', Failed: 'FAIL', NotRun: '-' })[status]
const formatNeed = (bytes?: number): string => (bytes === undefined ? 'unknown' : formatBinaryBytes(bytes))

export function formatReport(report: CampaignReport, width: number): string {
  const { namespace, name, memoryBytes, diskBytes, nodes, blockers, notes } = report
  const title = `fr/${name} in ${namespace} needs per node: memory ${formatNeed(memoryBytes)}, disk ${formatNeed(diskBytes)}`
  const rows = nodes.map((node) => [
    node.isEvaluator ? `${node.name} (evaluator)` : node.name,
    ...CHECKS.map((check) => formatCell(node.checks[check])),
  ])
  const table = alignColumns([['NAME', ...CHECKS.map((check) => check.toUpperCase())], ...rows])
  const cells = nodes.flatMap((node) => CHECKS.map((check) => ({ node, check, outcome: node.checks[check] })))
  const failures: string[][] = []
  const remarks = blockers.map((text) => `Failed: ${text}`)
  for (const group of Map.groupBy(cells, ({ outcome }) => JSON.stringify(outcome)).values()) {
    const { status, reason, message, fix, command, onNode } = group[0]?.outcome ?? {}
    const where = formatList([...new Set(group.map(({ node }) => node.name))], 20)
    const checks = [...new Set(group.map(({ check }) => check))].join(', ')
    if (status === 'NotRun') remarks.push(`Not run on ${where} (${checks}): ${message}`)
    const texts = [...formatField('Cause', message, { width }), ...formatField('Fix', fix, { width })]
    const step = formatField(onNode ? 'On node' : 'Run', command, { width: Infinity })
    if (status === 'Failed') failures.push([`${reason} on ${where}`, ...texts, ...step])
  }
  const isClean = failures.length + remarks.length === 0 && nodes.length > 0
  const end = [...(isClean ? ['All checks passed.'] : remarks), ...notes.map((text) => `Note: ${text}`)]
  const sections = [[title], [table], ...failures, end.map(sanitize)].filter((lines) => lines.length > 0)
  return sections.map((lines) => `${lines.join('\n')}\n`).join('\n')
}
