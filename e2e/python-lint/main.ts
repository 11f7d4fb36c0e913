// `make lint-python`: runs ruff and mypy on the Python files. Only the dependencies of tributary-fl are installed, so
// the types of other third-party packages are unchecked.
import { execFileSync, spawnSync } from 'node:child_process'
import { checkoutFolder as cwd } from '#build/common/paths.ts'
import { ensureVenv, NO_COMPILE, readRequirements } from '../clients/python-venv.ts'

const PACKAGE = 'python/src/'
const RUFF = ['ruff', 'check', '--no-cache', '--line-length=120', '--select=E,F,B,ANN', '--ignore=ANN401']
const MYPY = ['mypy', '--ignore-missing-imports', '--explicit-package-bases', '--follow-imports=silent']

const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
const python = await ensureVenv([NO_COMPILE, ...requirements])
const untyped = new Set(await readRequirements(new URL('untyped.txt', import.meta.url)))
const listed = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '*.py'], {
  cwd,
  encoding: 'utf8',
})
const files = listed.split('\n').filter((file) => file !== '' && !untyped.has(file))
const packaged = files.filter((file) => file.startsWith(PACKAGE))
const others = files.filter((file) => !file.startsWith(PACKAGE))
const commands = [
  [...RUFF, '--target-version=py314', ...others],
  // FA finds annotations that the package's oldest Python cannot evaluate. PyTorch's exporter needs a newer one anyway.
  [...RUFF, '--target-version=py38', '--extend-select=FA', '--per-file-ignores=**/torch/*:FA', ...packaged],
  [...MYPY, '--cache-dir=.tributary/mypy', '--disallow-untyped-defs', ...others],
  [...MYPY, '--cache-dir=.tributary/mypy-strict', '--strict', '--allow-subclassing-any', ...packaged],
]
const statuses = commands.map(
  (command) =>
    spawnSync(python, ['-m', ...command], { cwd, stdio: 'inherit', env: { MYPYPATH: PACKAGE } }).status,
)
process.exitCode = statuses.every((status) => status === 0) ? 0 : 1
