// `make lint-python`: runs ruff and mypy on the Python files. Third-party packages are not installed, so their types are unchecked.
import { execFileSync, spawnSync } from 'node:child_process'
import { checkoutFolder as cwd } from '#build/common/paths.ts'
import { ensureVenv, readRequirements } from '../clients/python-venv.ts'

const RUFF = [
  'ruff',
  'check',
  '--no-cache',
  '--line-length=120',
  '--target-version=py311',
  '--select=E,F,B,ANN',
  '--ignore=ANN401',
]
const MYPY = [
  'mypy',
  '--cache-dir=.tributary/mypy',
  '--ignore-missing-imports',
  '--disallow-untyped-defs',
  '--explicit-package-bases',
]

const python = await ensureVenv(await readRequirements(new URL('requirements.txt', import.meta.url)))
const untyped = new Set(await readRequirements(new URL('untyped.txt', import.meta.url)))
const listed = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '*.py'], {
  cwd,
  encoding: 'utf8',
})
const files = listed.split('\n').filter((file) => file !== '' && !untyped.has(file))
const statuses = [RUFF, MYPY].map(
  (tool) => spawnSync(python, ['-m', ...tool, ...files], { cwd, stdio: 'inherit' }).status,
)
process.exitCode = statuses.every((status) => status === 0) ? 0 : 1
