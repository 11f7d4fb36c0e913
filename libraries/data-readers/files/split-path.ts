// Splits a data set's path into its directory and the name or pattern below it.
import { basename, dirname } from 'node:path'

interface DatasetPath {
  readonly path: string
  /** The end of `path` that is below the directory. Default: from the first wildcard. */
  readonly files?: string | undefined
}

export function splitPath({ path, files }: DatasetPath): { root: string; pattern: string } {
  if (files !== undefined && path.endsWith(`/${files}`))
    return { root: path.slice(0, -files.length - 1), pattern: files }
  const [, root = dirname(path), pattern = basename(path)] = /^([^*?]+)\/([^/]*[*?].*)$/s.exec(path) ?? []
  return { root, pattern }
}
