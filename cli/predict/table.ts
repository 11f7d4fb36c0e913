// Reads a file as a node does, and says what the reader has skipped or assumed.
import type { Samples } from '#answers/inputs/samples.ts'
import { fitToColumns } from '#answers/inputs/settings.ts'
import { toTableSamples } from '#answers/inputs/table-samples.ts'
import { type TracedRows, TracedSource } from '#answers/inputs/traced-source.ts'
import type { ModelInterface } from '#answers/tensors.ts'
import type { DatasetConfiguration as Settings } from '#data-readers/configuration.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { describeError, getPlaces } from '#data-readers/table/errors.ts'
import { matchColumns, renameColumns } from '#data-readers/table/match-columns.ts'
import { getNoteTexts } from '#data-readers/table/notes.ts'
import { readSeries } from '#data-readers/windows/series.ts'
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { product } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import type { Source } from './settings.ts'

const AS_WRITTEN =
  'the model stores no settings for raw values, so they are taken as written; if the data set declares missing codes, such as -999, or conversions, add --folder'
const AS_ONE_SERIES =
  'the rows are taken as one series in file order; to use a time column and groups, add --folder'

export async function readTableSamples(
  source: Source,
  given: Settings,
  { inputs, data }: ModelInterface,
): Promise<Samples> {
  const { path } = source
  const { rows, settings } = await readTracedRows(source, given)
  const [only, other] = inputs.map(({ shape }) => product(shape.slice(1)) / (settings.window?.rows ?? 1))
  if (!settings.featureColumns && (other !== undefined || only !== rows.featureColumns.length))
    throw new Error(
      `${path}: the model names no columns, and the file's ${rows.featureColumns.length} do not fit its inputs; name the other columns with --keep, or list the inputs' columns in the EdgeModel`,
    )
  const samples = toTableSamples(rows, settings, inputs, path)
  return {
    ...samples,
    listNotes: () => [
      ...listNotes(rows, settings),
      ...samples.listNotes(),
      ...(source.folder === undefined && data?.reading === undefined ? [AS_WRITTEN] : []),
    ],
  }
}

function listNotes({ trace, steps, ...rows }: TracedRows, settings: Settings): string[] {
  const { window, time, groupBy, featureColumns } = settings
  const skipped = formatCounts(rows.skipped ?? {})
  const [firstBad] = steps ? trace.reasons.values() : []
  return [
    ...getNoteTexts(rows.notes),
    skipped && `not used: ${skipped}`,
    firstBad && `rows with unusable values: ${trace.reasons.size}; in the first, ${firstBad}`,
    (window?.rows ?? 1) > 1 && !(time ?? groupBy) && AS_ONE_SERIES,
    !featureColumns && `the model names no columns, so it gets these: ${formatList(rows.featureColumns, 10)}`,
  ].flatMap((note) => (note ? [note] : []))
}

/** @param present the file's columns, once a read has found that it lacks one */
async function readTracedRows(
  from: Source,
  given: Settings,
  present?: readonly string[],
): Promise<{ rows: TracedRows; settings: Settings }> {
  const { path, keep, folder } = from
  const settings = fitToColumns(
    given,
    (name) => !present || matchColumns([name], present).missing.length === 0,
  )
  const { labelColumns, weightColumn, ...others } = settings
  const unusedColumns = labelColumns.concat(weightColumn ?? [])
  const source = new TracedSource(settings.path, settings, keep)
  try {
    const { rows } = await readSeries(source, { ...others, labelColumns: [], unusedColumns })
    return { rows: rows as TracedRows, settings }
  } catch (error) {
    if (error instanceof RangeError) throw error
    const columns = present ? undefined : findAbsent(error)?.listColumns()
    if (columns) return await readTracedRows(from, given, renameColumns(columns, given.rename))
    const hint = folder === undefined ? ". To read it with a campaign's data set, add --folder" : ''
    throw new Error(`${path}: ${describeAbsent(error, folder) ?? describeError(error) + hint}`, {
      cause: error,
    })
  }
}

const findAbsent = (error: unknown) => getPlaces(error).find(({ absent }) => absent)?.absent

/** The readers' own message assumes manifests, and may not quote the file's names. */
function describeAbsent(error: unknown, folder: string | undefined): string | undefined {
  const absent = findAbsent(error)
  if (!absent || folder !== undefined) return undefined
  const [lacking, present] = [absent.names, absent.listColumns()].map((names) =>
    formatList(names.map(quote), 10),
  )
  return `it has no column ${lacking}, but ${present}; correct the names, or add --folder if the campaign's data set describes the file's layout, such as its sheet or other names`
}
