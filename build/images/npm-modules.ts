// Copies npm packages into images and the npm package, also those that npm installs only on other platforms.
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { copyFile, mkdir, readFile, readdir, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { checkoutFolder, stateFolder } from '../common/paths.ts'
import { run } from '../common/run.ts'

interface LockEntry {
  readonly version: string
  readonly integrity: string
  readonly dependencies?: Readonly<Record<string, string>>
}
/** Keyed by install location, such as node_modules/sharp/node_modules/detect-libc. */
type Lock = Readonly<Record<string, LockEntry | undefined>>

const MODULES = 'node_modules/'
const DOWNLOAD_TIMEOUT_MS = 10 * 60_000

/** Copies packages and their required dependencies into `root`/node_modules, laid out as in package-lock.json. */
export async function copyPackages(names: readonly string[], root: string): Promise<void> {
  const lock = await readLock()
  const locations = new Set(names.map((name) => MODULES + name))
  // Iterating over a set also visits the entries that are added meanwhile.
  for (const location of locations) {
    await copyTree(await ensurePackage(lock, location), path.join(root, location))
    for (const name of Object.keys(lock[location]?.dependencies ?? {}))
      locations.add(resolveDependency(lock, location, name))
  }
}

/** Returns the directory of a package in package-lock.json. Downloads and verifies it if it is not installed. */
export async function locatePackage(name: string): Promise<string> {
  return await ensurePackage(await readLock(), MODULES + name)
}

async function readLock(): Promise<Lock> {
  const text = await readFile(path.join(checkoutFolder, 'package-lock.json'), 'utf8')
  return (JSON.parse(text) as { packages: Lock }).packages
}

function resolveDependency(lock: Lock, from: string, name: string): string {
  const location = path.join(from, MODULES, name)
  if (from === '' || location in lock) return location
  return resolveDependency(lock, from.slice(0, from.lastIndexOf(MODULES)), name)
}

async function ensurePackage(lock: Lock, location: string): Promise<string> {
  const entry = lock[location]
  if (!entry) throw new Error(`${location} is not in package-lock.json`)
  const installed = path.join(checkoutFolder, location)
  if (existsSync(path.join(installed, 'package.json'))) return installed
  const specifier = `${location.slice(location.lastIndexOf(MODULES) + MODULES.length)}@${entry.version}`
  const dir = path.join(stateFolder, 'packages', specifier)
  if (!existsSync(dir)) await downloadPackage(specifier, entry.integrity, dir)
  return dir
}

async function downloadPackage(specifier: string, integrity: string, dir: string): Promise<void> {
  const cwd = `${dir}.${process.pid}`
  await mkdir(cwd, { recursive: true })
  try {
    const packed = await run('npm', ['pack', '--silent', specifier], { cwd, timeoutMs: DOWNLOAD_TIMEOUT_MS })
    const tarball = path.join(cwd, packed.trim())
    const digest = createHash('sha512').update(await readFile(tarball))
    if (`sha512-${digest.digest('base64')}` !== integrity)
      throw new Error(`${specifier} does not match its integrity hash in package-lock.json`)
    await run('tar', ['--extract', '--gzip', `--file=${tarball}`], { cwd })
    await rename(path.join(cwd, 'package'), dir).catch((error: unknown) => {
      // A concurrent build may have finished first.
      if (!existsSync(dir)) throw error
    })
  } finally {
    await rm(cwd, { recursive: true, force: true })
  }
}

/** Omits source maps and type declarations. */
export async function copyTree(from: string, to: string): Promise<void> {
  for (const entry of await readdir(from, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || /\.(map|d\.[cm]?ts)$/.test(entry.name)) continue
    const file = path.join(entry.parentPath, entry.name)
    await copyInto(file, path.join(to, path.relative(from, file)))
  }
}

export async function copyInto(from: string, to: string): Promise<void> {
  await mkdir(path.dirname(to), { recursive: true })
  await copyFile(from, to)
}
