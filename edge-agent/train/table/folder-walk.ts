// Finds the files below a directory that match a glob pattern; `**` matches any number of directories. If no file
// matches the last segment, the search descends into key=value partitions. Each directory is visited once, even through
// symlinks.
import type { Dirent } from 'node:fs'
import { readdir, realpath, stat } from 'node:fs/promises'
import { basename, join, matchesGlob, sep } from 'node:path'

import { isPartition } from './partitions.ts'
import { Unreadable } from './unreadable.ts'

const [MAX_FILES, MAX_FOLDERS, MAX_DEPTH] = [100_000, 200_000, 16]
const ANY_FOLDERS = '**'
/** Auxiliary files written by Hadoop, Spark, Databricks and fastparquet. */
const AUXILIARY = /^\.|^_(metadata|common_metadata|SUCCESS|(started|committed)_(vacuum)?\d+)$|\.crc$/
const TABLE_LOGS = new Set(['_delta_log', '.hoodie'])

export interface Match {
  /** Path segments below the base directory. */
  readonly parts: readonly string[]
  /** With symlinks resolved. */
  readonly path: string
  readonly isEmpty: boolean
}

interface Folder {
  readonly parts: readonly string[]
  readonly path: string
  /** Indices of the pattern segments that this directory's entries may match. */
  readonly steps: readonly number[]
}

export class FolderWalk {
  readonly matches: Match[] = []
  /** Entries that match the pattern but are not data. */
  auxiliary = 0
  entries = 0
  unreadFolders = 0
  unreadPartitions = 0
  hasTableLog = false
  readonly #home: string
  readonly #pattern: readonly string[]
  readonly #visited = new Set<string>()
  /** Symlinks are visited last, so that a directory is read under its real name, which may hold a partition value. */
  readonly #linked: Folder[] = []

  private constructor(home: string, pattern: readonly string[]) {
    this.#home = home
    this.#pattern = pattern
  }

  static async run(folder: string, pattern: readonly string[]): Promise<FolderWalk> {
    const walk = new FolderWalk(await realpath(folder), pattern)
    walk.hasTableLog = basename(folder) === 'data' && (await isIcebergMetadata(join(folder, '../metadata')))
    await walk.#visit({ parts: [], path: walk.#home, steps: walk.#withAnyFolders([0]) })
    for (const link of walk.#linked) await walk.#visit(link)
    return walk
  }

  contains(path: string): boolean {
    return (path + sep).startsWith(this.#home + sep)
  }

  async #visit(folder: Folder): Promise<void> {
    if (this.#visited.has(folder.path)) {
      this.auxiliary += 1
      return
    }
    this.#visited.add(folder.path)
    this.#check(folder)
    const entries = await readdir(folder.path, { withFileTypes: true })
    this.entries += entries.length
    const before = this.matches.length
    const subfolders: Dirent[] = []
    for (const entry of entries) {
      if (await isFolder(join(folder.path, entry.name), entry)) subfolders.push(entry)
      else await this.#takeFile(folder, entry.name)
    }
    const hasData = this.matches.slice(before).some(({ isEmpty }) => !isEmpty)
    for (const entry of subfolders) await this.#takeFolder(folder, entry, hasData)
  }

  #check({ path, parts }: Folder): void {
    if (!this.contains(path))
      throw new Unreadable(
        'a subdirectory is a symlink that points outside the directory; copy its target instead',
      )
    if (parts.length > MAX_DEPTH)
      throw new Unreadable(`its directories are nested more than ${MAX_DEPTH} deep`)
    if (this.#visited.size > MAX_FOLDERS) throw new Unreadable(`it has more than ${MAX_FOLDERS} directories`)
  }

  async #takeFile(folder: Folder, name: string): Promise<void> {
    if (!this.#fitsLast(folder, name)) return
    const path = AUXILIARY.test(name)
      ? undefined
      : await realpath(join(folder.path, name)).catch(explainAbsence)
    const found = path === undefined ? undefined : await stat(path)
    if (path !== undefined && found?.isFile() === true)
      this.matches.push({ parts: [...folder.parts, name], path, isEmpty: found.size === 0 })
    else this.auxiliary += 1
    if (this.matches.length > MAX_FILES) throw new Unreadable(`it has more than ${MAX_FILES} files`)
  }

  async #takeFolder(parent: Folder, entry: Dirent, hasData: boolean): Promise<void> {
    const { name } = entry
    const path = join(parent.path, name)
    this.hasTableLog ||= TABLE_LOGS.has(name) || (name === 'metadata' && (await isIcebergMetadata(path)))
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
    const folder = { parts: [...parent.parts, name], path, steps: this.#withAnyFolders(steps) }
    if (entry.isSymbolicLink()) this.#linked.push({ ...folder, path: await realpath(path) })
    else await this.#visit(folder)
  }

  #countUnread(parent: Folder, name: string, isPartition: boolean): void {
    this.unreadFolders += 1
    if (isPartition) this.unreadPartitions += 1
    if (parent.steps.some((step) => fits(name, this.#pattern[step] ?? ''))) this.auxiliary += 1
  }

  /** Wildcards skip hidden directories and those such as _temporary. */
  #stepInto(name: string, step: number): number[] {
    const part = this.#pattern[step] ?? ''
    const isAuxiliary =
      name.startsWith('.') || (name.startsWith('_') && !isPartition(name) && !part.startsWith('_'))
    if (isAuxiliary || step === this.#pattern.length - 1) return []
    if (part === ANY_FOLDERS) return [step]
    return fits(name, part) ? [step + 1] : []
  }

  /** `**` may also match zero directories. As the last segment it acts like `*`. */
  #withAnyFolders(steps: readonly number[]): number[] {
    const all = new Set(steps)
    for (const step of all)
      if (this.#pattern[step] === ANY_FOLDERS && step < this.#pattern.length - 1) all.add(step + 1)
    return [...all]
  }

  #fitsLast({ steps }: Folder, name: string): boolean {
    return steps.includes(this.#pattern.length - 1) && fits(name, this.#pattern.at(-1) ?? '')
  }
}

/** Hidden names also match, so that they are counted as auxiliary. */
function fits(name: string, part: string): boolean {
  return matchesGlob(name.replace(/^\.+/, ''), part)
}

function explainAbsence(error: NodeJS.ErrnoException): never {
  if (error.code !== 'ENOENT') throw error
  throw new Unreadable('a matching file was just deleted, or is a dangling symlink; remove such symlinks')
}

async function isFolder(path: string, entry: Dirent): Promise<boolean> {
  if (!entry.isSymbolicLink()) return entry.isDirectory()
  return (await stat(path).catch(() => undefined))?.isDirectory() === true
}

async function isIcebergMetadata(folder: string): Promise<boolean> {
  const names = await readdir(folder).catch(() => [])
  return names.some((name) => name.endsWith('.metadata.json'))
}
