// Python environment for third-party test tools: inference clients, the ONNX checker and an OPC UA server.
// `make test` installs it first, with `node e2e/clients/main.ts`.
import { globSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ensureVenv, NO_COMPILE, readRequirements } from './python-venv.ts'
import { ensurePackages } from '#build/common/system-packages.ts'
import { silentProgress } from '#build/common/progress.ts'
import { tryRun } from '#build/common/run.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)
const PYPROJECT = new URL('../../python/pyproject.toml', import.meta.url)
export const PIP_OPTIONS = ['--no-deps', NO_COMPILE, '--only-binary=:all:']
/** Debian ships Python's venv module as a separate package. */
const DEBIAN = [{ file: '/var/lib/dpkg/info/python3-venv.list', package: 'python3-venv' }]

export async function ensureVenvModule(): Promise<void> {
  if ((await tryRun('python3', ['-c', 'import ensurepip, venv'])) === undefined)
    await ensurePackages(DEBIAN, silentProgress)
}

export async function ensureClientsPython(): Promise<string> {
  await ensureVenvModule()
  return await ensureVenv([...PIP_OPTIONS, ...(await readRequirements(REQUIREMENTS))])
}

/** Returns the entries of PYTHONPATH that replace the Flower of `ensureClientsPython` with the oldest supported one. */
export async function ensureOldestFlower(): Promise<string[]> {
  const [, oldest] = /flwr>=([\d.]+)/.exec(await readFile(PYPROJECT, 'utf8')) ?? []
  const python = await ensureVenv([...PIP_OPTIONS, `flwr==${oldest}`])
  return globSync(join(python, '../../lib/python*/site-packages'))
}
