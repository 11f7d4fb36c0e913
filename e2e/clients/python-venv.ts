// Caches one Python venv per Python version and set of pinned requirements, for all checkouts. If
// TRIBUTARY_BENCH_PYTHON is set, benchmarks use that interpreter without checking its packages.
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { access, chmod, glob, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { cacheFolder, checkoutFolder } from '#build/common/paths.ts'

const run = promisify(execFile)
const VENVS = join(cacheFolder, 'venvs')
const LIMITS = { timeout: 30 * 60_000, maxBuffer: 2 ** 24 }
const UV = 'uv==0.14.1'

/** The interpreter's name, such as python3.14. */
export const PYTHON = `python${(await readFile(join(checkoutFolder, '.python-version'), 'utf8')).trim()}`

/** With this option, a module is compiled when it is first imported. Tests import few of a package's modules. */
export const NO_COMPILE = '--no-compile'

/**
 * Python runs this file of a venv at every start. It caches bytecode outside the checkout, even under -B or
 * PYTHONDONTWRITEBYTECODE, which would otherwise have every process compile NumPy or Flower again.
 */
export const BYTECODE_HOOK = 'cache-bytecode.pth'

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

/** @param requirements pip lines such as "torch==2.16.0", or `pip install` options */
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

/** Returns the versions that a requirements file pins, by package. `names` limits the result to these packages. */
export async function readPins(
  file: string | URL,
  names?: readonly string[],
): Promise<Record<string, string>> {
  const pins = (await readRequirements(file)).map((line) => line.split('==') as [string, string])
  return Object.fromEntries(pins.filter(([name]) => names?.includes(name) ?? true))
}

function hashRequirements(requirements: readonly string[]): string {
  return createHash('sha256')
    .update([...requirements, PYTHON].sort().join('\n'))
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
    await (requirements.includes(NO_COMPILE) ? installWithUv : installWithPip)(own, requirements)
    await writeFile(join(own, 'complete'), `${requirements.join('\n')}\n`)
    await chmod(own, 0o755)
    await symlink(basename(own), venv)
  } catch (error) {
    await rm(own, { recursive: true, force: true })
    if (!(await exists(join(venv, 'complete')))) throw error
  }
}

async function createVenv(arguments_: readonly string[]): Promise<void> {
  // The shims of pyenv choose the interpreter by the working directory.
  await run(PYTHON, ['-m', 'venv', ...arguments_], { ...LIMITS, cwd: checkoutFolder }).catch(
    (cause: unknown) => {
      const remedy = 'install it with its venv module, and put it on the PATH'
      throw new Error(`${PYTHON}, which .python-version names, cannot create a venv: ${remedy}`, { cause })
    },
  )
}

async function installWithPip(venv: string, requirements: readonly string[]): Promise<void> {
  await createVenv([venv])
  const arguments_ = ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', ...requirements]
  await run(join(venv, 'bin', 'python'), arguments_, LIMITS)
}

/** For the venvs of tests, which pip would take minutes to install. The packages come from pip's configured sources. */
async function installWithUv(venv: string, requirements: readonly string[]): Promise<void> {
  const installer = await ensureVenv([UV])
  const options = toSourceOptions((await run(installer, ['-m', 'pip', 'config', 'list'], LIMITS)).stdout)
  await createVenv(['--without-pip', venv])
  const command = ['pip', 'install', '--quiet', '--no-cache', '--no-config', '--system-certs', ...options]
  const target = `--python=${join(venv, 'bin', 'python')}`
  await run(join(installer, '../uv'), [...command, target, ...requirements], LIMITS)
  const prefix = JSON.stringify(join(cacheFolder, 'bytecode'))
  const hook = `import sys; sys.dont_write_bytecode = False; sys.pycache_prefix = ${prefix}\n`
  for await (const packages of glob('lib/python*/site-packages', { cwd: venv }))
    await writeFile(join(venv, packages, BYTECODE_HOOK), hook)
}

/** Reads the output of `pip config list`. A later section overrides an earlier one, as in pip. */
function toSourceOptions(configuration: string): string[] {
  return ['index-url', 'extra-index-url', 'find-links'].flatMap((name) => {
    const values = ['global', 'install', ':env:'].flatMap(
      (section) => new RegExp(`^${section}\\.${name}='(.*)'$`, 'm').exec(configuration)?.[1] ?? [],
    )
    const sources = values.at(-1)?.split(/\s|\\n/) ?? []
    return sources.filter((source) => source !== '').map((source) => `--${name}=${source}`)
  })
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}
