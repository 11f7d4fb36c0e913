// What each reader of a layout gets and gives. A reader returns undefined for a directory that is laid out otherwise.
import type { FileDataset } from '#crds/device-profile/readings.ts'
import { removeMediaExtension } from '#data-readers/folders/file-names.ts'
import type { Files } from '#data-readers/folders/labels/labeled-files.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { Settings } from '../../settings.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'

/** The names are paths below the directory, with `/` as the separator. */
export interface Listing {
  readonly dir: string
  readonly media: readonly string[]
  readonly others: readonly string[]
  /** What the user has said about the label table. */
  readonly settings?: Settings | undefined
}

export interface Layout {
  readonly name: string
  readonly labels: NonNullable<FileDataset['labels']>
  /** Default: all files. */
  readonly files?: string
  /** Set if the samples are inside other files. */
  readonly embedded?: Files
  /** The number of samples. Default: that of the media. */
  readonly count?: number
  /** With class directories: the class of each file that is in one. */
  readonly parents?: readonly string[]
  readonly table?: ColumnTable
  /** The file of each row of the table. Default: the cells of `labels.fileColumn`. */
  readonly rowFiles?: readonly string[]
  /** The label's column, classes and ignored values, as far as the layout declares them. */
  readonly output?: { readonly column?: string; readonly classes?: string[]; readonly ignore?: number[] }
  readonly notes?: readonly string[]
  /** Why there are no labels, and what to do. It follows the directory's name. */
  readonly problem?: string
}

export type LayoutReader = (listing: Listing) => Layout | undefined | Promise<Layout | undefined>

export const SPLITS = {
  train: /^train(?:ing)?(?:[-_]?(?:set|data|images|\d+))?$/i,
  test: /^(?:test(?:ing)?|eval(?:uation)?)(?:[-_]?(?:set|data|images|\d+))?$/i,
  validation: /^(?:val(?:id|idation)?|dev)(?:[-_]?(?:set|data|images|\d+))?$/i,
}
export const isSplit = (name: string): boolean => Object.values(SPLITS).some((form) => form.test(name))

export const isTable = (name: string): boolean => /\.(?:[ct]sv|parquet|jsonl|xlsx)$/i.test(name)

/** The directories directly below the root that hold these files. */
export function listTopDirectories(names: readonly string[]): string[] {
  return [...new Set(names.flatMap((name) => name.split('/').slice(0, -1).slice(0, 1)))]
}

export function isMostlyNested(names: readonly string[]): boolean {
  return 2 * names.filter((name) => name.split('/').length > 2).length > names.length
}

export function toStem(path: string): string {
  return removeMediaExtension(path.split(/[/\\]/).at(-1) ?? '')
}

export const noteUnread = (error: unknown): string => `left out ${getErrorMessage(error)}`
