// Formats one device's inspection for the terminal. Long lists are truncated; `--json` prints them in full.
import type { DetectedFormat } from '#data-readers/table/detected-format.ts'
import { describeLoss } from '#federation/wire/reports/data-report.ts'
import { SKIP_REASONS, type SkipReason } from '#federation/wire/reports/skipped.ts'
import { padColumns } from '#util/text/columns.ts'
import { andMore } from '#util/text/shorten.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { formatPercent } from '#util/text/percent.ts'
import type { Inspection } from './inspect-device.ts'
import type { Column, Example } from './summary.ts'

const MAX_LINES = 40
const MAX_VALUES = 24
const TITLE_WIDTH = 10

export function formatInspection(inspection: Inspection): string {
  const { columns, notes, error, errorAt, examples } = inspection
  const loss = describeLoss({ ...inspection, notes: [] })
  return formatSections(inspection, {
    format: truncateList(formatFiles(inspection.files), MAX_LINES),
    time: formatTimes(inspection),
    columns: formatColumns(columns),
    inputs: inspection.inputs ?? [],
    label: inspection.label,
    samples: formatSamples(inspection),
    skipped: formatSkipped(inspection),
    warning: loss === undefined ? [] : [loss],
    notes,
    examples: examples.map(formatExample),
    REJECTED: error === null ? [] : [error, ...errorAt],
  })
}

/** Omits the sections that have no lines. */
export function formatSections(
  { name, dataset, model }: Pick<Inspection, 'name' | 'dataset' | 'model'>,
  sections: Readonly<Record<string, readonly string[]>>,
): string {
  const lines = Object.entries(sections).flatMap(([title, texts]) =>
    texts.map(
      (text, index) => `  ${(index === 0 ? title : '').padEnd(TITLE_WIDTH)}${escapeControlChars(text)}`,
    ),
  )
  return [
    `${escapeControlChars(name)}: data set ${dataset}${model === null ? '' : ` for EdgeModel ${model}`}`,
    ...lines,
  ].join('\n')
}

/** Groups files with the same detected format on one line. */
function formatFiles(files: readonly DetectedFormat[]): string[] {
  return [...Map.groupBy(files, formatDetected)].map(([text, [first, ...others]]) => {
    if (first?.file === undefined) return text
    return `${text} (${first.file}${andMore(others.length)})`
  })
}

function formatDetected({
  format,
  compression,
  encoding,
  delimiter,
  decimal,
  headerLine,
}: DetectedFormat): string {
  return [
    format,
    compression,
    encoding,
    delimiter && `delimiter ${JSON.stringify(delimiter)}`,
    decimal && `decimal mark "${decimal}"`,
    headerLine && `header in line ${headerLine}`,
  ]
    .filter(Boolean)
    .join(', ')
}

function formatTimes({ timeFormat, timeZone, timeRange }: Inspection): string[] {
  if (timeFormat === null) return []
  return [
    timeZone === null ? timeFormat : `${timeFormat}; local times are in ${timeZone}`,
    ...(timeRange ? [timeRange.join(' to ')] : []),
  ]
}

export function formatColumns(columns: readonly Column[]): string[] {
  if (columns.length === 0) return []
  const { input = [], label = [], weight = [] } = Object.groupBy(columns, ({ role }) => role)
  const shown = [...input.slice(0, MAX_LINES), ...label.slice(0, MAX_LINES), ...weight]
  const rows = [
    ['NAME', 'ROLE', 'MINIMUM', 'MAXIMUM', 'MISSING'],
    ...shown.map(({ name, shape, role, minimum, maximum, missingShare }) => [
      (escapeControlChars(name) || '""') + (shape ? ` [${shape.join(', ')}]` : ''),
      role,
      String(minimum ?? '-'),
      String(maximum ?? '-'),
      formatPercent(missingShare),
    ]),
  ]
  const lines = padColumns(rows, 2)
  return shown.length < columns.length ? [...lines, `… ${columns.length - shown.length} more`] : lines
}

function formatSamples({ rows, samples, heldOut, classes, error }: Inspection): string[] {
  if (samples === 0 && error !== null) return rows > 0 ? [`none from ${rows} rows`] : []
  const counts = truncateList(classes?.map((entry) => `${entry.name}: ${entry.samples}`) ?? [], MAX_VALUES)
  return [
    `${samples} from ${rows} rows${heldOut === null ? '' : `, ${heldOut} of them held out`}`,
    ...(counts.length > 0 ? [`by class: ${counts.join(', ')}`] : []),
  ]
}

export function formatSkipped({
  skipped,
  skippedAt,
  error,
}: Pick<Inspection, 'skipped' | 'skippedAt' | 'error'>): string[] {
  const lines = Object.entries(skipped).map(
    ([reason, count]) => `${count} ${reason}: ${SKIP_REASONS[reason as SkipReason].meaning}`,
  )
  return lines.length === 0 && error === null
    ? ['nothing']
    : [...lines, ...truncateList(skippedAt, MAX_LINES)]
}

function formatExample({ inputs, labels, times }: Example): string {
  const format = (values: Example['inputs'], absent: string): string =>
    truncateList(
      values.map((value) => String(value ?? absent)),
      MAX_VALUES,
    ).join(' ')
  const span = times ? `  (${[...new Set(times)].join(' to ')})` : ''
  const label = labels.length > 0 ? ` -> ${format(labels, 'ignored')}` : ''
  return `${format(inputs, 'missing')}${label}${span}`
}

export function truncateList(texts: readonly string[], limit: number): readonly string[] {
  return texts.length > limit ? [...texts.slice(0, limit), `… ${texts.length - limit} more`] : texts
}
