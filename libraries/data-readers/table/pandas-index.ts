// Drops the pandas index, an unnamed first column, if the table has one more feature than the model expects.

interface Features {
  readonly featureColumns: readonly string[]
  readonly features: Float32Array
  readonly rows: number
  readonly protectedUnit?: object | undefined
}

/** The reader does not know the model's input size, so the note describes both outcomes. */
export function notePandasIndex(featureColumns: readonly string[]): string[] {
  if (featureColumns[0] !== '') return []
  return [
    'the first feature has no name, like the index that pandas writes; it is skipped if the model takes one feature fewer, and is an input otherwise',
  ]
}

export function dropPandasIndex<Table extends Features>(table: Table, modelFeatures: number): Table {
  const { featureColumns, features, rows } = table
  const width = featureColumns.length
  if (width !== modelFeatures + 1 || featureColumns[0] !== '') return table
  if (!table.protectedUnit && !hasIntegerIndex(features, width)) return table
  const others = new Float32Array(rows * modelFeatures)
  for (let row = 0; row < rows; row++)
    others.set(features.subarray(row * width + 1, (row + 1) * width), row * modelFeatures)
  return { ...table, featureColumns: featureColumns.slice(1), features: others }
}

function hasIntegerIndex(features: Float32Array, width: number): boolean {
  for (let at = 0; at < features.length; at += width) if (!Number.isInteger(features[at])) return false
  return true
}
