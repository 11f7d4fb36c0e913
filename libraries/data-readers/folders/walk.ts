// Lists the files that match a glob pattern, in byte order of their names. Entries may vanish at any time. Symlinks are
// followed only within the root, because a pod cannot see the rest of the node, and each directory is read once.
import { type Stats, lstatSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { relative } from 'node:path'
import { setImmediate } from 'node:timers/promises'

import type { SkipReason } from '#federation/wire/reports/skipped.ts'

import { UnreadableError } from '../table/errors.ts'
import { FileList, type RawPath, decodePath, isAbsent, toBytes, toRawPath } from './file-list.ts'
import { hasMediaExtension, hasStrayExtension, isAuxiliary } from './file-names.ts'
import { hashText } from './hash.ts'
import { SkipLog, noteCount, suggestReadAccess } from './skip-log.ts'

export const MAX_FILES = 5_000_000
const MAX_DIRECTORIES = 1_000_000
const MAX_DEPTH = 32
/** The walk blocks, which is several times faster. It yields after this many entries, so that it can be aborted. */
const ENTRIES_PER_TURN = 1024
const GLOBSTAR = '**'

export interface WalkOptions {
  readonly log: SkipLog
  readonly signal?: AbortSignal | undefined
  /** Whether a file is not a sample and not worth counting, such as the label table. */
  readonly isExcluded?: (name: string) => boolean
  /** The root and a second pattern that the files must match too. */
  readonly onlyFiles?: string | undefined
  /** Whether a directory is read last, so that a symlink to it can give its files a better path. */
  readonly isLastResort?: ((path: string) => boolean) | undefined
  /** Throws instead of skipping an entry that cannot be read. */
  readonly isStrict?: boolean
}

interface Directory {
  /** Relative to the root. Empty, or ends with a slash. */
  readonly prefix: RawPath
  readonly real: RawPath
  readonly depth: number
  /** Indices of the pattern's parts that this directory's entries may match. */
  readonly steps: readonly number[]
}

/** Throws if the root cannot be read. */
export async function walkFolder(root: string, pattern: string, options: WalkOptions): Promise<FileList> {
  const { onlyFiles, signal, isExcluded } = options
  if (onlyFiles === undefined) return await new Walk(root, pattern, options).run()
  const other = await walkFolder(root, relative(root, onlyFiles), { log: new SkipLog(), signal })
  const names = new Set(Array.from({ length: other.count }, (_, file) => other.getName(file)))
  const isOutside = (name: string): boolean => !names.has(name) || isExcluded?.(name) === true
  return await new Walk(root, pattern, { ...options, isExcluded: isOutside }).run()
}

class Walk {
  readonly #root: RawPath
  readonly #parts: readonly (RegExp | typeof GLOBSTAR)[]
  readonly #options: WalkOptions
  readonly #files: FileList
  readonly #visited = new Set<number>()
  /** Visited after the others, so that a directory is read under its real name. */
  readonly #linked: Directory[] = []
  readonly #lastResorts: Directory[] = []
  #entries = 0
  #unreadableDirs = 0
  #brokenDirLinks = 0

  constructor(root: string, pattern: string, options: WalkOptions) {
    this.#root = resolveLinks(toRawPath(root))
    const parts = pattern.split('/')
    if (parts.at(-1) === GLOBSTAR) parts.push('*')
    // File names ignore case, so that *.jpg matches a camera's .JPG.
    this.#parts = parts.map((part, index) => compilePart(part, index === parts.length - 1))
    this.#options = options
    this.#files = new FileList(this.#root)
  }

  async run(): Promise<FileList> {
    await this.#visit({ prefix: '', real: this.#root, depth: 0, steps: this.#expandGlobstars([0]) })
    while (this.#linked.length + this.#lastResorts.length > 0) {
      const postponed = this.#linked.length > 0 ? this.#linked : this.#lastResorts
      for (const dir of postponed.splice(0)) await this.#visit(dir)
    }
    this.#options.log.notes.push(
      ...noteCount(this.#unreadableDirs, 'directories that cannot be read', suggestReadAccess()),
      ...noteCount(
        this.#brokenDirLinks,
        'symlinks that may be directories, and are not followed',
        'use relative links that stay within hostPath',
      ),
    )
    return this.#files
  }

  async #visit(dir: Directory): Promise<void> {
    const key = hashText(dir.real)
    if (this.#visited.has(key)) {
      this.#options.log.add(decodePath(dir.prefix), 'auxiliaryFile')
      return
    }
    this.#visited.add(key)
    if (dir.depth > MAX_DEPTH)
      throw new UnreadableError(`its directories are nested more than ${MAX_DEPTH} deep`)
    if (this.#visited.size > MAX_DIRECTORIES)
      throw new UnreadableError(`it has more than ${MAX_DIRECTORIES} directories`)
    for (const entry of this.#listEntries(dir)) {
      if (this.#entries++ % ENTRIES_PER_TURN === 0) {
        await setImmediate()
        this.#options.signal?.throwIfAborted()
      }
      const subdir = this.#visitEntry(dir, entry)
      if (subdir) await this.#visit(subdir)
    }
  }

  #listEntries({ real, depth }: Directory): RawPath[] {
    try {
      return readdirSync(toBytes(real), 'latin1').sort()
    } catch (error) {
      if (depth === 0 || (this.#options.isStrict && !isAbsent(error))) throw error
      if (!isAbsent(error)) this.#unreadableDirs += 1
      return []
    }
  }

  /** Returns the entry if it is a directory to visit now. */
  #visitEntry(dir: Directory, entry: RawPath): Directory | undefined {
    const name = decodePath(entry)
    const path = dir.prefix + entry
    const isMatch = dir.steps.some((step) => step === this.#parts.length - 1 && this.#matches(step, name))
    const steps = this.#stepInto(dir, name)
    if (!isMatch && steps.length === 0) return undefined
    const found = isAuxiliary(name) ? 'auxiliaryFile' : this.#inspect(`${dir.real}/${entry}`)
    if (typeof found === 'string') this.#skip(decodePath(path), found, steps.length > 0)
    else if (found.stats.isDirectory())
      return this.#enter({ prefix: `${path}/`, real: found.real, depth: dir.depth + 1, steps }, found.isLink)
    else if (isMatch) this.#addFile(path, found.stats)
    return undefined
  }

  #skip(name: string, reason: SkipReason, mayBeDirectory: boolean): void {
    this.#options.log.add(name, reason)
    if (reason === 'brokenLink' && mayBeDirectory && !hasMediaExtension(name)) this.#brokenDirLinks += 1
  }

  #enter(dir: Directory, isLink: boolean): Directory | undefined {
    if (dir.steps.length === 0) return undefined
    if (this.#options.isLastResort?.(decodePath(dir.prefix))) this.#lastResorts.push(dir)
    else if (isLink) this.#linked.push(dir)
    else return dir
    return undefined
  }

  #inspect(path: RawPath) {
    let isLink = false
    try {
      const stats = lstatSync(toBytes(path))
      isLink = stats.isSymbolicLink()
      if (!isLink) return { stats, real: path, isLink }
      const real = resolveLinks(path)
      const isInside = `${real}/`.startsWith(`${this.#root}/`)
      return isInside ? { stats: statSync(toBytes(real)), real, isLink } : 'brokenLink'
    } catch (error) {
      if (isLink) return 'brokenLink'
      if (this.#options.isStrict && !isAbsent(error)) throw error
      return isAbsent(error) ? 'deletedFile' : 'unreadableFile'
    }
  }

  #addFile(path: RawPath, stats: Stats): void {
    const { log, isExcluded } = this.#options
    const name = decodePath(path)
    if (isExcluded?.(name)) return
    if (!stats.isFile() || hasStrayExtension(name)) log.add(name, 'strayFile')
    else if (stats.size === 0) log.add(name, 'emptyFile')
    // The change time reveals a replacement that preserved the size and the modification time.
    else this.#files.add(path, hashText(`${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`))
    if (this.#files.count > MAX_FILES) throw new UnreadableError(`it has more than ${MAX_FILES} files`)
  }

  #matches(step: number, name: string): boolean {
    const part = this.#parts[step]
    return part instanceof RegExp && part.test(name)
  }

  #stepInto({ steps }: Directory, name: string): number[] {
    const next: number[] = []
    for (const step of steps) {
      if (this.#parts[step] === GLOBSTAR) next.push(step)
      else if (step < this.#parts.length - 1 && this.#matches(step, name)) next.push(step + 1)
    }
    return this.#expandGlobstars(next)
  }

  /** `**` may also match no directory. */
  #expandGlobstars(steps: number[]): number[] {
    for (const step of steps)
      if (this.#parts[step] === GLOBSTAR && !steps.includes(step + 1)) steps.push(step + 1)
    return steps.filter((step, index) => steps.indexOf(step) === index)
  }
}

function resolveLinks(path: RawPath): RawPath {
  return realpathSync.native(toBytes(path), 'latin1')
}

function compilePart(part: string, ignoresCase: boolean): RegExp | typeof GLOBSTAR {
  if (part === GLOBSTAR) return part
  const escaped = part.replaceAll(/[.+^${}()|[\]\\]/g, '\\$&')
  return new RegExp(`^${escaped.replaceAll('?', '.').replaceAll(/\*+/g, '.*')}$`, ignoresCase ? 'siu' : 'su')
}
