// Labels the images or recordings inside Parquet files from the other columns of their rows.
import { readFiles } from '../../files/read.ts'
import { openShard } from '../../formats/parquet/embedded.ts'
import { readRows } from '../../formats/read.ts'
import { Classes } from '../../table/classes.ts'
import { UnreadableError, describeError } from '../../table/errors.ts'
import { matchColumns, renameColumns } from '../../table/match-columns.ts'
import { withReport } from '../../table/report.ts'
import type { ReadFile } from '../../table/table.ts'
import type { Folder, LabeledFiles } from './labeled-files.ts'
import { findLabelColumns, readInputs, readLabels, type Source } from './table-labels.ts'
import { labelByRows } from './assign-rows.ts'

export async function labelByColumns(folder: Folder): Promise<LabeledFiles> {
  const { configuration, files } = folder
  const { path, missing, rename, inputs } = configuration
  const source: Source = {
    ...folder,
    read: (columns) =>
      readFiles(
        path,
        { missing, rename, labelColumns: [], ...columns },
        { limits: configuration, read: readWithNames, reasonOf: describeError },
      ),
  }
  const labels = await readLabels(source, await findLabelColumns(source, []))
  const columns = inputs && (await readInputs(source))
  if (labels.rows !== files.count || (columns ?? labels).rows !== files.count)
    throw new UnreadableError('it changed while it was read; replace a file by renaming a complete one')
  const matches = new Float64Array(files.count).map((_, row) => row)
  return labelByRows(folder, {
    ...withReport(labels, { notes: columns?.notes }),
    matches,
    ...(columns && { columns }),
  })
}

/** Looks for each class under the index that this file gives its name. Each node's files may number them differently. */
const readWithNames: ReadFile = async (path, settings, limits) => {
  const { classes } = await openShard(path)
  const columns = renameColumns([...classes.keys()], settings.rename)
  const translated = Object.entries(settings.featureCategories ?? {}).map(([column, declared]) => {
    const names = new Classes(
      [...classes.values()][matchColumns([column], columns).positions.get(column) ?? -1] ?? [],
    )
    if (declared.every((name) => names.get(name) === undefined)) return [column, declared] as const
    // A class such as "3" that the file lacks must not match the index 3. An ignored -1 still matches.
    const toCell = (name: string): string =>
      String(names.get(name) ?? (Number(name) < 0 ? name : `\0${name}`))
    return [column, declared.map(toCell)] as const
  })
  return await readRows(path, { ...settings, featureCategories: Object.fromEntries(translated) }, limits)
}
