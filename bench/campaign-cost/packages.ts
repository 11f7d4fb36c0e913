// Installs the npm package of the checkout or of a release, as `make package` of those sources builds it.
import { existsSync } from 'node:fs'
import { copyFile, mkdir, mkdtempDisposable, rename } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

import { cacheFolder, checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'

const BUILD_TIMEOUT_MS = 30 * 60_000

/** Returns the path of the installed command. Without `release`, it builds the checkout. */
export async function installPackage(prefix: string, release?: string): Promise<string> {
  const tarball = release === undefined ? await buildPackage(checkoutFolder) : await ensurePackage(release)
  await run('npm', ['install', '--global', '--prefix', prefix, '--offline', '--loglevel=error', tarball], {
    timeoutMs: BUILD_TIMEOUT_MS,
  })
  return join(prefix, 'bin', 'tributary')
}

/** Returns the tarball of a release. All checkouts share it. */
async function ensurePackage(commit: string): Promise<string> {
  const tarball = join(cacheFolder, 'packages', `${commit}.tgz`)
  if (existsSync(tarball)) return tarball
  console.error(`Building the package of ${commit} into ${tarball}`)
  // A package needs the development dependencies, which the sources of e2e/compatibility lack.
  await using sources = await mkdtempDisposable(join(tmpdir(), 'tributary-release-'))
  const archive = join(sources.path, 'sources.tar')
  await run('git', ['-C', checkoutFolder, 'archive', '--output', archive, commit])
  await run('tar', ['-xf', archive, '-C', sources.path])
  const built = await buildPackage(sources.path)
  await mkdir(dirname(tarball), { recursive: true })
  await copyFile(built, `${tarball}.${process.pid}`)
  await rename(`${tarball}.${process.pid}`, tarball)
  return tarball
}

async function buildPackage(sources: string): Promise<string> {
  const output = await run('make', ['package'], { cwd: sources, timeoutMs: BUILD_TIMEOUT_MS })
  return output.trim().split('\n').at(-1) ?? ''
}
