// Chooses one path and glob under which all nodes find their tables.
import { join } from 'node:path'
import { TABLE_EXTENSIONS } from '#crds/device-profile/dataset.ts'
import { listFiles } from '#data-readers/files/list-files.ts'
import { formatList } from '#util/text/shorten.ts'
import type { DatasetFields } from '../decisions.ts'
import { EXTENSION, type Source, withPath } from '../sources.ts'

export interface Location extends Pick<DatasetFields, 'csv' | 'rename'> {
  readonly hostPath: string
  readonly files?: string
  readonly sheet?: string
  readonly sqlite?: { readonly table: string }
}

const TABLE = new RegExp(`^[.](${TABLE_EXTENSIONS.join('|')})([.](gz|zst))?$`)

const getExtension = (name: string): string => EXTENSION.exec(name)?.[0] ?? ''

/** Returns an extension by which a folder's test set is found. */
export function getTableExtension(path: string): string {
  const extension = getExtension(path).toLowerCase()
  return TABLE.test(extension) ? extension : '.csv'
}

/** Notes often lie next to the data. */
export const isTableFile = (name: string): boolean =>
  TABLE.test(getExtension(name).toLowerCase()) && !/\.txt$/i.test(name)

/** Nodes detect a format from the content, so files of several formats can be linked under one name. */
export async function locateTables(
  name: string,
  sources: readonly Source[],
  label: string | undefined,
  hasTable = false,
): Promise<Location> {
  const dir = `/srv/tributary/${name}`
  const dirs = sources.filter(({ isDirectory }) => isDirectory)
  if (dirs.length === 0) {
    const path = sources[0]?.path ?? ''
    const extension = getTableExtension(path)
    const sqlite =
      !hasTable && /^\.(sqlite3?|db)$/.test(extension) && (await withPath(path, findSqliteTable(path, label)))
    return { hostPath: `${dir}/samples${extension}`, ...sqlite }
  }
  if (dirs.length < sources.length)
    throw new Error(
      `--data mixes files and directories, such as ${dirs[0]?.path}; give each node a file, or each a directory`,
    )
  const extensions = new Set((await Promise.all(dirs.map(listNames))).flat().map(getExtension))
  const found = [...extensions].filter(isTableFile)
  // A workbook beside other tables usually describes them.
  const tables = found.length > 1 ? found.filter((extension) => !/xlsx/i.test(extension)) : found
  const [only, ...others] = tables.length > 0 ? tables : extensions
  return {
    hostPath: dir,
    files: only !== undefined && others.length === 0 && /^[\w.]*$/.test(only) ? `**/*${only}` : '**/*',
  }
}

async function listNames({ path }: Source): Promise<string[]> {
  const listed = await withPath(path, listFiles(join(path, '**/*')))
  return listed?.files.map(({ name }) => name) ?? []
}

/** In a database with several tables, takes the only one that has the label. */
async function findSqliteTable(path: string, label = ''): Promise<Pick<Location, 'sqlite'>> {
  const { queryDatabase } = await import('#data-readers/formats/sqlite/sqlite.ts')
  const sql = `SELECT t.name, max(c.name = ? COLLATE NOCASE) AS hasLabel FROM sqlite_schema t, pragma_table_info(t.name) c
    WHERE t.type = 'table' AND t.name NOT GLOB 'sqlite_*' GROUP BY t.name`
  const tables = await queryDatabase(path, (database) => database.prepare(sql).all(label))
  if (tables.length < 2) return {}
  const [found, ...others] = tables.filter(({ hasLabel }) => hasLabel === 1)
  if (found && others.length === 0) return { sqlite: { table: String(found['name']) } }
  throw new Error(
    `it has ${tables.length} tables (${formatList(
      tables.map(({ name }) => String(name)),
      10,
    )}); choose one with --set sqlite.table=NAME`,
  )
}
