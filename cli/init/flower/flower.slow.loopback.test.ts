// Follows the steps of a user, with the app in testdata/app.
import { appendFileSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { ensureClientsPython } from '#e2e/clients/python.ts'
import { CLI_PROGRAM } from '../../testing/entry.ts'
import { ProcessGroup } from '../../testing/process-group.ts'

const APP = join(import.meta.dirname, 'testdata/app')
let dir: string

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'tributary-flower-'))
})
afterEach(() => rmSync(dir, { recursive: true }))

async function tributary(line: string, variables: Record<string, string> = {}) {
  const env = { PATH: `${dirname(await ensureClientsPython())}:/usr/bin:/bin`, TMPDIR: dir, ...variables }
  const words = line.split(' ').map((word) => (word === 'APP' ? APP : word))
  const run = new ProcessGroup([CLI_PROGRAM, ...words], dir, env)
  onTestFinished(() => run.killAll())
  return { status: await run.ended, text: run.output + run.errors }
}

it("runs an app with its server's schedule and central evaluation", async () => {
  for (const [name, number] of Object.entries({ a: 8, b: 24, held: 20 }))
    writeFileSync(join(dir, `${name}.txt`), String(number))
  const init = await tributary('init job --flower APP --allow-trainer --data a.txt b.txt --test held.txt')
  expect(init.status, init.text).toBe(0)
  expect(init.text).toContain('train lr (by round)')
  expect(init.text).not.toContain('warning')
  expect([APP, join(dir, 'job/app')].filter((app) => existsSync(join(app, 'checkpoint')))).toEqual([])
  expect(readFileSync(join(dir, 'job/requirements.txt'), 'utf8')).toMatch(
    /^flwr==[\d.]+\nsafe.*\nflwr-datasets\n$/,
  )

  const run = await tributary('run job --allow-trainer --out out')
  expect(run.status, run.text).toBe(0)
  // The mean of the nodes is 16, so the weight becomes 8, 12 and then 13, which is 7 from the test set.
  const weights = readFileSync(join(dir, 'out/job.safetensors'))
  expect(weights.readFloatLE(weights.length - 4)).toBe(13)
  expect(run.text).toContain('round 3 has loss 7 ')
})

it('rejects an app that imports an ignored module, even if Python finds the original', async () => {
  cpSync(APP, join(dir, 'app'), { recursive: true })
  appendFileSync(join(dir, 'app/drift.py'), 'import generated\n')
  writeFileSync(join(dir, 'app/generated.py'), '')
  writeFileSync(join(dir, 'app/.gitignore'), 'gen*\n')
  const line = 'init job --flower app --allow-trainer --metric loss'
  const installed = { PYTHONPATH: join(dir, 'app') }
  const remedy = expect.stringContaining('lists: generated.py. If the app needs one of these, add') as string
  expect(await tributary(line)).toEqual({ status: 1, text: remedy })
  expect(await tributary(line, installed)).toEqual({ status: 1, text: remedy })
  appendFileSync(join(dir, 'app/.gitignore'), '!generated.py\n')
  expect(await tributary(line, installed)).toMatchObject({ status: 0 })
})

it.each([
  ['--flower APP', 'files at absolute paths, such as a saved model. If you trust it, pass --allow-trainer'],
  ['--flower APP --allow-trainer', 'so what does it name its metrics? Pass --metric'],
  ['--flower . --allow-trainer', '--flower . has no pyproject.toml'],
  ['--flower APP --label y', '--label does not apply to --flower'],
  ['--data a.csv --metric y', '--metric applies only to --flower'],
  ['--label y', "required option '--data <path...>' not specified"],
])('writes nothing for %s', async (flags, reason) => {
  expect(await tributary(`init job ${flags}`)).toEqual({
    status: 1,
    text: expect.stringContaining(reason) as string,
  })
  expect(existsSync(join(dir, 'job'))).toBe(false)
})
