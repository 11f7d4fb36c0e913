// Selects samples of a table, keeping all per-sample values aligned.

export interface PerSample {
  readonly rows: number
  readonly features: Float32Array
  /** See TableInputs. */
  readonly starts?: Uint32Array
  readonly labels: Float32Array
  readonly spans?: Float64Array
  readonly groups?: Float64Array
  readonly lastKnown?: Float32Array
  readonly labelRows?: Float64Array
  readonly weights?: Float32Array
}

export function selectSamples<Table extends PerSample>(table: Table, samples: Uint32Array): Table {
  const { rows, features, starts, labels, spans, groups, lastKnown, labelRows, weights } = table
  return {
    ...table,
    rows: samples.length,
    ...(starts
      ? { starts: pickRows(starts, rows, samples) }
      : { features: pickRows(features, rows, samples) }),
    labels: pickRows(labels, rows, samples),
    ...(spans && { spans: pickRows(spans, rows, samples) }),
    ...(groups && { groups: pickRows(groups, rows, samples) }),
    ...(lastKnown && { lastKnown: pickRows(lastKnown, rows, samples) }),
    ...(weights && { weights: pickRows(weights, rows, samples) }),
    ...(labelRows && { labelRows: pickRows(labelRows, rows, samples) }),
  }
}

/** Copies the given rows of a row-major matrix with `count` rows. */
export function pickRows<Values extends Float32Array | Float64Array | Uint32Array>(
  values: Values,
  count: number,
  rows: Uint32Array,
): Values {
  const width = count === 0 ? 0 : values.length / count
  const picked = new (values.constructor as new (length: number) => Values)(rows.length * width)
  for (const [index, row] of rows.entries())
    picked.set(values.subarray(row * width, (row + 1) * width), index * width)
  return picked
}

/** Returns the indices below `count` that pass the test, ascending. */
export function listIndices(count: number, isKept: (index: number) => boolean): Uint32Array {
  return new Uint32Array(count).map((_, index) => index).filter((index) => isKept(index))
}
