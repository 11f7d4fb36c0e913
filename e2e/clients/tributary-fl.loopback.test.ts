// Runs the tests of the Python package, and its adapters against the pod's real engine.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

import { beforeAll, expect, it } from 'vitest'

import { checkoutFolder } from '#build/common/paths.ts'

import { toBytes } from '#util/typed-arrays.ts'
import { floats, TrainerHarness } from '../trainers/harness.ts'
import { ensureClientsPython, ensureOldestFlower } from './python.ts'

const SOURCE = join(checkoutFolder, 'python/src')
const PROGRAMS = join(checkoutFolder, 'e2e/clients/trainers')
// The order is not the sorted one, and two shapes are equal.
const MODEL = [
  floats('w', [1, 2]),
  floats('b', [10, 20], [2], 'BF16'),
  { name: 'count', dtype: 'I64', shape: [], data: toBytes(BigInt64Array.of(7n)) } as const,
]

let python: string

beforeAll(async () => {
  python = await ensureClientsPython()
}, 300_000)

function runPytest(files: readonly string[], packages: readonly string[] = []) {
  return spawnSync(python, ['-m', 'pytest', '-q', '-p', 'no:cacheprovider', ...files], {
    cwd: join(checkoutFolder, 'python/tests'),
    env: { PYTHONPATH: [SOURCE, ...packages].join(':') },
    encoding: 'utf8',
    timeout: 220_000,
  })
}

it('passes the tests in python/tests', () => {
  const { status, stdout, stderr } = runPytest([])
  expect(status, stdout + stderr).toBe(0)
})

it("passes the Flower adapter's tests with the oldest Flower that the package accepts", async () => {
  const packages = await ensureOldestFlower()
  expect(packages).toHaveLength(1)
  const { status, stdout, stderr } = runPytest(['test_flower.py', 'test_flower_server.py'], packages)
  expect(status, stdout + stderr).toBe(0)
})

it.each([
  ['flower', 'flower_app:messages'],
  ['flower', 'flower_app:positional'],
  ['nvflare', 'nvflare_script.py'],
])('tributary_fl.%s runs %s across a restart, and connects only to the socket', async (adapter, program) => {
  await using harness = await TrainerHarness.start(MODEL, { config: { lr: '0.5' } })
  const env = { PYTHONPATH: `${SOURCE}:${PROGRAMS}` }
  const start = () =>
    harness.spawn(python, ['-m', `tributary_fl.${adapter}`, program], { cwd: PROGRAMS, env })

  const kill = start()
  expect(await harness.evaluate()).toMatchObject({ samples: 2, metrics: { loss: 3 } })
  expect(await harness.train()).toMatchObject({ samples: 4, loss: 0.5, tensors: { w: [1.5, 2.5] } })
  await kill()
  start()
  expect((await harness.train()).tensors).toEqual({ w: [2.5, 3.5], b: [10, 20] })
  expect(await harness.evaluate()).toMatchObject({ metrics: { loss: 6 } })

  expect(new Set(harness.log.match(/(?<=network: ).*\n/g))).toEqual(new Set([`${harness.folder}/socket\n`]))
})

it.each(['task.parameters()', '{"w": task.parameters()["w"]}'])(
  'takes %s of a model with an 8-bit float constant',
  async (result) => {
    const scale = { name: 'scale', dtype: 'F8_E4M3', shape: [1], data: Uint8Array.of(0x3c) } as const
    await using harness = await TrainerHarness.start([floats('w', [1, 2]), scale])
    const code = `import tributary_fl\nfor task in tributary_fl.tasks(): task.done(${result}, samples=3)`
    harness.spawn(python, ['-c', code], { cwd: PROGRAMS, env: { PYTHONPATH: SOURCE } })
    expect(await harness.train()).toMatchObject({ samples: 3, tensors: { w: [1, 2] } })
  },
)
