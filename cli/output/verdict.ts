// Formats a verdict for a terminal or a pipe.
import { sanitize } from '#insights/sanitize.ts'
import { describeVerdict } from '#insights/verdict/describe.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { padColumns } from '#lib/text/columns.ts'
import { truncateMiddle } from '#lib/text/shorten.ts'
import { wrap } from './findings.ts'

const MIN_NAME_LENGTH = 8

/** `campaign` is set if there are several. The table has its caption and notes, and is empty if nothing was scored. */
export function formatVerdict(
  verdict: ShownVerdict,
  campaign: string | undefined,
  width: number,
): Record<'sentence' | 'table', string[]> {
  const { sentence, caption, columns, rows, notes } = describeVerdict(verdict)
  const wrapAll = (texts: readonly string[]): string[] => texts.flatMap((text) => wrap(sanitize(text), width))
  const lines = rows.map(({ cells }) => columns.map(({ key }) => sanitize(cells[key])))
  const table = fitTable([columns.map(({ title }) => title), ...lines], width)
  return {
    sentence: wrapAll([campaign === undefined ? sentence : `${campaign}: ${sentence}`]),
    table: columns.length > 1 ? [...wrapAll([`${caption}:`]), ...table, ...wrapAll(notes)] : [],
  }
}

/** For output that shows everything. */
export function formatVerdictSection(verdict: ShownVerdict, campaign: string, width: number): string {
  const { sentence, table } = formatVerdict(verdict, undefined, width)
  return [`\nVerdict of ${campaign}:`, ...sentence, ...table].join('\n')
}

/** Narrows the gaps, and then shortens the names. */
function fitTable(rows: readonly (readonly string[])[], width: number): string[] {
  const align = (gap: number, nameLength = Infinity): string[] =>
    padColumns(
      rows.map(([name = '', ...others]) => [truncateMiddle(name, nameLength), ...others]),
      gap,
      (column) => column > 0,
    )
  const measureExcess = (gap: number): number => Math.max(...align(gap).map(({ length }) => length)) - width
  if (measureExcess(2) <= 0) return align(2)
  const longest = Math.max(...rows.map(([name = '']) => name.length))
  return align(1, Math.max(MIN_NAME_LENGTH, longest - measureExcess(1)))
}
