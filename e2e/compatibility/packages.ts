// Gives a release exactly the packages in its lock file. `npm ci` takes a minute and a gigabyte for each release, but
// the checkout already has nearly all of these packages. So they are linked from there, and only the others are fetched.
import { hash } from 'node:crypto'
import { copyFileSync, linkSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'

import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'

export const INSTALL_TIMEOUT_MS = 600_000

/** The only development dependency that is needed to bundle a release's programs. */
const BUNDLER = /^node_modules\/(esbuild|@esbuild\/.+)$/

interface Locked {
  readonly version: string
  readonly integrity?: string
  readonly dev?: boolean
  readonly optional?: boolean
  readonly hasInstallScript?: boolean
}

/** Keyed by path, such as `node_modules/a/node_modules/b`. */
function readLock(file: string): Record<string, Locked> {
  return (JSON.parse(readFileSync(file, 'utf8')) as { packages: Record<string, Locked> }).packages
}

/** Installs what the release's programs need. */
export async function installPackages(sources: string): Promise<void> {
  const installed = readLock(join(checkoutFolder, 'node_modules', '.package-lock.json'))
  const needed = Object.entries(readLock(join(sources, 'package-lock.json')))
    .filter(([path, { dev }]) => path !== '' && (!dev || BUNDLER.test(path)))
    // An optional package that the checkout lacks is for another platform.
    .filter(([path, { optional }]) => !optional || path in installed)
  const isShared = ([path, { version, integrity }]: [string, Locked]): boolean =>
    installed[path]?.version === version && installed[path].integrity === integrity
  const others = needed.filter((entry) => !isShared(entry))
  if (others.some(([, { hasInstallScript }]) => hasInstallScript)) {
    await installAllPackages(sources)
    return
  }
  for (const [path] of needed.filter(isShared)) linkPackage(join(checkoutFolder, path), join(sources, path))
  for (const [path, locked] of others) await fetchPackage(sources, path, locked)
}

/** Also installs the development dependencies. npm runs in `sources`, so that it reads the release's own .npmrc. */
export async function installAllPackages(sources: string): Promise<void> {
  await run('npm', ['ci', '--loglevel=error', '--prefix', sources], {
    cwd: sources,
    environment: { ONNXRUNTIME_NODE_INSTALL: 'skip' },
    timeoutMs: INSTALL_TIMEOUT_MS,
  })
}

/** Hard links outlast the checkout. Nested packages are left out, because the lock file lists them separately. */
function linkPackage(from: string, to: string, isRoot = true): void {
  mkdirSync(to, { recursive: true })
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const source = join(from, entry.name)
    const target = join(to, entry.name)
    if (!entry.isDirectory()) linkOrCopy(source, target)
    else if (!isRoot || entry.name !== 'node_modules') linkPackage(source, target, false)
  }
}

function linkOrCopy(source: string, target: string): void {
  try {
    linkSync(source, target)
  } catch {
    // The cache is on another file system.
    copyFileSync(source, target)
  }
}

async function fetchPackage(sources: string, path: string, { version, integrity }: Locked): Promise<void> {
  const wanted = `${path.split('node_modules/').at(-1)}@${version}`
  const options = { cwd: sources, timeoutMs: INSTALL_TIMEOUT_MS }
  const printed = await run('npm', ['pack', wanted, '--prefer-offline', '--loglevel=error'], options)
  const archive = join(sources, basename(printed.trim()))
  const found = `sha512-${hash('sha512', readFileSync(archive), 'base64')}`
  if (found !== integrity)
    throw new Error(`${wanted} has the digest ${found}, but the lock file has ${integrity}`)
  mkdirSync(join(sources, path), { recursive: true })
  await run('tar', ['-xf', archive, '--strip-components=1', '--no-same-owner', '-C', join(sources, path)])
  rmSync(archive)
}
