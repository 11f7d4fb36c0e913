// Reports how a log's events fit the readings.
import type { LogMatches } from '#data-readers/read-delayed-labels.ts'
import { readTable } from '#data-readers/read.ts'
import { resolveDatasetPath } from '#local/device-data.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { getCandidates } from '#simulation/candidates.ts'
import { toConfiguration } from '#simulation/fleet/tables.ts'
import type { Proposal } from '../proposal.ts'
import { formatCells } from '../tables/profile.ts'

export type Remarks = Pick<Proposal, 'notes' | 'warnings'>

/** Reads the written folder as its nodes do. The check of the folder explains why a node cannot. */
export async function reportMatches(path: string): Promise<Remarks> {
  const all: LogMatches[] = []
  const folder = await readCampaignFolder(path, {})
  for (const [node, { dataset }] of folder.rounds.flatMap((round) => [...getCandidates(folder, round)])) {
    const file = resolveDatasetPath(folder.data.get(node) ?? path, dataset)
    const options = {
      ...toConfiguration(file, dataset),
      onMatches: (matches: LogMatches) => void all.push(matches),
    }
    await readTable(file, dataset.labelColumns, options).catch(() => undefined)
  }
  const [first] = all
  if (!first) return { notes: [], warnings: [] }
  const known = new Set(all.flatMap((matches) => matches.known))
  const { size } = new Set(all.flatMap(({ found }) => [...found]))
  const counts = `${size} of the log's ${first.rows} events have readings of their machine within --within before them`
  const unknown = warnOfUnknown(first.unknown.filter((name) => !known.has(name)))
  return size > 0
    ? { notes: [counts], warnings: unknown }
    : {
        notes: [],
        warnings: [`${counts}, so there is nothing to learn; compare the dates and time zones`, ...unknown],
      }
}

export function warnOfUnknown(names: readonly string[]): string[] {
  return names.length > 0 ? [`the log names machines that have no readings: ${formatCells(names)}`] : []
}
