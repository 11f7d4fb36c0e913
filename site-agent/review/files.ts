// Finds the files that a data set of the policy stands for. `files` always narrows `path`.
import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { splitPath } from '#data-readers/files/split-path.ts'
import { type DatasetPolicy, getFixedSettings } from '../policy.ts'

export interface LocalFiles {
  /** The readers stay inside this directory. */
  readonly dir: string
  /** The file, or the pattern of the files. */
  readonly path: string
  readonly files: string | undefined
  /** See DatasetConfiguration. */
  readonly onlyFiles?: string
  /** Set if neither `path` nor `onlyFiles` includes the other. */
  readonly overlaps?: true
}

export async function locateFiles({
  path,
  files,
  sensor,
}: Pick<DatasetPolicy, 'path' | 'files' | 'sensor'>): Promise<LocalFiles> {
  // Do not check that the database exists: the first reading creates it, and the reader waits for that.
  if (sensor) return { dir: dirname(path), path, files: undefined }
  const { root, pattern } = splitPath({ path })
  if (WILDCARD.test(pattern)) return intersect(await realpath(root), pattern, files)
  const real = await realpath(path)
  if ((await stat(real)).isDirectory()) return inDirectory(real, files ?? '**/*')
  if (files !== undefined && !includes(files, basename(path))) throw noFilesError(basename(path), files)
  return { dir: dirname(real), path: real, files: undefined }
}

const WILDCARD = /[*?]/

const inDirectory = (dir: string, files: string): LocalFiles => ({ dir, path: join(dir, files), files })

/** The built-in readers get both patterns, because their wildcards differ in details, such as partitions. */
function intersect(dir: string, ofPath: string, files: string | undefined): LocalFiles {
  if (files === undefined) return inDirectory(dir, ofPath)
  const both = (own: string, other: string) => ({ ...inDirectory(dir, own), onlyFiles: join(dir, other) })
  // At the end of a pattern, the reader of tables takes `**` for `*`.
  if (includes(files, ofPath)) return both(ofPath, files.replace(/(^|\/)\*\*$/, '$&/*'))
  if (includes(ofPath, files)) return both(files, ofPath)
  if (!WILDCARD.test(files)) throw noFilesError(ofPath, files)
  return { ...both(ofPath, files), overlaps: true }
}

function noFilesError(ofPath: string, files: string): Error {
  return new Error(
    `files is ${files}, but path ends in ${ofPath}, so no file matches both; set path to the directory, and name the files only in files`,
  )
}

/** Stands for the segment `**`, which no `*` or `?` includes. */
const ANY_DIRECTORIES = '\0'

/** Whether `outer` matches every name that `inner` matches. A wildcard of `inner` needs an equal or wider one. */
function includes(outer: string, inner: string): boolean {
  const toSource = (segment: string): string =>
    segment
      .replaceAll(/[.+^${}()|[\]\\]/g, '\\$&')
      .replaceAll(/\*+|\?/g, (wildcard) => (wildcard === '?' ? '[^/*\\0]' : '[^/\\0]*'))
  const source = outer.split('/').map((segment) => (segment === '**' ? '(.*/)?' : `${toSource(segment)}/`))
  const text = inner.split('/').map((segment) => (segment === '**' ? ANY_DIRECTORIES : segment))
  return new RegExp(`^${source.join('')}$`, 'su').test(`${text.join('/')}/`)
}

export function describePlace({ path, overlaps }: LocalFiles, policy: DatasetPolicy): string {
  const limits = Object.entries({
    'only the files': overlaps && policy.files,
    ...getFixedSettings(policy),
    'only the columns': policy.columns,
  })
  return [path, ...limits.flatMap(([name, value]) => (value ? `${name} ${JSON.stringify(value)}` : []))].join(
    ', ',
  )
}
