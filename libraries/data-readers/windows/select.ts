// Selects samples of a table, keeping all per-sample values aligned.

export interface PerSample {
  readonly rows: number
  readonly features: Float32Array
  /** See TableInputs. */
  readonly starts?: Uint32Array
  readonly labels: Float32Array
  readonly spans?: Float64Array
  readonly groups?: Float64Array
  readonly people?: Float64Array
  readonly lastKnown?: Float32Array
  readonly labelRows?: Float64Array
  readonly weights?: Float32Array
  /** See HeldValues. */
  readonly featureRows?: Uint32Array
  readonly readingRows?: Uint32Array
}

const PER_SAMPLE = [
  'labels',
  'spans',
  'groups',
  'people',
  'lastKnown',
  'weights',
  'labelRows',
  'readingRows',
] as const

export function selectSamples<Table extends PerSample>(table: Table, samples: Uint32Array): Table {
  const inputs = table.starts ? (['starts'] as const) : (['features', 'featureRows'] as const)
  const picked = [...inputs, ...PER_SAMPLE].flatMap((key) => {
    const values: PerSample[typeof key] = table[key]
    return values ? [[key, pickRows(values, table.rows, samples)] as const] : []
  })
  return { ...table, ...Object.fromEntries(picked), rows: samples.length }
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
