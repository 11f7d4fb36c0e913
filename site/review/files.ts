// Finds the files that a data set of the policy stands for. `files` always narrows `path`.
import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { splitPath } from '#datasets/files/split-path.ts'
import { type DatasetPolicy, getFixedSettings } from '../policy.ts'

export interface LocalFiles {
  /** The readers stay inside this directory. */
  readonly dir: string
  /** The file, or the pattern of the files. */
  readonly path: string
  readonly files: string | undefined
}

export async function locateFiles({
  path,
  files,
}: Pick<DatasetPolicy, 'path' | 'files'>): Promise<LocalFiles> {
  const { root, pattern } = splitPath({ path })
  if (/[*?]/.test(pattern)) return inDirectory(await realpath(root), narrow(pattern, files))
  const real = await realpath(path)
  if ((await stat(real)).isDirectory()) return inDirectory(real, files ?? '**/*')
  // This throws unless `files` includes the file.
  narrow(basename(path), files)
  return { dir: dirname(real), path: real, files: undefined }
}

const inDirectory = (dir: string, files: string): LocalFiles => ({ dir, path: join(dir, files), files })

/** The readers take one pattern, so one of the two must include the other. */
function narrow(ofPath: string, files: string | undefined): string {
  if (files === undefined || includes(files, ofPath)) return ofPath
  if (includes(ofPath, files)) return files
  throw new Error(
    `files is ${files}, but path ends in ${ofPath}, and neither includes the other; set path to the directory, and name the files only in files`,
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

export function describePlace(path: string, policy: DatasetPolicy): string {
  const limits = Object.entries({ ...getFixedSettings(policy), 'only the columns': policy.columns })
  return [path, ...limits.flatMap(([name, value]) => (value ? `${name} ${JSON.stringify(value)}` : []))].join(
    ', ',
  )
}
