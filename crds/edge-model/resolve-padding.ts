// Expresses an EdgeModel's padding and masks as array columns, which is all that the hub and the nodes need to know.
import type { EdgeModelSpec } from './edge-model.ts'

type Input = NonNullable<EdgeModelSpec['inputs']>[number]
type Column = NonNullable<Input['columns']>[number]

/** Without a value, a list is padded with missing values. `mask` names another column. */
export interface ResolvedPadding {
  value?: number
  mask?: string
  cut?: true
}

export type ResolvedColumn = Omit<Column, 'padding'> & { padding?: ResolvedPadding }
export type ResolvedInput = Omit<Input, 'columns' | 'maskOf'> & { columns?: ResolvedColumn[] | undefined }

/** A mask becomes a column with the name of the first input that takes it. Other inputs stay as they are. */
export function resolvePadding(inputs: readonly Input[] = []): ResolvedInput[] {
  const findMasked = ({ maskOf }: Input) => inputs.find(({ name }) => maskOf !== undefined && name === maskOf)
  const masks = new Map(
    inputs.toReversed().map((input) => [findMasked(input)?.columns?.[0]?.name, input.name]),
  )
  return inputs.map((input) => {
    const { maskOf: _masked, columns, ...others } = input
    const { window, columns: [list] = [] } = findMasked(input) ?? {}
    if (list)
      return {
        ...others,
        columns: [{ name: masks.get(list.name) ?? '', size: list.padding?.size }],
        ...(window && { window }),
      }
    return {
      ...others,
      ...(columns && { columns: columns.map((each) => resolveColumn(each, masks.get(each.name))) }),
    }
  })
}

function resolveColumn({ padding, ...column }: Column, mask: string | undefined): ResolvedColumn {
  if (!padding) return column
  const { size, value = 0, tooLong } = padding
  const isImputed = getImputation({ ...column, padding: {} }) !== undefined
  return {
    ...column,
    size,
    padding: {
      ...(!isImputed && { value }),
      ...(mask !== undefined && { mask }),
      ...(tooLong === 'Cut' && { cut: true }),
    },
  }
}

/** Returns what the model imputes. The padding of a scaled column becomes its center, which is 0 after scaling. */
export function getImputation({ missing, scale, padding }: ResolvedColumn): Column['missing'] {
  if (missing && missing.type !== 'Refuse') return missing
  if (padding && scale?.fixed) return { type: 'Fixed', fixed: { value: scale.fixed.center } }
  return padding && scale?.type === 'Standard' ? { type: 'Mean' } : undefined
}
