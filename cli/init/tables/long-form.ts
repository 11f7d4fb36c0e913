// Proposes manifests for a log with one row per time and tag, if --label names one of its tags.
import { toLooseName } from '#datasets/table/match-columns.ts'
import { TimeParser } from '#datasets/time/parse-time.ts'
import { VALUE_COLUMNS } from '#datasets/windows/infer-settings.ts'
import type { DatasetFields, Proposal } from '../proposal.ts'
import { getQuantile } from './order.ts'
import { listSteps, listTimeFormats, type Profile, profileColumns } from './profile.ts'
import type { Tables } from './propose.ts'
import { type Table, toCells } from './table.ts'

/** WinCC writes VarValue. */
const VALUE_NAMES = [...VALUE_COLUMNS, 'varvalue']
/** Home Assistant writes these for an entity of any kind. */
const MARKERS = ['unavailable', 'unknown']
const STEP_SECONDS = [86_400, 3600, 900, 300, 60, 10, 1]
const DAY_SECONDS = 86_400
const MAX_CELLS = 10_000_000

interface Reading {
  readonly ms: number
  readonly time: string
  readonly tag: string
  readonly value: string
}

export function proposeForLog(
  data: Tables,
  label: string | undefined,
  propose: (wide: Tables) => Proposal,
): Proposal | undefined {
  const names = [...([...data.nodes.values()][0]?.columns.keys() ?? [])].map(toLooseName)
  if (label === undefined || names.includes(toLooseName(label))) return undefined
  const columns = profileColumns([...data.nodes.values()])
  const tag = columns.find(({ values }) => values.has(label))
  const value = columns.find(({ name }) => VALUE_NAMES.includes(toLooseName(name)))
  const time = columns.find(({ kind }) => kind === 'time')
  if (!tag || !value || !time) return undefined
  const read = (table: Table): Reading[] => listReadings(table, { time, tag, value })
  const toWide = (table: Table): Table => widen(read(table), time.name)
  const nodes = new Map([...data.nodes].map(([node, table]) => [node, { ...table, ...toWide(table) }]))
  const proposal = propose({ ...data, nodes, test: data.test && toWide(data.test) })
  const stepSeconds = chooseStep([...data.nodes.values()].slice(0, 1).flatMap(read))
  const fields: DatasetFields = {
    longForm: { tagColumn: tag.name, valueColumn: value.name },
    missing: [...(proposal.dataset.fields.missing ?? []), ...MARKERS],
    stepSeconds,
    columns: [
      {
        name: '*',
        aggregate: 'Last',
        carryForwardSeconds: DAY_SECONDS,
        ...(value.unit && { unit: value.unit }),
      },
    ],
  }
  const note = `the files are read as a log of changes, with one row per ${stepSeconds} s and values held for a day; check stepSeconds and columns`
  const dataset = { ...proposal.dataset, fields: { ...proposal.dataset.fields, ...fields } }
  // The gaps between changes say nothing about those between steps.
  for (const { window } of proposal.model.fields.inputs ?? []) delete window?.maximumGapSeconds
  return { ...proposal, dataset, notes: [note, ...proposal.notes] }
}

function listReadings(
  { columns }: Table,
  { time, tag, value }: Record<'time' | 'tag' | 'value', Profile>,
): Reading[] {
  const parser = new TimeParser({
    column: time.name,
    format: listTimeFormats(time)[0] ?? 'Auto',
    timeZone: 'UTC',
  })
  const [times = [], tags = [], values = []] = [time, tag, value].map(({ name }) => columns.get(name)?.first)
  return times
    .map((text, row) => ({
      ms: parser.read(text) ?? NaN,
      time: text,
      tag: tags[row] ?? '',
      value: values[row] ?? '',
    }))
    .filter(({ ms }) => !Number.isNaN(ms))
    .sort((one, other) => one.ms - other.ms)
}

/** Has a row for each time, with the last value of every tag. */
function widen(readings: readonly Reading[], timeColumn: string): Table {
  const tags = new Map(readings.map(({ tag }) => [tag, [] as string[]]))
  const rows = [...Map.groupBy(readings, ({ ms }) => ms).values()]
  if (rows.length * tags.size > MAX_CELLS)
    throw new Error(
      `the log has ${tags.size} tags at ${rows.length} times, which is too many for init; start with a shorter export`,
    )
  const last = new Map<string, string>()
  for (const row of rows) {
    for (const { tag, value } of row) last.set(tag, MARKERS.includes(value) ? '' : value)
    for (const [tag, cells] of tags) cells.push(last.get(tag) ?? '')
  }
  tags.set(
    timeColumn,
    rows.map(([first]) => first?.time ?? ''),
  )
  return { rows: rows.length, columns: new Map([...tags].map(([name, cells]) => [name, toCells(cells)])) }
}

/** Returns a round number near the usual interval of the most frequent tag. */
function chooseStep(readings: readonly Reading[]): number {
  const [busiest = []] = [...Map.groupBy(readings, ({ tag }) => tag).values()].sort(
    (a, b) => b.length - a.length,
  )
  const seconds = getQuantile(listSteps(busiest.map(({ ms }) => ms))) / 1000
  return STEP_SECONDS.find((step) => step <= 1.5 * seconds) ?? 1
}
