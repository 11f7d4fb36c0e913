// Downloads and unpacks Debian packages of any architecture without changing the host's package state.
import { mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from '../common/lock.ts'
import { stateFolder } from '../common/paths.ts'
import { NOTHING_INSTALLED, withPrivateApt } from '../common/private-apt.ts'
import { run } from '../common/run.ts'
import type { Architecture } from './platform.ts'

const timeoutMs = 5 * 60_000

export interface UnpackedPackages {
  /** Directory that contains the files of all packages. */
  readonly files: string
  readonly packages: readonly { readonly name: string; readonly version: string }[]
}

/** The result is cached per package list. */
export async function unpackPackages(
  names: readonly string[],
  architecture: Architecture,
): Promise<UnpackedPackages> {
  // Tests that run in parallel share the cache.
  const file = path.join(stateFolder, `debian-${architecture}.lock`)
  const lock = { file, what: `unpacking ${names.join(' ')}`, limitMs: 4 * timeoutMs }
  return await withLockWaiting(lock, async () => await unpack(names, architecture))
}

async function unpack(names: readonly string[], architecture: Architecture): Promise<UnpackedPackages> {
  const dir = path.join(stateFolder, 'debian', architecture, [...names].sort().join('+'))
  const files = path.join(dir, 'files')
  const stamp = path.join(dir, 'unpacked.json')
  const release = await readFile('/etc/debian_version', 'utf8').catch(() => undefined)
  if (release === undefined)
    throw new Error(
      'building images requires a Debian host, because their C library comes from Debian packages',
    )
  const cached = JSON.parse(await readFile(stamp, 'utf8').catch(() => '{}')) as Partial<Stamp>
  if (cached.release === release && cached.packages) return { files, packages: cached.packages }
  await rm(dir, { recursive: true, force: true })
  await mkdir(files, { recursive: true })
  await withPrivateApt(architecture, (aptGet) => aptGet([...NOTHING_INSTALLED, 'download', ...names], dir))
  const packages: UnpackedPackages['packages'][number][] = []
  for (const archive of (await readdir(dir)).filter((file) => file.endsWith('.deb')).sort()) {
    const file = path.join(dir, archive)
    await run('dpkg-deb', ['--extract', file, files])
    const fields = await run('dpkg-deb', ['--show', '--showformat=${Package} ${Version}', file])
    const [name = '', version = ''] = fields.split(' ')
    packages.push({ name, version })
    await rm(file)
  }
  await writeFile(stamp, JSON.stringify({ release, packages } satisfies Stamp))
  return { files, packages }
}

interface Stamp extends Pick<UnpackedPackages, 'packages'> {
  readonly release: string
}
