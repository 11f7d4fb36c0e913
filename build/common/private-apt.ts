// Runs apt-get without changing the host's package state. The callers of a checkout share the package lists and apt's
// index of them, because fetching and parsing the lists takes longer than most downloads.
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from './lock.ts'
import { stateFolder } from './paths.ts'
import { run } from './run.ts'

const TIMEOUT_MS = 5 * 60_000

type AptGet = (args: readonly string[], cwd?: string) => Promise<unknown>

/** Updates the lists of Debian's `architecture`, and runs `work` while no other process uses them. */
export async function withPrivateApt(
  architecture: string,
  work: (aptGet: AptGet) => Promise<unknown>,
): Promise<void> {
  const dir = path.join(stateFolder, 'debian', architecture, 'apt')
  const options = toAptOptions({
    'APT::Architecture': architecture,
    'APT::Architectures': architecture,
    'APT::Sandbox::User': 'root',
    'Debug::NoLocking': 'true',
    'Dir::State::lists': path.join(dir, 'lists'),
    'Dir::Cache': path.join(dir, 'cache'),
    // Container images turn this index off.
    'Dir::Cache::srcpkgcache': 'srcpkgcache.bin',
  })
  const aptGet: AptGet = (args, cwd = dir) =>
    run('apt-get', [...options, '-qq', ...args], { cwd, timeoutMs: TIMEOUT_MS })
  const lock = { file: `${dir}.lock`, what: 'downloading Debian packages', limitMs: 4 * TIMEOUT_MS }
  await withLockWaiting(lock, async () => {
    await mkdir(path.join(dir, 'lists', 'partial'), { recursive: true })
    await mkdir(path.join(dir, 'cache', 'archives', 'partial'), { recursive: true })
    await aptGet([...NOTHING_INSTALLED, 'update'])
    await work(aptGet)
  })
}

export function toAptOptions(settings: Readonly<Record<string, string>>): string[] {
  return Object.entries(settings).flatMap(([name, value]) => ['-o', `${name}=${value}`])
}

/** Hides the host's packages from apt. */
export const NOTHING_INSTALLED = toAptOptions({ 'Dir::State::status': '/dev/null' })
