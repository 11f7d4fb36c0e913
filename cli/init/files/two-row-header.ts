// Names the columns of a header with two rows, whose upper names span several columns. Nodes read only one header line.
import { join } from 'node:path'
import { listColumns, readLines, type ReadOptions } from '#data-readers/cells/read-cells.ts'
import { listFiles } from '#data-readers/files/list-files.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { isNumber } from '#data-readers/table/parse-cell.ts'
import type { DatasetFields } from '../decisions.ts'
import type { Source } from '../sources.ts'

type Csv = NonNullable<DatasetFields['csv']>
type Row = readonly string[]

/** The settings name the columns by position, so every file must have the same two rows. */
export async function findTwoRowHeader(
  sources: readonly Source[],
  options: ReadOptions,
): Promise<Csv | undefined> {
  if (options.csv?.header ?? options.rename) return undefined
  let first: Csv | undefined
  for (const { path, isDirectory } of sources) {
    const listed = isDirectory
      ? await listFiles(join(path, options.files ?? '*')).catch(() => undefined)
      : undefined
    for (const file of listed?.files ?? [{ path }]) {
      // The real read explains a broken file.
      const own = await readHeader(file.path, options).catch(() => undefined)
      first ??= own
      if (!first) return undefined
      if (JSON.stringify(own) !== JSON.stringify(first))
        throw new Error(
          `${file.path}: the first file has a header of two rows, and this one differs from it; give all files the same header`,
        )
    }
  }
  return first
}

async function readHeader(path: string, options: ReadOptions): Promise<Csv | undefined> {
  const { columns, line } = await listColumns(path, options)
  const names = columns.map(({ name }) => name)
  const isPlain = new Set(names).size === names.length && !names.includes('')
  if (line === undefined || isPlain) return undefined
  const [, below = [], next = []] = await readLines(path, options, { first: line, columns: names.length })
  const [above = []] =
    line > 1 ? await readLines(path, options, { first: line - 1, columns: names.length }) : []
  const isUpper = next.some(isNumber) && completes(names, below)
  if (!isUpper && !completes(above, names)) return undefined
  const header = isUpper ? joinNames(names, below, options.label) : joinNames(above, names, options.label)
  const skipLines = Array.from({ length: line + Number(isUpper) }, (_, at) => at + 1)
  return new Set(header).size === header.length ? { header, skipLines } : undefined
}

/** Whether both rows are names, and the lower one divides an upper name, or has a name where the upper one has none. */
function completes(upper: Row, lower: Row): boolean {
  const isSpanned = (name: string, at: number): boolean =>
    at > 0 && Boolean(lower[at]) && Boolean(lower[at - 1]) && (name === '' || name === upper[at - 1])
  return upper.filter(Boolean).length > 1 && ![...upper, ...lower].some(isNumber) && upper.some(isSpanned)
}

function joinNames(upper: Row, lower: Row, label = ''): string[] {
  const spans: string[] = []
  for (const [at, name] of upper.entries()) spans.push(name || (lower[at] ? (spans.at(-1) ?? '') : ''))
  const count = (row: Row, name: string): number => row.filter((other) => other === name).length
  return spans.map((span, at) => {
    const own = lower[at] ?? ''
    if (own !== '' && toLooseName(own) === toLooseName(label) && count(lower, own) === 1) return own
    return (span !== '' && count(spans, span) === 1 ? span : `${span} ${own}`.trim()) || `column ${at + 1}`
  })
}
