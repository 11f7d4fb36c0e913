// Parses a .npy header (field names, dtypes, memory order) and enforces limits before any element is read.
// https://numpy.org/doc/stable/reference/generated/numpy.lib.format.html
import * as z from 'zod'

import { UnreadableError } from '../../table/errors.ts'
import { type DType, parseDType } from './dtypes.ts'
import { checkColumnCount } from '../common/typed-layout.ts'

/** NumPy's own limit. */
const MAX_DIMENSIONS = 64
const MAX_ROW_BYTES = 2 ** 28

/** Matches strings and the Python syntax that differs from JSON. */
const PYTHON = /'([^']*)'|"([^"]*)"|True|False|[()]|,\s*(?=[)\]}])/g
const AS_JSON: Readonly<Record<string, string>> = { True: 'true', False: 'false', '(': '[', ')': ']' }

/** The dtype of unnamed padding in aligned records. */
const PADDING = /^\|V(\d+)$/

const Header = z.object({
  descr: z.union([z.string(), z.array(z.tuple([z.string(), z.string()])).min(1)]),
  fortran_order: z.boolean(),
  shape: z.array(z.int().min(0)).max(MAX_DIMENSIONS),
})

/** Adjacent columns of one type: a field of a record, or the whole row of a plain array. */
export interface NpyField {
  readonly name: string
  readonly dtype: DType
  /** Byte offset within the row. */
  readonly offset: number
}

export interface NpyHeader {
  readonly rows: number
  readonly columns: number
  readonly rowBytes: number
  /** The shape of one row. */
  readonly dimensions: readonly number[]
  /** Fortran order, as in arrays saved from pandas. */
  readonly isColumnMajor: boolean
  readonly fields: readonly NpyField[]
}

export function parseHeader(text: string): NpyHeader {
  const { descr, fortran_order, shape } = parsePython(text)
  const [rows = 0, ...dimensions] = shape
  const isPlain = typeof descr === 'string'
  checkLayout(isPlain, fortran_order, dimensions)
  const count = dimensions.includes(0) ? 0 : dimensions.reduce((product, length) => product * length, 1)
  checkColumnCount(count)
  let rowBytes = 0
  const fields = (isPlain ? [['', descr] as const] : descr).flatMap(([name, type]) => {
    const padding = isPlain || name !== '' ? undefined : PADDING.exec(type)?.[1]
    rowBytes += Number(padding ?? 0)
    if (padding) return []
    const field = { name, dtype: parseDType(type), offset: rowBytes }
    rowBytes += field.dtype.size * count
    return [field]
  })
  if (rowBytes > MAX_ROW_BYTES) throw new UnreadableError(`it has rows of more than ${MAX_ROW_BYTES} bytes`)
  const isColumnMajor = fortran_order && dimensions.length > 0
  return { rows, columns: fields.length * count, rowBytes, dimensions, isColumnMajor, fields }
}

function checkLayout(isPlain: boolean, isFortran: boolean, dimensions: readonly number[]): void {
  if (isFortran && dimensions.length > 1)
    throw new UnreadableError(
      'it has an array of three or more dimensions in Fortran order; save numpy.ascontiguousarray(array)',
    )
  if (!isPlain && dimensions.length > 0)
    throw new UnreadableError('it has an array of records with more than one dimension; save array.ravel()')
}

/** Returns names such as `x.0.2` or `x.field`, or just `x` for one value per row. */
export function nameColumns(array: string, { columns, dimensions, fields }: NpyHeader): string[] {
  if (columns === 0) return []
  if (columns === fields.length) return fields.map(({ name }) => [array, name].filter(Boolean).join('.'))
  let names = [array]
  for (const [depth, length] of dimensions.entries()) {
    const separator = depth === 0 && array === '' ? '' : '.'
    const suffixes = Array.from({ length }, (_, index) => `${separator}${index}`)
    const longer = new Array<string>(names.length * length)
    for (let at = 0; at < longer.length; at++)
      longer[at] = (names[Math.floor(at / length)] as string) + (suffixes[at % length] as string)
    names = longer
  }
  return names
}

function parsePython(text: string): z.infer<typeof Header> {
  const json = text.replaceAll(PYTHON, (part, single?: string, double?: string) => {
    const inside = single ?? double
    return inside === undefined ? (AS_JSON[part] ?? '') : JSON.stringify(inside)
  })
  try {
    return Header.parse(JSON.parse(json))
  } catch {
    throw new UnreadableError(
      'it has an array with an unsupported header; save plain numbers, strings or datetime64',
    )
  }
}
