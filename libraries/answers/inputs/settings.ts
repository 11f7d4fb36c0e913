// Decides how raw rows are read for a model.
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { ALL_COLUMNS, combinesRows } from '#data-readers/table/column-rules.ts'
import { listCalendarColumns } from '#data-readers/time/calendar.ts'
import { mergeInputs } from '#training/data/inputs.ts'
import { getReading } from '../reading.ts'
import type { ModelInterface } from '../tensors.ts'

type Settings = Partial<DatasetConfiguration>

/** Returns the settings that follow from the model's columns and windows. */
export function describeInputs({ inputs }: ModelInterface): Settings {
  const { columns, window } = mergeInputs(inputs)
  if (!columns) return { ...(window && { window }) }
  const all = inputs.flatMap((input) => input.columns ?? [])
  // A column may be missing only if every input that takes it fills it in.
  const required = new Set(all.flatMap(({ name, optional }) => (optional ? [] : name)))
  const byName = <Value>(pick: (column: (typeof all)[number]) => Value | undefined) =>
    Object.fromEntries(
      columns.flatMap((column) => (pick(column) ? [[column.name, pick(column) as Value]] : [])),
    )
  const isNamed = inputs.length > 1
  const named = inputs.map(({ name, columns: own, window: part }) => ({
    name,
    ...(own && { columns: own.map((column) => column.name) }),
    ...(part && { window: part }),
  }))
  return {
    featureColumns: columns.map(({ name }) => name),
    optionalColumns: columns.map(({ name }) => name).filter((name) => !required.has(name)),
    featureCategories: byName(({ categories }) => categories),
    featureSizes: byName(({ size }) => size),
    padding: byName(
      ({ size = 1, padding }) => padding && { ...padding, size, cut: padding.cut ? true : undefined },
    ),
    // Each named input picks its values from these rows in its own order.
    ...(window && { window: isNamed ? { ...window, order: 'RowsFirst' } : window }),
    ...(isNamed && { inputs: named }),
  }
}

/** Returns the settings for a table without labels. `dataset` is that of a manifest, or else the version's own. */
export function resolveSettings(
  model: ModelInterface,
  location: Pick<DatasetConfiguration, 'path' | 'files'>,
  dataset: object = getStoredDataset(model),
): DatasetConfiguration {
  const own = describeInputs(model)
  return DatasetConfiguration.parse({
    labelColumns: [],
    ...dataset,
    ...own,
    // Only the data set has the longest gap that a window may span.
    ...(own.window && { window: { ...(dataset as Settings).window, ...own.window } }),
    ...location,
    unlabeled: true,
  })
}

function getStoredDataset(model: ModelInterface): object {
  const { dataset, maximumGapSeconds } = getReading(model.data) ?? {}
  const { window } = describeInputs(model)
  return { ...dataset, ...(window && { window: { ...window, maximumGapSeconds } }) }
}

/** Whether a sample's values come from several rows. */
export const isSeries = (settings: DatasetConfiguration): boolean =>
  (settings.window?.rows ?? 1) > 1 || settings.longForm !== undefined || combinesRows(settings)

/** Whether the table has a column. */
type Has = (name: string) => boolean

/** Leaves out the settings that would demand a column which the model can do without. */
export function fitToColumns(given: DatasetConfiguration, has: Has): DatasetConfiguration {
  const wide = given.longForm && !has(given.longForm.tagColumn) ? toWideForm(given) : given
  const { time, groupBy: _groupBy, calendar, where = {}, ...others } = wide
  const { isKeyed, groups } = findKeys(wide, has)
  const derives = derivesCalendar(wide, has)
  const filters = Object.entries(where).filter(([name]) => has(name))
  return {
    ...others,
    ...(time && (isKeyed || derives) && { time }),
    ...(derives && { calendar }),
    ...(groups.length > 0 && { groupBy: groups }),
    ...(filters.length > 0 && { where: Object.fromEntries(filters) }),
  }
}

function findKeys(settings: DatasetConfiguration, has: Has): { isKeyed: boolean; groups: string[] } {
  const { time, groupBy = [], featureColumns } = settings
  // A model that names no columns would take the time and the group for inputs.
  const isKeyed = isSeries(settings) || (!featureColumns && (!time || has(time.column)))
  // Nothing else would show that a table holds several series, so a series always needs its group.
  return { isKeyed, groups: isKeyed ? groupBy.filter((name) => isSeries(settings) || has(name)) : [] }
}

function derivesCalendar({ time, calendar, featureColumns }: DatasetConfiguration, has: Has): boolean {
  const derived = listCalendarColumns(calendar).filter((name) => featureColumns?.includes(name) ?? true)
  // Without a time, the table may state the hour or the weekday itself.
  return derived.length > 0 && ((time !== undefined && has(time.column)) || !derived.every(has))
}

/** The same readings with a column for each tag. Within a step of a long table, the last reading counts. */
function toWideForm({ longForm, ...settings }: DatasetConfiguration): DatasetConfiguration {
  const { stepSeconds, columns = [] } = settings
  if (stepSeconds !== undefined || longForm?.stepSeconds === undefined) return settings
  const all = {
    aggregate: 'Last',
    ...columns.find(({ name }) => name === ALL_COLUMNS),
    name: ALL_COLUMNS,
  } as const
  const others = columns.filter(({ name }) => name !== ALL_COLUMNS)
  return { ...settings, stepSeconds: longForm.stepSeconds, columns: [all, ...others] }
}
