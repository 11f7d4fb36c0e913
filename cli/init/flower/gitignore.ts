// Applies .gitignore files as git does, but needs neither git nor a repository.
import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import ignore from 'ignore'

export interface Gitignore {
  readonly dir: string
  readonly patterns: string
}

/** Returns an empty list if the directory has no .gitignore. */
export function readGitignore(dir: string): Gitignore[] {
  const file = join(dir, '.gitignore')
  const isFile = statSync(file, { throwIfNoEntry: false })?.isFile()
  return isFile ? [{ dir, patterns: readFileSync(file, 'utf8') }] : []
}

/** Returns the .gitignore files in the parents of `dir`, up to the repository's root, the nearest first. */
export function readOuterGitignores(dir: string): Gitignore[] {
  const files: Gitignore[] = []
  for (let at = dir; !existsSync(join(at, '.git')); at = dirname(at)) {
    if (at === dirname(at)) return []
    files.push(...readGitignore(dirname(at)))
  }
  return files
}

/** Returns a function that tells whether a name in `dir` is ignored. Earlier `files` override later ones. */
export function matchEntries(dir: string, files: readonly Gitignore[]) {
  const matchers = files.map((file) => {
    const parents = relative(file.dir, dir).split('/').filter(Boolean)
    // Cancel any pattern that excludes `dir` or a parent of it: a nearer .gitignore may have included them again.
    const entered = parents.map((_, index) => `!/${'*/'.repeat(index + 1)}`)
    const rules = ignore({ ignorecase: false, allowRelativePaths: true }).add(file.patterns).add(entered)
    return (name: string) => rules.test(join(...parents, name))
  })
  return (name: string, isDirectory: boolean): boolean =>
    matchers
      .map((match) => match(isDirectory ? `${name}/` : name))
      .find(({ ignored, unignored }) => ignored || unignored)?.ignored ?? false
}
