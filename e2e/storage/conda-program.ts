// Installs test programs that Debian lacks from conda-forge, at pinned versions, under .tributary/programs.
import { access, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from '#build/common/lock.ts'
import { stateFolder } from '#build/common/paths.ts'
import { run, tryRun } from '#build/common/run.ts'

/** `plugins` are further packages of the same version. */
const PROGRAMS = {
  weed: { name: 'seaweedfs', version: '4.18', plugins: [], probe: 'version' },
  oras: { name: 'oras', version: '1.2.3', plugins: [], probe: 'version' },
  // Debian's build cannot discover Kubernetes pods.
  prometheus: { name: 'prometheus', version: '2.34.0', plugins: [], probe: '--version' },
  duckdb: { name: 'duckdb-cli', version: '1.5.1', plugins: ['duckdb-extension-httpfs'], probe: '-version' },
}
const CLIENTS = ['micromamba', 'mamba', 'conda']
const TIMEOUT_MS = 10 * 60_000

/** Returns the program's path. If conda-forge cannot provide it, a program of that name on the PATH is used. */
export async function ensureCondaProgram(program: keyof typeof PROGRAMS): Promise<string> {
  const { name, version, plugins, probe } = PROGRAMS[program]
  const prefix = path.join(stateFolder, 'programs', `${name}-${version}`)
  const lock = { file: `${prefix}.lock`, what: `installing ${name}`, limitMs: TIMEOUT_MS }
  const specifications = [name, ...plugins].map((each) => `${each}==${version}`)
  try {
    await withLockWaiting(lock, async () => install(specifications, prefix))
    return path.join(prefix, 'bin', program)
  } catch (cause) {
    if ((await tryRun(program, [probe])) !== undefined) return program
    const remedy = `install one of ${CLIENTS.join(', ')}, or put ${program} on the PATH`
    throw new Error(`tests need ${name} ${version}: ${remedy}`, { cause })
  }
}

async function install(specifications: readonly string[], prefix: string): Promise<void> {
  const stamp = path.join(prefix, 'complete')
  const isComplete = await access(stamp).then(
    () => true,
    () => false,
  )
  if (isComplete) return
  await rm(prefix, { recursive: true, force: true })
  const channel = ['--override-channels', '--channel', 'conda-forge']
  const create = ['create', '--yes', '--quiet', '--prefix', prefix, ...channel, ...specifications]
  await run(await findClient(), create, { timeoutMs: TIMEOUT_MS })
  await writeFile(stamp, '')
}

async function findClient(): Promise<string> {
  for (const client of CLIENTS) if ((await tryRun(client, ['--version'])) !== undefined) return client
  throw new Error('no conda client is installed')
}
