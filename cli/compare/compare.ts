// Prints a comparison of campaigns in one of four formats.
import { renderComparisonHtml } from '#dashboard/report/html.ts'
import { compareCampaigns } from '#insights/comparison/compare.ts'
import { type Comparison, MAX_COMPARED } from '#insights/comparison/comparison.ts'
import { comparisonToCsv } from '#insights/comparison/csv.ts'
import { toSafeJson } from '#insights/sanitize.ts'
import { findCampaigns } from '../cluster/campaigns.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import { print, printNote } from '../output/print.ts'
import { type CurveChoice, formatComparison } from './format.ts'

export interface CompareFlags extends ReaderFlags, CurveChoice {
  output?: 'table' | 'csv' | 'json' | 'html'
}

export async function showComparison(names: readonly string[], flags: CompareFlags): Promise<void> {
  validate(names, flags)
  using reader = new ClusterReader(flags)
  const comparison = compareCampaigns(await findCampaigns(reader, names))
  // The other formats contain the notes.
  if (flags.output === 'csv') for (const note of comparison.notes) printNote(note)
  await print(await render(comparison, flags))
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
