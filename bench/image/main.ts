/*
 * Compares the size of the compressed edge-agent image with the PyPI wheels of PyTorch and Flower. The wheels are a
 * lower bound for a Flower client image. The x86-64 wheels include CUDA, so the size without CUDA is reported too. node
 * bench/image/main.ts [--out FILE]
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { imageArchive } from '#build/images/build.ts'
import { toImageArchitecture } from '#build/images/platform.ts'

import { report, row } from '#build/report/rows.ts'
import { PYTHON, readPins } from '#e2e/clients/python-venv.ts'
import { sum } from '#util/sum.ts'

const ONLY_FOR_GPUS = /^(nvidia|cuda|triton)/

execFileSync('node', [join(import.meta.dirname, '../../build/images/build.ts')], { stdio: 'inherit' })
const ours = statSync(imageArchive('edge-agent', toImageArchitecture(process.arch))).size / 1e6
const dir = mkdtempSync(join(tmpdir(), 'tributary-image-'))
try {
  const requirements = join(import.meta.dirname, 'requirements.txt')
  const args = [
    '-m',
    'pip',
    'download',
    '--quiet',
    '--disable-pip-version-check',
    '--dest',
    dir,
    '-r',
    requirements,
  ]
  execFileSync(PYTHON, args, { cwd: import.meta.dirname, stdio: 'inherit' })
  const wheels = readdirSync(dir).map((name) => ({
    name,
    megabytes: statSync(join(dir, name)).size / 1e6,
  }))
  const total = sum(wheels.map(({ megabytes }) => megabytes))
  const withoutCuda = sum(
    wheels.filter(({ name }) => !ONLY_FOR_GPUS.test(name)).map(({ megabytes }) => megabytes),
  )
  report({
    rows: [
      row({
        name: 'edge-agent image, compressed, relative to the PyTorch client packages',
        value: ours / total,
        goal: 0.1,
        direction: 'atMost',
        note: `${ours.toFixed(1)} MB against ${total.toFixed(0)} MB; ${withoutCuda.toFixed(0)} MB without the CUDA packages`,
      }),
    ],
    versions: await readPins(requirements),
  })
} finally {
  rmSync(dir, { recursive: true, force: true })
}
