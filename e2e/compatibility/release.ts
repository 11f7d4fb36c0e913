// The programs of any commit, to be run beside today's: its sources in a folder of their own, with the packages that its
// package-lock.json names.
import { existsSync } from 'node:fs'
import { mkdir, readFile, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import { checkoutFolder, stateFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'

/** The first release, 0.1.0: the longest way that an upgrade can take. */
export const RELEASED = '9a42cf6'

/** Every release whose promises hold, oldest first. The second is 0.2.0. */
export const RELEASES = [RELEASED, '4c8f96b'] as const
export type Release = (typeof RELEASES)[number]

/** The release that a recording script was given. */
export function parseRelease(argument: string | undefined): Release {
  const release = RELEASES.find((each) => each === argument)
  if (!release)
    throw new Error(`expected one of the releases ${RELEASES.join(', ')}; got ${String(argument)}`)
  return release
}

/** The sources of this checkout. */
export const PRESENT = checkoutFolder

/** Has a folder for each recorded release. */
export const RECORDED = join(import.meta.dirname, 'recorded')

const INSTALL_TIMEOUT_MS = 600_000

/** Whether this clone has the commit: one that was made with a limited depth may not. */
export async function hasCommit(commit: string): Promise<boolean> {
  return await git('cat-file', '-e', `${commit}^{commit}`).then(
    () => true,
    () => false,
  )
}

/** The folder with the commit's sources and its programs as its images have them, ready to run. Made once, and kept with the checkout's other local state. */
export async function sourcesOf(commit: string): Promise<string> {
  const folder = join(stateFolder, 'releases', commit)
  if (existsSync(folder)) return folder
  const making = `${folder}.${process.pid}`
  await rm(making, { recursive: true, force: true })
  await mkdir(making, { recursive: true })
  await git('archive', '--output', join(making, 'sources.tar'), commit)
  await run('tar', ['-xf', join(making, 'sources.tar'), '-C', making])
  await rm(join(making, 'sources.tar'))
  await installPackages(making)
  await run(process.execPath, [findPath(making, 'build/images/bundle.ts', 'e2e/images/bundle.ts')], {
    cwd: making,
  })
  // Another test may have made it meanwhile, which is as good.
  await rename(making, folder).catch(async (error: unknown) => {
    if (!existsSync(folder)) throw error
    await rm(making, { recursive: true, force: true })
  })
  return folder
}

/** Returns the path of a file that has moved since 0.2.0, whichever of the two `sources` has. */
export function findPath(sources: string, current: string, released: string): string {
  return existsSync(join(sources, current)) ? current : released
}

/** A module of a release, or of this checkout. The caller states which part of its interface it relies on. */
export async function importFrom<Module>(sources: string, path: string): Promise<Module> {
  return (await import(join(sources, path))) as Module
}

/** A file of the commit, as text. */
export async function fileOf(commit: string, path: string): Promise<string> {
  return await git('show', `${commit}:${path}`)
}

async function installPackages(folder: string): Promise<void> {
  const [wanted, present] = [await packagesOf(folder), await packagesOf(checkoutFolder)]
  if (Object.entries(wanted).every(([path, entry]) => isDeepStrictEqual(entry, present[path]))) {
    await symlink(join(checkoutFolder, 'node_modules'), join(folder, 'node_modules'))
    return
  }
  // npm reads .npmrc of the folder that it runs in; the commit's own is there.
  await run('npm', ['ci', '--loglevel=error', '--prefix', folder], {
    cwd: folder,
    environment: { ONNXRUNTIME_NODE_INSTALL: 'skip' },
    timeoutMs: INSTALL_TIMEOUT_MS,
  })
}

/** Without the entry of the checkout itself, whose version differs between releases. */
async function packagesOf(folder: string): Promise<Record<string, unknown>> {
  const lock = await readFile(join(folder, 'package-lock.json'), 'utf8')
  const { packages } = JSON.parse(lock) as { packages: Record<string, unknown> }
  return Object.fromEntries(Object.entries(packages).filter(([path]) => path !== ''))
}

async function git(...args: readonly string[]): Promise<string> {
  return await run('git', ['-C', checkoutFolder, ...args])
}
