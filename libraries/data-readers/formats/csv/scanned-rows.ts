// Post-processes rows that the scanner has written to the matrix.
import type { ColumnRole, Roles } from '../../table/columns.ts'
import type { MatrixBlock } from '../../table/matrix.ts'
import { MISSING } from './scanner.ts'
import { BAD_READING } from '../../table/column-rules.ts'

type Numbers = Pick<Roles, 'features' | 'labels'>

interface Part {
  readonly roles: readonly ColumnRole[]
  /** Row-major. */
  readonly values: Float32Array
}

function getParts(
  { values, firstLabel, row }: MatrixBlock,
  { features, labels }: Numbers,
  first: number,
): Part[] {
  const part = (roles: readonly ColumnRole[], start: number): Part => ({
    roles,
    values: values.subarray(start + first * roles.length, start + row * roles.length),
  })
  return [part(features, 0), part(labels, firstLabel)]
}

/** Handles missing-value markers from row `first` on. They become NaN in optional columns and errors elsewhere. */
export function resolveMissingValues(
  target: MatrixBlock,
  roles: Numbers,
  { numbers, first }: { readonly numbers: readonly number[]; readonly first: number },
): { readonly role: ColumnRole; readonly row: number }[] {
  const wrong: { readonly role: ColumnRole; readonly row: number }[] = []
  const mayLack = [roles.features, roles.labels].some((part) => part.some(({ isOptional }) => isOptional))
  if (!mayLack && numbers.length === 0) return wrong
  for (const { roles: own, values } of getParts(target, roles, first)) {
    for (const at of findAll(MISSING, values)) values[at] = NaN
    for (const at of numbers.flatMap((number) => [...findAll(number, values)])) {
      const role = own[at % own.length]
      if (!role || role.classes) continue
      values[at] = toMissing(role)
      if (!role.isOptional) wrong.push({ role, row: first + Math.floor(at / own.length) })
    }
  }
  return wrong
}

const toMissing = ({ rules }: ColumnRole): number => (rules ? BAD_READING : NaN)

function* findAll(number: number, values: Float32Array): Generator<number> {
  for (let at = values.indexOf(number); at >= 0; at = values.indexOf(number, at + 1)) yield at
}

export function forEachInteger(
  target: MatrixBlock,
  roles: Numbers,
  note: (value: number, column: number) => void,
): void {
  for (const part of getParts(target, roles, 0)) {
    for (const [at, value] of part.values.entries()) {
      const column = part.roles[at % part.roles.length]?.column
      if (column !== undefined && Number.isInteger(value)) note(value, column)
    }
  }
}
