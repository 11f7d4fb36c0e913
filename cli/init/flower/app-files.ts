// Chooses which files of a Flower app go into the nodes' container image, and warns of those that may hold data.
import { existsSync, lstatSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { countOf } from '#util/text/count.ts'
import { formatList } from '#util/text/shorten.ts'
import { type Gitignore, matchEntries, readGitignore, readOuterGitignores } from './gitignore.ts'

/** The paths are relative to `root`, which is the real path of the app's directory. */
export interface AppFiles {
  readonly root: string
  readonly copied: readonly { readonly path: string; readonly size: number }[]
  /** The files and directories that .gitignore excludes. The path of a directory ends with a slash. */
  readonly ignored: readonly string[]
  /** The symbolic links whose targets are copied. */
  readonly links: readonly string[]
}

const PROJECT_FILE = 'pyproject.toml'
const ESSENTIALS = [PROJECT_FILE, '__init__.py']
/** Files that are copied without a warning. JSON, text files and notebooks get a warning, as they often hold data. */
const CODE_OR_SETTINGS =
  /\.(pyi?|sh|toml|ya?ml|cfg|ini)$|^(README|LICENSE)(\.(md|rst|txt))?$|^requirements.*\.txt$/
/** The most file names in one note. A longer list would bury the other notes. */
const MAX_NAMED = 20

/** Lists the app's files to copy. It silently skips hidden files, virtual environments and the paths in `omitted`. */
export function listAppFiles(app: string, omitted: readonly string[]): AppFiles {
  if (!existsSync(join(app, PROJECT_FILE)))
    throw new Error(`--flower ${app} has no ${PROJECT_FILE}; name the directory that \`flwr run\` takes`)
  const root = realpathSync(app)
  const skipped = new Set(omitted.map((path) => resolve(path)))
  const ignored: string[] = []
  const links: string[] = []
  const list = (dir: string, outer: readonly Gitignore[]): AppFiles['copied'] => {
    const gitignores = [...readGitignore(join(root, dir)), ...outer]
    const isListed = matchEntries(join(root, dir), gitignores)
    return readdirSync(join(root, dir)).flatMap((name) => {
      const path = join(dir, name)
      const full = join(root, path)
      const found = skipped.has(resolve(app, path)) ? undefined : statAppEntry(full)
      if (!found) return []
      if (path !== PROJECT_FILE && isListed(name, found.isDirectory())) {
        ignored.push(found.isDirectory() ? `${path}/` : path)
        return []
      }
      if (lstatSync(full).isSymbolicLink()) links.push(path)
      return found.isDirectory() ? list(path, gitignores) : [{ path, size: found.size }]
    })
  }
  // Skip an outer .gitignore that excludes the whole app, such as one with `*` in a home directory under git.
  const outer = readOuterGitignores(root).filter(
    (file) => !ESSENTIALS.every((name) => matchEntries(root, [file])(name, false)),
  )
  return { root, copied: list('', outer), ignored, links }
}

function statAppEntry(path: string) {
  if (basename(path).startsWith('.') || basename(path) === '__pycache__') return undefined
  const found = statSync(path, { throwIfNoEntry: false })
  const isWanted = found?.isDirectory() ? !existsSync(join(path, 'pyvenv.cfg')) : found?.isFile()
  return isWanted ? found : undefined
}

/** Returns a note that names the files that .gitignore kept out of the copy. A failed dry run shows this note too. */
export const describeIgnored = ({ ignored }: AppFiles): string[] =>
  ignored.length === 0
    ? []
    : [
        `the app's copy lacks what .gitignore lists: ${formatList(ignored, MAX_NAMED)}. If the app needs one of these, add the line !NAME to the .gitignore in the same directory, and run init again`,
      ]

/** Warns of copied files that may be private. It lists the largest first, because they are most likely data. */
export function describeCopied({ root, copied, links }: AppFiles): string[] {
  const others = copied
    .filter(({ path }) => !CODE_OR_SETTINGS.test(basename(path)))
    .toSorted((a, b) => b.size - a.size)
    .map(({ path }) => path)
  const targets = links.map((path) => `${path} -> ${realpathSync(join(root, path))}`)
  const warn = (what: string, names: string[]): string[] =>
    names.length === 0
      ? []
      : [
          `the image for all nodes gets ${what}: ${formatList(names, MAX_NAMED)}. List private files in .gitignore, and run init again`,
        ]
  return [
    ...warn(`${countOf(others.length, 'file')} besides code and settings`, others),
    ...warn(`the contents of ${countOf(links.length, 'symbolic link')}`, targets),
  ]
}
