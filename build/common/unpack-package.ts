// Unpacks a Debian package and its missing dependencies without installing them, so that no service starts.
import { mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from './lock.ts'
import { stateFolder } from './paths.ts'
import { run, tryRun } from './run.ts'

const TIMEOUT_MS = 5 * 60_000

export async function ensureUnpackedPackage(name: string): Promise<string> {
  const dir = path.join(stateFolder, 'programs', name)
  const lock = { file: `${dir}.lock`, what: `unpacking ${name}`, limitMs: TIMEOUT_MS }
  await withLockWaiting(lock, async () => {
    const stamp = path.join(dir, 'complete')
    if ((await readFile(stamp, 'utf8').catch(() => undefined)) !== undefined) return
    if ((await tryRun('apt-get', ['--version'])) === undefined)
      throw new Error(`tests need the Debian package ${name}, but apt-get is not available on this machine`)
    await rm(dir, { recursive: true, force: true })
    await unpack(name, dir)
    await writeFile(stamp, '')
  })
  return dir
}

async function unpack(name: string, dir: string): Promise<void> {
  const apt = path.join(dir, 'apt')
  const archives = path.join(apt, 'archives')
  await mkdir(path.join(apt, 'lists', 'partial'), { recursive: true })
  await mkdir(path.join(archives, 'partial'), { recursive: true })
  const settings = {
    'APT::Sandbox::User': 'root',
    'Debug::NoLocking': 'true',
    'Dir::State::lists': path.join(apt, 'lists'),
    'Dir::Cache': apt,
  }
  const options = Object.entries(settings).flatMap(([key, value]) => ['-o', `${key}=${value}`])
  const download = ['install', '--download-only', '--yes', '--no-install-recommends', '-qq', name]
  await run('apt-get', [...options, 'update', '-qq'], { timeoutMs: TIMEOUT_MS })
  await run('apt-get', [...options, ...download], { timeoutMs: TIMEOUT_MS })
  // `install` skips a package that the system has, or that another process is installing at this moment.
  await run('apt-get', [...options, 'download', '-qq', name], { cwd: archives, timeoutMs: TIMEOUT_MS })
  for (const file of (await readdir(archives)).filter((each) => each.endsWith('.deb'))) {
    await run('dpkg-deb', ['--extract', path.join(archives, file), dir])
  }
  await rm(apt, { recursive: true })
}
