// Global setup: bundles the programs that tests start, once per run. A run of only unit tests does without it,
// because few of them start a program.
import { execFile } from 'node:child_process'
import { mkdir, readdir, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { checkoutFolder } from '../common/paths.ts'
import { bundleTogether } from '../images/bundle.ts'
import { ASSET_DIRECTORY } from '#dashboard/asset-directory.ts'
import { ensureAddon } from '#kernels/native/build.ts'
import { BUNDLES, bundleName, COMPILE_CACHE_ENV, IMAGES_BUILT } from '#util/process/testing/bundles.ts'

const PROGRAMS = ['edge-agent/main.ts', 'cli/main.ts', 'operator/main.ts']
const TEST_PROGRAMS = [
  'hub/testing/hub-process.ts',
  'edge-agent/testing/controller-process.ts',
  'e2e/faults/masks/testing/pods-process.ts',
]

export default async function setup(): Promise<void> {
  const dir = join(checkoutFolder, '.tributary', 'test-bundles')
  // Vitest calls this function for each suite.
  if (process.env[BUNDLES] === dir) return
  await mkdir(dir, { recursive: true })
  await rm(join(dir, IMAGES_BUILT), { force: true })
  await ensureAddon()
  // Bundles load the native add-on, the dashboard's pages and the shipped files from their own directory.
  await replaceLink(join(dir, 'native'), join(checkoutFolder, 'libraries/kernels/native'))
  await replaceLink(join(dir, 'assets'), ASSET_DIRECTORY)
  for (const name of ['examples', 'crds']) await replaceLink(join(dir, name), join(checkoutFolder, name))
  // Build in a staging directory and move the entry files last, so a concurrent run never sees a partial bundle.
  const staging = `${dir}.${process.pid}`
  const entries = [...PROGRAMS, ...TEST_PROGRAMS].map((entry) => [
    bundleName(entry).replace('.mjs', ''),
    entry,
  ])
  await bundleTogether(Object.fromEntries(entries) as Record<string, string>, staging)
  const isEntry = (name: string) => entries.some(([entry]) => name === `${entry}.mjs`)
  const names = await readdir(staging)
  for (const name of names.toSorted((a, b) => Number(isEntry(a)) - Number(isEntry(b)))) {
    await rename(join(staging, name), join(dir, name))
  }
  await rm(staging, { recursive: true })
  for (const entry of PROGRAMS) await warmCompileCache(join(dir, bundleName(entry)))
  process.env[BUNDLES] = dir
}

/** Warms the compile cache. Node.js writes the cache only on a normal exit, but tests kill their processes. */
async function warmCompileCache(program: string): Promise<void> {
  const env = { ...process.env, ...COMPILE_CACHE_ENV }
  await promisify(execFile)(process.execPath, [program, '--help'], { env, timeout: 120_000 })
}

async function replaceLink(link: string, target: string): Promise<void> {
  await rm(link, { force: true })
  await symlink(target, link)
}
