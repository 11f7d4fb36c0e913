// Adds a file's key=value partition values as columns. Uses only keys that a manifest names. A partition value
// overrides a file column of the same name. RowKeyReader fills in times and groups. Errors never quote a value.
import { type SkipReason, sumSkipped } from '#federation/wire/reports/skipped.ts'

import { expandArrays } from '../table/arrays.ts'
import { CellReader } from '../table/cell-reader.ts'
import { type ColumnRole, readCell, assignRoles } from '../table/columns.ts'
import { isMissing } from '../table/missing.ts'
import type { Rows } from '../table/table.ts'
import type { TableSettings } from '../table/settings.ts'
import { UnreadableError } from '../table/errors.ts'
import { type Diagnosis, diagnoseUnknownClass, diagnoseCell } from '../table/diagnosis.ts'
import { isFilter } from '../table/row-filter.ts'
import { RowKeyReader } from '../table/row-keys.ts'

type Values = ReadonlyMap<string, string>

export async function readWithPartitionValues(
  values: Values,
  settings: TableSettings,
  read: (settings: TableSettings) => Promise<Rows>,
): Promise<Rows> {
  const { labelColumns, featureColumns } = settings
  const { numbers, skipReason } = parseValues(values, settings)
  const inFile = (names: readonly string[]): string[] => names.filter((name) => !values.has(name))
  const table = await read({
    ...settings,
    labelColumns: inFile(labelColumns),
    featureColumns: featureColumns && inFile(featureColumns),
    partitionColumns: [...values.keys()],
  })
  const named = {
    ...table,
    featureColumns: featureColumns ? expandArrays(featureColumns, table.arrays) : table.featureColumns,
  }
  if (skipReason) return skipAllRows(named, skipReason)
  const fill = (fileValues: Float32Array, names: readonly string[], constants: ReadonlyMap<string, number>) =>
    constants.size === 0
      ? fileValues
      : interleave(
          fileValues,
          names.map((name) => constants.get(name)),
          table.rows,
        )
  return {
    ...named,
    features: fill(table.features, named.featureColumns, numbers.features),
    labels: fill(table.labels, expandArrays(labelColumns, table.arrays), numbers.labels),
  }
}

function parseValues(values: Values, settings: TableSettings) {
  const names = [...values.keys()]
  const texts = [...values.values()]
  const places = new Map(names.map((name, place) => [name, place]))
  const keyColumns = new RowKeyReader({ ...settings, partitionValues: undefined, groupNumbers: undefined })
    .columns
  const inPartitions = (all: readonly string[] = []): string[] => all.filter((name) => places.has(name))
  const roles = assignRoles(
    names,
    { places, keyColumns: keyColumns.filter(({ name }) => places.has(name)) },
    {
      ...settings,
      labelColumns: inPartitions(settings.labelColumns),
      featureColumns: inPartitions(settings.featureColumns),
    },
  )
  // Partition values always use a decimal point, regardless of the files.
  const cells = new CellReader({ ...settings, csv: { decimal: '.' } }, 'row')
  const numbers = { features: new Map<string, number>(), labels: new Map<string, number>() }
  for (const role of [...roles.keys, ...roles.labels, ...roles.features]) {
    const name = names[role.column] ?? ''
    const text = texts[role.column] ?? ''
    const reading = readCell(text, role, cells.form)
    if (!reading) {
      const skipReason =
        isMissing(text) || isFilter(role) || role.isLabel ? cells.skipReason(text, role) : undefined
      if (skipReason ?? settings.protectedUnit) return { numbers, skipReason: skipReason ?? 'missingValue' }
      const { what, remedies } = diagnoseValue(text, role)
      throw new UnreadableError(
        [`the partition value of ${role.title} ${what}`, ...remedies.slice(0, 1)].join('; '),
      )
    }
    if (!role.key) numbers[role.isLabel ? 'labels' : 'features'].set(name, reading.value)
  }
  return { numbers }
}

function diagnoseValue(text: string, { key, classes }: ColumnRole): Diagnosis {
  if (key) return key.diagnose(text)
  return classes && !isMissing(text) ? diagnoseUnknownClass(classes) : diagnoseCell(text)
}

/** @param constants a value per output column; an undefined entry is filled from `fileValues` */
function interleave(
  fileValues: Float32Array,
  constants: readonly (number | undefined)[],
  rows: number,
): Float32Array {
  const all = new Float32Array(rows * constants.length)
  for (let at = 0, next = 0; at < all.length; at++)
    all[at] = constants[at % constants.length] ?? (fileValues[next++] as number)
  return all
}

function skipAllRows({ clockChanges: _changes, ...table }: Rows, reason: SkipReason): Rows {
  return {
    ...table,
    rows: 0,
    features: new Float32Array(),
    labels: new Float32Array(),
    ...(table.times && { times: new Float64Array() }),
    ...(table.groups && { groups: new Uint32Array() }),
    skipped: sumSkipped([table.skipped, { [reason]: table.rows }]),
  }
}
