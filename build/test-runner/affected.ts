// Finds the files that a change can affect. A TypeScript file depends on every file that one of its strings names.
// That rule covers imports, the programs that a test starts, and the data and pages that it reads.
import { posix } from 'node:path'
import { resolveAlias } from '../common/aliases.ts'

/** A change to one of these files can affect every test. So can a change to a file that the configuration names. */
const GLOBAL = /^(package(-lock)?\.json|vitest\.config\.ts|build\/images\/bundle(-\w+)?\.ts)$/
const CONFIGURATION = 'vitest.config.ts'
/** The product names pages only in its messages. */
const READS_PAGES = /\.test\.ts$|\/testing\/|^(e2e|build|bench)\//
const COMMENT = /^\s*(\/\/|\/?\*).*$/gm
/** The type check covers these. */
const TYPE_IMPORT = /^(import|export) type [^'=]*? from '[^']+'/gm
const PATH = /['"`](#?[\p{L}\p{N}_./-]+)(?=['"`$])/gu

export interface Checkout {
  /** Paths relative to the root, including those of deleted files. */
  readonly files: readonly string[]
  readonly read: (file: string) => string
}

/** Maps each affected file to the number of references between it and the nearest changed file. */
export function findAffected(checkout: Checkout, changed: readonly string[]): Map<string, number> {
  const dependents = mapDependents(checkout)
  const distances = new Map(changed.map((file) => [file, 0]))
  // Iteration over a Map also visits the entries that are added meanwhile, so this search is breadth-first.
  for (const [file, distance] of distances) {
    for (const dependent of [...(dependents.get(file) ?? []), ...listNeighbors(checkout, file)])
      if (!distances.has(dependent)) distances.set(dependent, distance + 1)
  }
  const isSetUp = (file: string): boolean =>
    !file.endsWith('.test.ts') && (dependents.get(file) ?? []).includes(CONFIGURATION)
  if (changed.some((file) => GLOBAL.test(file) || isSetUp(file)))
    for (const file of checkout.files) if (!distances.has(file)) distances.set(file, Number.MAX_SAFE_INTEGER)
  return distances
}

function mapDependents({ files, read }: Checkout): Map<string, string[]> {
  const targets = mapPaths(files)
  const dependents = new Map(files.map((file): [string, string[]] => [file, []]))
  for (const file of files.filter(isCode)) {
    const named = listPaths(file, read(file)).flatMap((path) => targets.get(path) ?? [])
    for (const target of new Set(named))
      if (!target.endsWith('.md') || READS_PAGES.test(file)) dependents.get(target)?.push(file)
  }
  return dependents
}

/** Maps a file's path to that file, and a directory's path to the data files below it. */
function mapPaths(files: readonly string[]): Map<string, string[]> {
  const targets = new Map(files.map((file) => [file, [file]]))
  for (const file of files.filter((each) => !isCode(each))) {
    for (const dir of listAncestors(file)) {
      if (!targets.has(dir)) targets.set(dir, [])
      targets.get(dir)?.push(file)
    }
  }
  return targets
}

function listPaths(file: string, source: string): string[] {
  const strings = source.replace(COMMENT, '').replace(TYPE_IMPORT, '').matchAll(PATH)
  return [...strings].flatMap(([, text = '']) => {
    // A single word such as 'hub' is rarely meant as a directory.
    if (!/[./]/.test(text) || /^\.?\/?$/.test(text)) return []
    const paths = text.startsWith('#') ? [resolveAlias(text)] : [posix.join(posix.dirname(file), text), text]
    return paths.map((path) => path.replace(/\/$/, ''))
  })
}

/** Code often computes the name of a data file, so such a file affects the nearest directory that has code. */
function listNeighbors({ files }: Checkout, file: string): string[] {
  if (isCode(file) || file.endsWith('.md')) return []
  for (const dir of listAncestors(file)) {
    const found = files.filter((each) => isCode(each) && posix.dirname(each) === dir)
    if (found.length > 0) return found
  }
  return []
}

/** Lists the directories above a file, the nearest first and without the root. */
function listAncestors(file: string): string[] {
  const dir = posix.dirname(file)
  return dir === '.' ? [] : [dir, ...listAncestors(dir)]
}

export function isCode(file: string): boolean {
  return /\.(tsx?|mjs)$/.test(file)
}
