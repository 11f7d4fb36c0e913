// Decides how raw rows are read for a model.
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { mergeInputs } from '#training/data/inputs.ts'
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
  } as Settings
}
