// Lists the files that match a data set's glob pattern, in natural name order (2 before 10). Rejects symlinks that
// point outside the directory, because a pod cannot see the rest of the node.
import { stat } from 'node:fs/promises'
import { basename, dirname, relative, sep } from 'node:path'

import { type Skipped, countSkipped } from '#federation/wire/reports/skipped.ts'

import type { Note } from '../table/notes.ts'
import { DirectoryWalk, type Match } from './directory-walk.ts'
import { isPartition, parsePartitions } from './partitions.ts'
import { UnreadableError } from '../table/errors.ts'

/** Created on first use, because that loads ICU's tables. */
let collator: Intl.Collator | undefined

export interface DataFile {
  readonly path: string
  /** Relative to the base directory. */
  readonly name: string
  /** Messages identify the file by number only, because file names may contain personal data. */
  readonly title: string
  /** Values of the file's key=value partitions. */
  readonly values: ReadonlyMap<string, string>
}

export interface DataFiles {
  readonly files: readonly DataFile[]
  readonly skipped: Skipped
  readonly notes: readonly Note[]
}

/**
 * Expands a glob path such as /data/counts-*.csv. Returns undefined if the path names a single file.
 * @param onlyFiles a second glob path that the files must match too
 */
export async function listFiles(path: string, onlyFiles?: string): Promise<DataFiles | undefined> {
  const dir = await findBaseDirectory(path)
  const pattern = relative(dir, path).split(sep)
  if (!pattern.some((part) => /[*?]/.test(part)) && !isPartition(pattern.at(-2) ?? '')) return undefined
  const walk = await DirectoryWalk.run(dir, pattern)
  const matches = onlyFiles === undefined ? walk.matches : await keepMatching(walk.matches, onlyFiles)
  const skipped: Skipped = {}
  countSkipped(skipped, 'auxiliaryFile', walk.auxiliary)
  const files = new Map<string, DataFile>()
  for (const [index, { parts, path, isEmpty }] of matches.toSorted(compareByName).entries()) {
    const title = `file ${index + 1} of ${matches.length} by name`
    if (!walk.contains(path))
      throw new UnreadableError(
        `${title} is a symlink that points outside the directory; copy its target instead`,
      )
    // A symlink such as latest.csv may point to another matched file.
    if (files.has(path) || isEmpty) countSkipped(skipped, isEmpty ? 'emptyFile' : 'auxiliaryFile')
    else files.set(path, { path, title, name: parts.join('/'), values: parsePartitions(parts.slice(0, -1)) })
  }
  if (files.size === 0) throw new UnreadableError(describeNoFiles(walk))
  return { files: [...files.values()], skipped, notes: describeUnread(walk.unreadPartitions) }
}

async function keepMatching(matches: readonly Match[], glob: string): Promise<Match[]> {
  const dir = await findBaseDirectory(glob)
  const other = await DirectoryWalk.run(dir, relative(dir, glob).split(sep))
  const paths = new Set(other.matches.map(({ path }) => path))
  return matches.filter(({ path }) => paths.has(path))
}

/** Returns the base directory. A pod mounts hostPath at /data, so key=value directories are part of the pattern. */
async function findBaseDirectory(path: string): Promise<string> {
  let dir = dirname(path)
  // In a local campaign, a directory name may contain a literal `*` or `?`.
  while (isPartition(basename(dir)) || (/[*?]/.test(dir) && !(await exists(dir)))) dir = dirname(dir)
  return dir
}

async function exists(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined)) !== undefined
}

function compareByName({ parts: one }: Match, { parts: other }: Match): number {
  const at = one.findIndex((part, index) => part !== other[index])
  const first = one[at] ?? ''
  const second = other[at] ?? ''
  collator ??= new Intl.Collator('en', { numeric: true })
  return collator.compare(first, second) || (first < second ? -1 : 1)
}

function describeNoFiles({ entries, unreadDirs: unreadFolders }: DirectoryWalk): string {
  const hint = unreadFolders > 0 ? "; to read subdirectories, begin the data set's files with **/" : ''
  return `no non-empty file matches the pattern; other entries in the directory: ${entries}${hint}`
}

function describeUnread(partitions: number): string[] {
  if (partitions === 0) return []
  return [
    `key=value directories skipped because their parent has matching files: ${partitions}; to read both, begin the data set's files with **/`,
  ]
}
