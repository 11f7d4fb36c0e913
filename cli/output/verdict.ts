// Formats a verdict for a terminal or a pipe.
import { sanitize } from '#insights/sanitize.ts'
import { describeInputs } from '#insights/verdict/describe-inputs.ts'
import { describeVerdict } from '#insights/verdict/describe.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { padColumns } from '#util/text/columns.ts'
import { truncateMiddle } from '#util/text/shorten.ts'
import { wrap } from '#util/text/wrap.ts'

const MIN_NAME_LENGTH = 8
const MAX_INPUTS = 5
const MAX_INPUT_NAME_LENGTH = 40

/** `campaign` is set if there are several. The table has its caption and the next step, and is empty if nothing was scored. */
export function formatVerdict(
  verdict: ShownVerdict,
  campaign: string | undefined,
  width: number,
): { sentence: string[]; table: string[]; details: string[][] } {
  const { sentence, caption, columns, rows, nextSteps, notes } = describeVerdict(verdict)
  const wrapAll = (texts: readonly string[]): string[] => texts.flatMap((text) => wrap(sanitize(text), width))
  const lines = rows.map(({ cells }) => columns.map(({ key }) => sanitize(cells[key])))
  const table = fitTable([columns.map(({ title }) => title), ...lines], width)
  return {
    sentence: wrapAll([campaign === undefined ? sentence : `${campaign}: ${sentence}`]),
    table: columns.length > 1 ? [...wrapAll([`${caption}:`]), ...table, ...wrapAll(nextSteps)] : [],
    details: columns.length > 1 ? [...listInputs(verdict), ...notes].map((text) => wrapAll([text])) : [],
  }
}

/** The first inputs show a leak. The dashboard and the report list the others. */
function listInputs(verdict: ShownVerdict): string[] {
  const inputs = describeInputs(verdict)
  if (!inputs || inputs.rows.length === 0) return inputs?.notes ?? []
  const shown = inputs.rows
    .slice(0, MAX_INPUTS)
    .map(({ name, value }) => `${truncateMiddle(name, MAX_INPUT_NAME_LENGTH)} ${value}`)
  const { total = 0, shuffles, samples } = verdict.explanation?.inputs ?? {}
  const others = total - shown.length
  return [
    `${inputs.caption} (± the deviation of ${shuffles} shuffles on ${samples} samples${verdict.seeds ? ', for the first seed' : ''}): ${shown.join(', ')}${others > 0 ? `, and ${others} more` : ''}.`,
  ]
}

/** For output that shows everything. */
export function formatVerdictSection(verdict: ShownVerdict, campaign: string, width: number): string {
  const { sentence, table, details } = formatVerdict(verdict, undefined, width)
  return [`\nVerdict of ${campaign}:`, ...sentence, ...table, ...details.flat()].join('\n')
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
