// Caches one Python venv per set of pinned requirements, for all checkouts. If TRIBUTARY_BENCH_PYTHON is set,
// benchmarks use that interpreter without checking its packages.
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { access, chmod, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { cacheFolder } from '#build/common/paths.ts'

const run = promisify(execFile)
const VENVS = join(cacheFolder, 'venvs')
const INSTALL_TIMEOUT_MS = 30 * 60_000

/** Disables telemetry in the compared frameworks and their libraries. */
export const NO_TELEMETRY = {
  ORT_DISABLE_TELEMETRY: '1',
  HF_HUB_DISABLE_TELEMETRY: '1',
  FLWR_TELEMETRY_ENABLED: '0',
  FLWR_DISABLE_UPDATE_CHECK: '1',
}

/** Returns the path of a Python interpreter and disables telemetry. The first installation takes minutes. */
export async function getBenchmarkPython(requirements: readonly string[]): Promise<string> {
  Object.assign(process.env, NO_TELEMETRY)
  return process.env['TRIBUTARY_BENCH_PYTHON'] ?? (await ensureVenv(requirements))
}

/** @param requirements pip lines such as "torch==2.15.0", or `pip install` options */
export async function ensureVenv(requirements: readonly string[]): Promise<string> {
  Object.assign(process.env, NO_TELEMETRY)
  const venv = join(VENVS, hashRequirements(requirements))
  const python = join(venv, 'bin', 'python')
  if (await exists(join(venv, 'complete'))) return python
  await rm(venv, { recursive: true, force: true })
  await install(venv, requirements)
  return python
}

export async function readRequirements(file: string | URL): Promise<string[]> {
  const lines = (await readFile(file, 'utf8')).split('\n')
  return lines.map((line) => line.replace(/#.*/, '').trim()).filter((line) => line !== '')
}

function hashRequirements(requirements: readonly string[]): string {
  return createHash('sha256')
    .update([...requirements].sort().join('\n'))
    .digest('hex')
    .slice(0, 16)
}

/**
 * Installs into a directory of its own and then links it, so that test files which run in parallel never see or remove
 * each other's unfinished venv. A venv cannot be renamed: its scripts contain its path.
 */
async function install(venv: string, requirements: readonly string[]): Promise<void> {
  await mkdir(VENVS, { recursive: true })
  console.error(`Installing ${requirements.join(', ')} into ${venv}`)
  const own = await mkdtemp(`${venv}-`)
  try {
    await run('python3', ['-m', 'venv', own], { timeout: INSTALL_TIMEOUT_MS })
    const arguments_ = ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', ...requirements]
    await run(join(own, 'bin', 'python'), arguments_, { timeout: INSTALL_TIMEOUT_MS, maxBuffer: 2 ** 24 })
    await writeFile(join(own, 'complete'), `${requirements.join('\n')}\n`)
    await chmod(own, 0o755)
    await symlink(basename(own), venv)
  } catch (error) {
    await rm(own, { recursive: true, force: true })
    if (!(await exists(join(venv, 'complete')))) throw error
  }
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}
