// Builds in a fresh clone as `nobody`, with another path, home, umask, locale and time zone than the checkout's build.
import { chmod, mkdir } from 'node:fs/promises'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'

export const SYSTEM_PATH = '/usr/local/bin:/usr/bin:/bin'
const NOBODY = 65534
const TIMEOUT_MS = 40 * 60_000
const PRIVATE_UMASK = ['/bin/sh', '-c', 'umask 077 && exec "$@"', 'sh']
/** These may point into root's home. Other variables stay, because they configure proxies and certificates. */
const UNSET = ['XDG_CACHE_HOME', 'XDG_CONFIG_HOME', 'MAMBA_ROOT_PREFIX', 'MAKEFLAGS']

export interface Clone {
  readonly dir: string
  make(target: string, searchPath: string): Promise<void>
}

export async function cloneForNobody(scratch: string): Promise<Clone> {
  const home = path.join(scratch, 'home')
  const dir = path.join(scratch, 'another checkout')
  await chmod(scratch, 0o755)
  await mkdir(home)
  const clone = ['git', 'clone', '--quiet', '--depth=1', pathToFileURL(checkoutFolder).href, dir]
  await run('env', [...PRIVATE_UMASK, ...clone])
  await run('chown', ['-R', `${NOBODY}:${NOBODY}`, home, dir])
  // Git distrusts a repository of another user, which is what a CI container gets.
  await run('chown', ['0:0', path.join(dir, '.git')])
  await chmod(path.join(dir, '.git'), 0o755)
  const make = async (target: string, searchPath: string): Promise<void> => {
    const user = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']
    const settings = [`HOME=${home}`, `PATH=${searchPath}`, 'LC_ALL=C', 'TZ=Asia/Tokyo']
    const environment = ['env', ...UNSET.map((name) => `--unset=${name}`), ...settings]
    await run('setpriv', [...user, ...environment, ...PRIVATE_UMASK, 'make', target], {
      cwd: dir,
      timeoutMs: TIMEOUT_MS,
    })
  }
  return { dir, make }
}
