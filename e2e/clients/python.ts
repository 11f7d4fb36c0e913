// Python environment for third-party test tools: inference clients, the ONNX checker and an OPC UA server.
// `make test` installs it first, with `node e2e/clients/main.ts`.
import { globSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ensureVenv, NO_COMPILE, readRequirements } from './python-venv.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)
const PYPROJECT = new URL('../../python/pyproject.toml', import.meta.url)
export const PIP_OPTIONS = ['--no-deps', NO_COMPILE, '--only-binary=:all:']

export async function ensureClientsPython(): Promise<string> {
  return await ensureVenv([...PIP_OPTIONS, ...(await readRequirements(REQUIREMENTS))])
}

/** Returns the entries of PYTHONPATH that replace the Flower of `ensureClientsPython` with the oldest supported one. */
export async function ensureOldestFlower(): Promise<string[]> {
  const [, oldest] = /flwr>=([\d.]+)/.exec(await readFile(PYPROJECT, 'utf8')) ?? []
  const python = await ensureVenv([...PIP_OPTIONS, `flwr==${oldest}`])
  return globSync(join(python, '../../lib/python*/site-packages'))
}
