// Reports how a log's events fit the readings.
import type { LogMatches } from '#data-readers/read-delayed-labels.ts'
import { readTable } from '#data-readers/read.ts'
import { BEGINS_LATE } from '#data-readers/windows/delayed-labels.ts'
import { resolveDatasetPath } from '#local/device-data.ts'
import { type FolderManifests, readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { getCandidates } from '#simulation/candidates.ts'
import { toConfiguration } from '#simulation/fleet/tables.ts'
import { formatCells } from '../columns/profile.ts'
import { note, type Remark, warn } from '../decisions.ts'

/** Reads the data in the folder `path` as its nodes do. The check of the folder explains why a node cannot. */
export async function reportMatches(path: string, manifests: FolderManifests): Promise<Remark[]> {
  const all: LogMatches[] = []
  let failing = 0
  const folder = await readCampaignFolder(path, { manifests })
  for (const [node, { dataset }] of folder.rounds.flatMap((round) => [...getCandidates(folder, round)])) {
    const file = resolveDatasetPath(folder.data.get(node) ?? path, dataset)
    const options = {
      ...toConfiguration(file, dataset),
      onMatches: (matches: LogMatches) => void all.push(matches),
    }
    const table = await readTable(file, dataset.labelColumns, options).catch(() => undefined)
    failing += table?.labels.filter((label) => label === 1).length ?? 0
  }
  const [first] = all
  if (!first) return []
  const known = new Set(all.flatMap((matches) => matches.known))
  const { size } = new Set(all.flatMap(({ found }) => [...found]))
  const counts = `${size} of the log's ${first.rows + first.unusable} events have samples of their machine within --within before them, and ${failing} samples fail`
  const remedy =
    size > 0
      ? 'add --set events.log.completeUntil=FileTime if the log is up to date'
      : 'compare the dates and time zones'
  const unusable = warn('events', `${first.unusable} rows of the log lack a valid time or machine`, {
    choice: 'the samples before them count as ok',
  })
  return [
    failing > 0
      ? note('events', counts)
      : warn('events', counts, { choice: 'there is nothing to learn', flag: remedy }),
    ...(first.unusable > 0 ? [unusable] : []),
    ...(all.some((matches) => matches.beginsLate()) ? [warn('events', BEGINS_LATE)] : []),
    ...warnOfUnknown(first.unknown.filter((name) => !known.has(name))),
  ]
}

export function warnOfUnknown(names: readonly string[]): Remark[] {
  return names.length > 0
    ? [warn('events', `the log names machines that have no readings: ${formatCells(names)}`)]
    : []
}
