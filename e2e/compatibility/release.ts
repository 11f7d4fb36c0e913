// Extracts a commit and builds it with its own lock file, so its programs can run alongside the current ones.
import { existsSync } from 'node:fs'
import { mkdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { withLockWaiting } from '#build/common/lock.ts'
import { cacheFolder, checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'

import { INSTALL_TIMEOUT_MS, installPackages } from './packages.ts'

/** 0.1.0. */
export const FIRST_RELEASE = '9a42cf6'
/** 0.2.0, the last release without privacy, tasks, container trainers and media. */
export const BEFORE_PRIVACY = '4c8f96b'
/** 0.3.0. */
export const WITH_PRIVACY = 'bb4b2210'
/** 0.4.0. */
export const WITH_SITES = '6d258d04'
/** 0.5.0, the first release that trains boosted trees. */
export const WITH_TREES = 'c7fb7791'
/** 0.6.0, the first release whose sites collect readings. */
export const WITH_PLANTS = '5eb112271'

/**
 * Every release, oldest first. All that they stored must still open.
 * Commits identify them, because two of them report 0.2.0.
 */
export const RELEASES = [
  FIRST_RELEASE,
  BEFORE_PRIVACY,
  WITH_PRIVACY,
  WITH_SITES,
  WITH_TREES,
  WITH_PLANTS,
] as const
export type Release = (typeof RELEASES)[number]

export const VERSIONS: Record<Release, string> = {
  [FIRST_RELEASE]: '0.1.0',
  [BEFORE_PRIVACY]: '0.2.0',
  [WITH_PRIVACY]: '0.3.0',
  [WITH_SITES]: '0.4.0',
  [WITH_TREES]: '0.5.0',
  [WITH_PLANTS]: '0.6.0',
}

/** The previous release: the only one whose programs must work with today's. */
export const LAST_RELEASE = RELEASES.at(-1) as Release

export function isBefore(release: Release, other: Release): boolean {
  return RELEASES.indexOf(release) < RELEASES.indexOf(other)
}

/** Root directory of the current sources. */
export const PRESENT = checkoutFolder

/** Contains one directory per recorded release. */
export const RECORDED = join(import.meta.dirname, 'recorded')

/** A shallow clone may lack the commit. */
export async function hasCommit(commit: string): Promise<boolean> {
  return await git('cat-file', '-e', `${commit}^{commit}`).then(
    () => true,
    () => false,
  )
}

/** Returns a directory that contains the commit's sources and bundled programs. All checkouts share it. */
export async function ensureSources(commit: string): Promise<string> {
  const folder = join(cacheFolder, 'releases', commit)
  if (existsSync(folder)) return folder
  const lock = { file: `${folder}.lock`, what: `building ${commit}`, limitMs: 2 * INSTALL_TIMEOUT_MS }
  await withLockWaiting(lock, async () => {
    if (!existsSync(folder)) await buildCommit(commit, folder)
  })
  return folder
}

async function buildCommit(commit: string, folder: string): Promise<void> {
  const tempDir = `${folder}.partial`
  await rm(tempDir, { recursive: true, force: true })
  await mkdir(tempDir, { recursive: true })
  await git('archive', '--output', join(tempDir, 'sources.tar'), commit)
  await run('tar', ['-xf', join(tempDir, 'sources.tar'), '-C', tempDir])
  await rm(join(tempDir, 'sources.tar'))
  await installPackages(tempDir)
  const script = "import { bundleImages } from './build/images/bundle.ts'; await bundleImages()"
  await run(process.execPath, ['--input-type=module', '--eval', script], {
    cwd: tempDir,
    timeoutMs: INSTALL_TIMEOUT_MS,
  })
  await rename(tempDir, folder)
}

/** Imports a module from `sources`. The type parameter is not checked. */
export async function importFrom<Module>(sources: string, path: string): Promise<Module> {
  return (await import(join(sources, path))) as Module
}

export async function readFileAt(commit: string, path: string): Promise<string> {
  return await git('show', `${commit}:${path}`)
}

async function git(...args: readonly string[]): Promise<string> {
  return await run('git', ['-C', checkoutFolder, ...args])
}
