// Limits the code that the bundled programs load, because loading it is most of the cost of a short process.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { CHILD_ARGUMENT } from '#util/process/role.ts'
import { writeCampaign } from './testing/campaign-folder.ts'
import { CLI_ENTRY } from './testing/entry.ts'

const CLI = CLI_ENTRY

let dir: string
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'tributary-startup-'))
  writeCampaign(dir)
})
afterEach(() => rmSync(dir, { recursive: true }))

const asChild = (role: string): string[] => [CHILD_ARGUMENT, role, String(2 ** 30), String(process.pid)]

// Each limit is about a quarter above the actual figure.
it.each([
  { name: 'the help', args: ['--help'], files: 25, kilobytes: 160, runsModels: false },
  {
    name: 'a check without a model file',
    args: ['check', 'manifests'],
    without: 'model.onnx',
    files: 60,
    kilobytes: 1350,
    runsModels: false,
  },
  {
    name: 'a check that compiles the model',
    args: ['check', 'manifests'],
    files: 110,
    kilobytes: 3200,
    runsModels: true,
  },
  {
    name: 'the edge program before its command',
    args: ['edge', '--help'],
    files: 28,
    kilobytes: 500,
    runsModels: false,
  },
  {
    name: 'a compiler before its job',
    args: asChild('compiler'),
    files: 14,
    kilobytes: 20,
    runsModels: false,
  },
  { name: 'a smoke test', args: asChild('trial'), files: 14, kilobytes: 480, runsModels: true },
])('loads little code for $name', async ({ args, without, files, kilobytes, runsModels }) => {
  if (without !== undefined) rmSync(join(dir, without))
  const loaded = await listLoadedFiles(args)
  const chunks = loaded.filter((file) => file.endsWith('.mjs'))
  expect(loaded.some((file) => file.includes('onnxruntime'))).toBe(runsModels)
  expect(chunks).toContain(fileURLToPath(CLI))
  expect(chunks.length).toBeLessThanOrEqual(files)
  expect(chunks.reduce((sum, file) => sum + statSync(file).size, 0) / 1000).toBeLessThan(kilobytes)
})

/** A child gets an empty task, which fails once the child has started. */
async function listLoadedFiles(args: readonly string[]): Promise<string[]> {
  const log = join(dir, 'loaded')
  const hook = `
    import { appendFileSync } from 'node:fs'
    import { registerHooks } from 'node:module'
    registerHooks({ load: (url, context, next) => (appendFileSync(${JSON.stringify(log)}, url + ' '), next(url, context)) })`
  const execArgv = [`--import=data:text/javascript,${encodeURIComponent(hook)}`]
  const child = fork(CLI, args, { cwd: dir, execArgv, stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
  if (args[0] === CHILD_ARGUMENT) child.once('message', () => child.disconnect()).send({ work: {} })
  expect(await once(child, 'exit')).toEqual([0, null])
  const urls = readFileSync(log, 'utf8').split(' ')
  return urls.filter((url) => url.startsWith('file:')).map((url) => fileURLToPath(url))
}
