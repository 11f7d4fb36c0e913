// Describes what each of a model's inputs takes.
import { formatList } from '#util/text/shorten.ts'
import type { DescribedColumn } from '#training/data/data-description.ts'

interface Entry {
  readonly window?: { readonly rows: number } | undefined
  readonly columns?: readonly DescribedColumn[] | undefined
  readonly image?: object | undefined
  readonly audio?: object | undefined
}

const MAX_COLUMNS = 10

/** The result holds names from a file, so the caller escapes it. */
export function formatInputContent({ columns, window, image }: Entry, all: readonly Entry[]): string {
  if (!columns) return image ? 'the image' : 'the recording'
  const masked = all
    .flatMap((entry) => entry.columns ?? [])
    .find(({ padding }) => padding?.mask !== undefined && padding.mask === columns[0]?.name)
  if (masked) return `the mask of ${masked.name}`
  return `${window ? `${window.rows} rows of ` : ''}${formatList(columns.map(formatColumn), MAX_COLUMNS)}`
}

function formatColumn({ name, size, padding }: DescribedColumn): string {
  return padding ? `${name} (padded to ${size} with ${padding.value ?? 'missing values'})` : name
}
