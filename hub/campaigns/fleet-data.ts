// Aggregates the latest data report of each node. The result's size does not grow with the fleet.
import { type DataReport, MAX_NOTES, describeLoss, sumCounts } from '#federation/wire/reports/data-report.ts'
import type { DataNote, FleetData } from '#federation/wire/generated/tributary.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { sumBy } from '#util/sum.ts'

const MAX_NAMED = 50

type NodeReports = readonly (readonly [node: string, report: DataReport])[]

export function sumFleetData(rounds: Iterable<Pick<Round, 'number' | 'evaluations'>>): FleetData | undefined {
  const newest = new Map<string, DataReport>()
  for (const { evaluations } of [...rounds].sort((a, b) => a.number - b.number))
    for (const { participant, data } of evaluations.values()) if (data) newest.set(participant, data)
  if (newest.size === 0) return undefined
  const reports = [...newest.values()]
  // Filter before sorting: usually few nodes have anything to report.
  const notable = [...newest]
    .filter(([, { notes, skipped }]) => notes.length + Object.keys(skipped).length > 0)
    .sort(([a], [b]) => (a < b ? -1 : 1))
  const dropping = notable.flatMap(([node, report]) => {
    const message = describeLoss(report)
    return message === undefined ? [] : [{ node, message }]
  })
  return {
    nodes: newest.size,
    rows: sumBy(reports, ({ rows }) => rows),
    samples: sumBy(reports, ({ samples }) => samples),
    skipped: sumCounts(notable.map(([, { skipped }]) => skipped)),
    notes: groupNotes(notable),
    droppingNodes: dropping.length,
    dropping: dropping.slice(0, MAX_NAMED),
  }
}

function groupNotes(reports: NodeReports): DataNote[] {
  const groups = new Map<string, DataNote>()
  for (const [node, { notes }] of reports) {
    for (const message of new Set(notes)) {
      const group = groups.get(message) ?? { message, count: 0, node }
      groups.set(message, { ...group, count: group.count + 1 })
    }
  }
  const all = [...groups.values()].sort((a, b) => b.count - a.count)
  const rest = all.slice(MAX_NOTES - 1)
  if (rest.length <= 1) return all
  const message = `${rest.length} more notes: see the training pods' logs`
  const [{ count, node } = { count: 0, node: '' }] = rest
  return [...all.slice(0, MAX_NOTES - 1), { message, count, node }]
}
