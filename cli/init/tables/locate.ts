// Chooses one path and glob under which all nodes find their tables.
import { join } from 'node:path'
import { TABLE_EXTENSIONS } from '#crds/device-profile/dataset.ts'
import { listFiles } from '#datasets/files/list-files.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { EXTENSION, type Source } from '../sources.ts'

export interface Location {
  readonly hostPath: string
  readonly files?: string
}

const TABLE = new RegExp(`^[.](${TABLE_EXTENSIONS.join('|')})([.](gz|zst))?$`)

const getExtension = (name: string): string => EXTENSION.exec(name)?.[0] ?? ''

/** Nodes detect a format from the content, so files of several formats can be linked under one name. */
export async function locateTables(name: string, sources: readonly Source[]): Promise<Location> {
  const dir = `/srv/tributary/${name}`
  const dirs = sources.filter(({ isDirectory }) => isDirectory)
  if (dirs.length === 0) {
    const extension = getExtension(sources[0]?.path ?? '').toLowerCase()
    return { hostPath: `${dir}/samples${TABLE.test(extension) ? extension : '.csv'}` }
  }
  if (dirs.length < sources.length)
    throw new Error(
      `--data mixes files and directories, such as ${dirs[0]?.path}; give each node a file, or each a directory`,
    )
  const extensions = new Set((await Promise.all(dirs.map(listNames))).flat().map(getExtension))
  // Notes and metadata often lie next to the data.
  const tables = [...extensions].filter((extension) => TABLE.test(extension) && extension !== '.txt')
  const [only, ...others] = tables.length > 0 ? tables : extensions
  return {
    hostPath: dir,
    files: only !== undefined && others.length === 0 && /^[\w.]*$/.test(only) ? `**/*${only}` : '**/*',
  }
}

async function listNames({ path }: Source): Promise<string[]> {
  const listed = await listFiles(join(path, '**/*')).catch((error: unknown) => {
    throw new Error(`${path}: ${getErrorMessage(error)}`, { cause: error })
  })
  return listed?.files.map(({ name }) => name) ?? []
}
