// Adds the columns of a data set's `calendar` to its rows, at the places where the model takes them.
import { expandArrays } from '../table/arrays.ts'
import { quote } from '../table/diagnosis.ts'
import { MismatchError } from '../table/errors.ts'
import { checkMemory } from '../table/memory.ts'
import type { ModelColumns } from '../table/settings.ts'
import type { Rows } from '../table/table.ts'
import { loadTimeZone } from '../table/time-columns.ts'
import { createCalendar, type Derive, listCalendarColumns } from '../time/calendar.ts'

/** Returns the settings with which the files are read. */
export function withoutCalendar<Settings extends ModelColumns>(settings: Settings): Settings {
  const derived = listCalendarColumns(settings.calendar)
  const omit = (names: readonly string[] | undefined) => names?.filter((name) => !derived.includes(name))
  return {
    ...settings,
    featureColumns: omit(settings.featureColumns),
    optionalColumns: omit(settings.optionalColumns),
    // A derived column hides a stored one of the same name.
    unusedColumns: [...(settings.unusedColumns ?? []), ...derived],
  }
}

export function addCalendar(table: Rows, settings: ModelColumns): Rows {
  const { rows, times = [], origins, arrays, featureColumns: stored } = table
  const timeZone = settings.calendar?.timeZone ?? settings.time?.timeZone ?? 'UTC'
  loadTimeZone(timeZone, 'calendar.timeZone')
  const calendar = createCalendar({ ...settings.calendar, timeZone })
  const named = settings.featureColumns
  const featureColumns = named ? expandArrays(named, arrays) : [...stored, ...calendar.keys()]
  const width = featureColumns.length
  if (width === stored.length) return table
  checkMemory(rows * width, table.features.length)
  let next = 0
  const sources = featureColumns.map((name) => {
    const derive = calendar.get(name)
    return derive ? encodeCategories(name, derive, settings) : next++
  })
  const merge = <Values extends Float32Array | Uint32Array>(
    from: Values,
    into: Values,
    get: (derive: Derive, row: number) => number,
  ): Values => {
    for (const [column, source] of sources.entries())
      for (let row = 0; row < rows; row++)
        into[row * width + column] =
          typeof source === 'number' ? (from[row * stored.length + source] as number) : get(source, row)
    return into
  }
  return {
    ...table,
    featureColumns,
    features: merge(table.features, new Float32Array(rows * width), (derive, row) =>
      derive(times[row] ?? NaN),
    ),
    // A derived value is no reading, so it must not make a row of held values look new.
    ...(origins && {
      origins: {
        ...origins,
        features: merge(
          origins.features,
          new Uint32Array(rows * width),
          (_, row) => origins.features[row * stored.length] ?? row,
        ),
      },
    }),
  }
}

/** As for a stored column, the model gets the index of the category. */
function encodeCategories(
  name: string,
  derive: Derive,
  { featureCategories = {}, otherCategory }: ModelColumns,
): Derive {
  const categories = Object.hasOwn(featureCategories, name) ? featureCategories[name]?.map(Number) : undefined
  if (!categories) return derive
  return (timeMs) => {
    const value = derive(timeMs)
    if (Number.isNaN(value)) return NaN
    const index = categories.indexOf(value)
    if (index >= 0) return index
    if (otherCategory) return categories.length
    throw new MismatchError(
      `the categories of column ${quote(name)} lack a value that calendar derives; weekday has "0" to "6", weekend "0" and "1", and hour is a number`,
    )
  }
}
