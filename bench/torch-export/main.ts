// Runs the tests of tributary_fl.torch, which need PyTorch, and reports how closely the built-in engine trains its exports.
// node bench/torch-export/main.ts [--out FILE]
import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { checkoutFolder } from '#build/common/paths.ts'
import { report, row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'

const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
const python = await getBenchmarkPython(requirements)
const dir = await mkdtemp(join(tmpdir(), 'tributary-bench-torch-export-'))

try {
  const results = join(dir, 'results.xml')
  const options = ['-q', '-p', 'no:cacheprovider', '-o', 'junit_family=legacy', `--junit-xml=${results}`]
  const { status } = spawnSync(python, ['-B', '-m', 'pytest', ...options, import.meta.dirname], {
    env: { ...process.env, PYTHONPATH: join(checkoutFolder, 'python/src'), OMP_NUM_THREADS: '1' },
    stdio: 'inherit',
    timeout: 20 * 60_000,
  })
  if (status !== 0) throw new Error(`the tests of tributary_fl.torch ended with status ${status}`)
  const found = (await readFile(results, 'utf8')).matchAll(/name="difference" value="([^"]+)"/g)
  const differences = [...found].map(([, value]) => Number(value))
  const difference = row({
    name: 'largest weight difference from PyTorch after 5 steps',
    value: 1e6 * Math.max(...differences),
    unit: 'millionths',
    goal: 10,
    direction: 'atMost',
    note: `${differences.length} models`,
  })
  const { torch = '', onnxscript = '' } = Object.fromEntries(
    requirements.map((line) => line.split('==') as [string, string]),
  )
  const versions = { 'torch (torch-export)': torch, onnxscript }
  report({ rows: [difference], versions })
} finally {
  await rm(dir, { recursive: true, force: true })
}
