// Prints a comparison of campaigns in one of four formats.
import { renderComparisonHtml } from '#dashboard/report/html.ts'
import type { CampaignSource } from '#insights/campaign-source.ts'
import { compareCampaigns } from '#insights/comparison/compare.ts'
import { type Comparison, MAX_COMPARED } from '#insights/comparison/comparison.ts'
import { comparisonToCsv } from '#insights/comparison/csv.ts'
import { toSafeJson } from '#insights/sanitize.ts'
import { findCampaigns, formatRuns } from '../cluster/campaigns.ts'
import { type FolderFlags, readKeptCampaigns, selectLastRuns } from '../cluster/folder.ts'
import type { ReaderFlags } from '../cluster/reader.ts'
import { print, printNote } from '../output/print.ts'
import { type CurveChoice, formatComparison } from './format.ts'

export interface CompareFlags extends ReaderFlags, FolderFlags, CurveChoice {
  output?: 'table' | 'csv' | 'json' | 'html'
}

export async function showComparison(names: readonly string[], flags: CompareFlags): Promise<void> {
  validate(names, flags)
  const comparison = compareCampaigns(
    await (names.length > 0 ? findCampaigns(names, flags) : findLastRuns(flags)),
  )
  // The other formats contain the notes.
  if (flags.output === 'csv') for (const note of comparison.notes) printNote(note)
  await print(await render(comparison, flags))
}

async function findLastRuns({ folder }: FolderFlags): Promise<CampaignSource[]> {
  if (folder === undefined) throw new Error('name the campaigns to compare, or use --folder')
  const kept = await readKeptCampaigns(folder)
  const chosen = selectLastRuns(kept, 2).slice(-MAX_COMPARED)
  const others = kept.filter((source) => !chosen.includes(source))
  if (others.length > 0) printNote(`to compare other runs, name them: ${formatRuns(others)}`)
  return chosen
}

function validate(names: readonly string[], { output = 'table', metric, by }: CompareFlags): void {
  if (names.length > MAX_COMPARED)
    throw new Error(`got ${names.length} campaigns; compare at most ${MAX_COMPARED}, or use \`export\``)
  if (output !== 'table' && (metric ?? by) !== undefined)
    throw new Error(`--metric and --by apply only to the table; -o ${output} has every metric and axis`)
  if (output === 'html' && process.stdout.isTTY)
    throw new Error('-o html writes a file to the standard output; add > comparison.html')
}

async function render(comparison: Comparison, flags: CompareFlags): Promise<string> {
  switch (flags.output) {
    case 'csv':
      return comparisonToCsv(comparison)
    case 'json':
      return toSafeJson(comparison)
    case 'html':
      return renderComparisonHtml(comparison)
    default:
      return formatComparison(comparison, flags)
  }
}
