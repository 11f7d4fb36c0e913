// Installs pinned packages from conda-forge. All checkouts share the environments in the user's cache directory.
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from './lock.ts'
import { cacheFolder } from './paths.ts'
import { silentProgress, step } from './progress.ts'
import { run, tryRun } from './run.ts'

export const CONDA_CLIENTS = ['micromamba', 'mamba', 'conda']
const TIMEOUT_MS = 10 * 60_000

/**
 * Returns the directory with the programs of `packages`, each of which is NAME==VERSION.
 * Returns undefined if they are not installed yet and the machine has no conda client.
 */
export async function ensureCondaPackages(
  packages: readonly string[],
  progress = silentProgress,
): Promise<string | undefined> {
  const prefix = path.join(cacheFolder, 'conda', packages.join('+').replaceAll('==', '-'))
  const stamp = path.join(prefix, 'complete')
  const programs = path.join(prefix, 'bin')
  if (existsSync(stamp)) return programs
  const client = await findClient()
  if (client === undefined) return undefined
  const lock = { file: `${prefix}.lock`, what: `installing ${packages.join(' ')}`, limitMs: TIMEOUT_MS }
  await withLockWaiting(lock, async () => {
    // The previous lock holder may have installed the packages.
    if (existsSync(stamp)) return
    await rm(prefix, { recursive: true, force: true })
    // The user's channels and pins do not apply. With --quiet, micromamba would not say why it failed.
    const sources = ['--override-channels', '--channel', 'conda-forge', '--no-pin']
    const create = ['create', '--yes', '--prefix', prefix, ...sources, ...packages]
    await step(progress, lock.what, () => run(client, create, { timeoutMs: TIMEOUT_MS }))
    await writeFile(stamp, '')
  })
  return programs
}

async function findClient(): Promise<string | undefined> {
  for (const client of CONDA_CLIENTS) if ((await tryRun(client, ['--version'])) !== undefined) return client
  return undefined
}
