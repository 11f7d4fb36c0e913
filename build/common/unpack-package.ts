// Unpacks a Debian package and its missing dependencies without installing them, so that no service starts.
import { mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from './lock.ts'
import { stateFolder } from './paths.ts'
import { toAptOptions, withPrivateApt } from './private-apt.ts'
import { run, tryRun } from './run.ts'

const TIMEOUT_MS = 20 * 60_000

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
  const archives = path.join(dir, 'archives')
  await mkdir(path.join(archives, 'partial'), { recursive: true })
  const architecture = (await run('dpkg', ['--print-architecture'])).trim()
  await withPrivateApt(architecture, async (aptGet) => {
    const into = toAptOptions({ 'Dir::Cache::archives': archives })
    await aptGet([...into, 'install', '--download-only', '--yes', '--no-install-recommends', name])
    // `install` skips a package that the system has, or that another process is installing at this moment.
    await aptGet(['download', name], archives)
  })
  for (const file of (await readdir(archives)).filter((each) => each.endsWith('.deb'))) {
    await run('dpkg-deb', ['--extract', path.join(archives, file), dir])
  }
  await rm(archives, { recursive: true })
}
