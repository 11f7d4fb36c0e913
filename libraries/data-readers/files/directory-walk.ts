// Finds files that match a glob pattern. If no file matches the last segment, searches key=value partitions. Visits
// each directory only once, even if symlinks point to it.
import type { Dirent } from 'node:fs'
import { readdir, realpath, stat } from 'node:fs/promises'
import { join, matchesGlob, sep } from 'node:path'

import { isPartition } from './partitions.ts'
import { rejectEnclosingTable, rejectTable } from './table-logs.ts'
import { UnreadableError } from '../table/errors.ts'

const MAX_FILES = 100_000
const MAX_DIRECTORIES = 200_000
const MAX_DEPTH = 16
const GLOBSTAR = '**'
/** Auxiliary files written by Hadoop, Spark, Databricks and fastparquet, and Excel's lock files. */
const AUXILIARY =
  /^\.|^_(metadata|common_metadata|SUCCESS|(started|committed)_(vacuum)?\d+)$|\.crc$|^~\$.*\.xls[xm]$/

export interface Match {
  /** Path segments below the base directory. */
  readonly parts: readonly string[]
  /** The path with all symlinks resolved. */
  readonly path: string
  readonly isEmpty: boolean
}

interface Directory {
  readonly parts: readonly string[]
  readonly path: string
  /** Indices of the pattern segments that this directory's entries may match. */
  readonly steps: readonly number[]
}

export class DirectoryWalk {
  readonly matches: Match[] = []
  /** Number of entries that match the pattern but are not data. */
  auxiliary = 0
  entries = 0
  unreadDirs = 0
  unreadPartitions = 0
  readonly #root: string
  readonly #pattern: readonly string[]
  readonly #visited = new Set<string>()
  /** Visit symlinks last, so that a directory is read under its real name. That name may hold a partition value. */
  readonly #linked: Directory[] = []

  private constructor(root: string, pattern: readonly string[]) {
    this.#root = root
    this.#pattern = pattern
  }

  static async run(dir: string, pattern: readonly string[]): Promise<DirectoryWalk> {
    const walk = new DirectoryWalk(await realpath(dir), pattern)
    await rejectEnclosingTable(walk.#root)
    await walk.#visit({ parts: [], path: walk.#root, steps: walk.#expandGlobstar([0]) })
    for (const link of walk.#linked) await walk.#visit(link)
    return walk
  }

  contains(path: string): boolean {
    return (path + sep).startsWith(this.#root + sep)
  }

  async #visit(dir: Directory): Promise<void> {
    if (this.#visited.has(dir.path)) {
      this.auxiliary += 1
      return
    }
    this.#visited.add(dir.path)
    this.#check(dir)
    const entries = await readdir(dir.path, { withFileTypes: true })
    this.entries += entries.length
    const before = this.matches.length
    const subdirs: Dirent[] = []
    for (const entry of entries) {
      if (await isDirectory(join(dir.path, entry.name), entry)) subdirs.push(entry)
      else await this.#visitFile(dir, entry.name)
    }
    const hasData = this.matches.slice(before).some(({ isEmpty }) => !isEmpty)
    for (const entry of subdirs) await this.#visitSubdirectory(dir, entry, hasData)
    // A table of which the pattern matches no file does no harm.
    if (this.matches.length > before)
      await rejectTable(dir.path, (marker) => entries.some(({ name }) => name === marker))
  }

  #check({ path, parts }: Directory): void {
    if (!this.contains(path))
      throw new UnreadableError(
        'a subdirectory is a symlink that points outside the directory; copy its target instead',
      )
    if (parts.length > MAX_DEPTH)
      throw new UnreadableError(`its directories are nested more than ${MAX_DEPTH} deep`)
    if (this.#visited.size > MAX_DIRECTORIES)
      throw new UnreadableError(`it has more than ${MAX_DIRECTORIES} directories`)
  }

  async #visitFile(dir: Directory, name: string): Promise<void> {
    if (!this.#matchesLast(dir, name)) return
    const path = AUXILIARY.test(name)
      ? undefined
      : await realpath(join(dir.path, name)).catch(throwMissingFile)
    const found = path === undefined ? undefined : await stat(path)
    if (path !== undefined && found?.isFile() === true)
      this.matches.push({ parts: [...dir.parts, name], path, isEmpty: found.size === 0 })
    else this.auxiliary += 1
    if (this.matches.length > MAX_FILES) throw new UnreadableError(`it has more than ${MAX_FILES} files`)
  }

  async #visitSubdirectory(parent: Directory, entry: Dirent, hasData: boolean): Promise<void> {
    const { name } = entry
    const path = join(parent.path, name)
    const last = this.#pattern.length - 1
    const mayDescend = isPartition(name) && parent.steps.includes(last)
    const steps = [
      ...parent.steps.flatMap((step) => this.#stepInto(name, step)),
      ...(mayDescend && !hasData ? [last] : []),
    ]
    if (steps.length === 0) {
      this.#countUnread(parent, name, mayDescend)
      return
    }
    const dir = { parts: [...parent.parts, name], path, steps: this.#expandGlobstar(steps) }
    if (entry.isSymbolicLink()) this.#linked.push({ ...dir, path: await realpath(path) })
    else await this.#visit(dir)
  }

  #countUnread(parent: Directory, name: string, isPartition: boolean): void {
    this.unreadDirs += 1
    if (isPartition) this.unreadPartitions += 1
    if (parent.steps.some((step) => matchesSegment(name, this.#pattern[step] ?? ''))) this.auxiliary += 1
  }

  /** Wildcards skip directories that start with `.` or `_`, such as _temporary. */
  #stepInto(name: string, step: number): number[] {
    const part = this.#pattern[step] ?? ''
    const isAuxiliary =
      name.startsWith('.') || (name.startsWith('_') && !isPartition(name) && !part.startsWith('_'))
    if (isAuxiliary || step === this.#pattern.length - 1) return []
    if (part === GLOBSTAR) return [step]
    return matchesSegment(name, part) ? [step + 1] : []
  }

  /** `**` may also match zero directories. As the last segment it acts like `*`. */
  #expandGlobstar(steps: readonly number[]): number[] {
    const all = new Set(steps)
    for (const step of all)
      if (this.#pattern[step] === GLOBSTAR && step < this.#pattern.length - 1) all.add(step + 1)
    return [...all]
  }

  #matchesLast({ steps }: Directory, name: string): boolean {
    return steps.includes(this.#pattern.length - 1) && matchesSegment(name, this.#pattern.at(-1) ?? '')
  }
}

/** Hidden names also match, so that they are counted as auxiliary. */
function matchesSegment(name: string, part: string): boolean {
  return matchesGlob(name.replace(/^\.+/, ''), part)
}

function throwMissingFile(error: NodeJS.ErrnoException): never {
  if (error.code !== 'ENOENT') throw error
  throw new UnreadableError(
    'a matching file was just deleted, or is a dangling symlink; remove such symlinks',
  )
}

async function isDirectory(path: string, entry: Dirent): Promise<boolean> {
  if (!entry.isSymbolicLink()) return entry.isDirectory()
  return (await stat(path).catch(() => undefined))?.isDirectory() === true
}
