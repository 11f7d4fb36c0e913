// Tests the twins API with clients that others wrote: schemathesis, and the guide's program with httpx-sse.
import { spawn } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { ensureTwinsPython } from '#e2e/clients/twins/python.ts'
import type { TwinsAccess } from '#hub/twins/access.ts'
import { CITY_READERS, createStore, makeTwin, startTestApi } from '#hub/twins/testing/fixtures.ts'
import { createTwinsCertificates } from '#operator/bootstrap/certificates.ts'

const python = await ensureTwinsPython()
const folder = await mkdtemp(join(tmpdir(), 'tributary-twins-'))
const tls = await createTwinsCertificates('tributary-system', Date.now())
const caFile = join(folder, 'ca.crt')
const tokenFile = join(folder, 'token')
await writeFile(caFile, tls.authority)
await writeFile(tokenFile, 'reader\n')

afterAll(() => rm(folder, { recursive: true }))

/** Starts a program without the environment's proxies. Returns its lines of output. */
function start(command: string, args: string[], env: Record<string, string> = {}) {
  const child = spawn(command, args, { cwd: folder, env, stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => {
    child.kill()
  })
  const lines: string[] = []
  createInterface(child.stdout).on('line', (line) => lines.push(line))
  return { lines, exitCode: new Promise((resolve) => child.once('close', resolve)) }
}

it('passes all checks of schemathesis', async () => {
  const store = createStore(3)
  const { prediction: _, ...waiting } = makeTwin(3)
  store.set({ ...waiting, staleSinceMs: 1, actuators: [{ name: 'signal', failSafe: true }] })
  store.set({
    ...waiting,
    node: 'b',
    prediction: { modelVersion: 2, timeMs: 1, class: 'normal', score: 0.1 },
  })
  store.set({ ...waiting, node: 'c', prediction: { modelVersion: 2, timeMs: 1, values: [1.5, -2] } })
  // schemathesis reads a response to its end. On this clock, a stream soon ends because its review fails.
  let isReviewFailing = false
  let skippedMs = 0
  const after = (delayMs: number, callback: () => void): (() => void) => {
    const timer = setTimeout(() => {
      skippedMs += delayMs
      isReviewFailing = true
      callback()
    }, delayMs / 500)
    return () => clearTimeout(timer)
  }
  const authorize: TwinsAccess['authorize'] = (user, scope) => {
    if (!isReviewFailing) return CITY_READERS.authorize(user, scope)
    isReviewFailing = false
    return Promise.reject(new Error('the review failed'))
  }
  const api = await startTestApi(store, {
    tls,
    access: { ...CITY_READERS, authorize },
    limits: { requestsPerSecond: 10_000 },
    clock: { now: () => Date.now() + skippedMs, after },
  })
  onTestFinished(() => api.close())
  // Most generated names exist, so that the checks also see twins.
  // A parameter that is far too long is rejected with 431, which schemathesis does not expect by default.
  const config = `
    [checks.negative_data_rejection]
    expected-statuses = [400, 401, 403, 404, 405, 429, 431, "5xx"]
    [dictionaries]
    namespaces = { values = ["city"] }
    profiles = { values = ["roadside", "tunnel"] }
    [parameters]
    "path.namespace" = { dictionary = "namespaces", probability = 0.8 }
    "path.profile" = { dictionary = "profiles", probability = 0.8 }`
  await writeFile(join(folder, 'schemathesis.toml'), config)
  const { lines, exitCode } = start(join(dirname(python), 'schemathesis'), [
    ...['run', `https://127.0.0.1:${api.port}/openapi.json`, `--tls-verify=${caFile}`, '--checks=all'],
    ...['--header=Authorization: Bearer reader', '--seed=1', '--max-examples=25', '--no-color'],
  ])
  expect(await exitCode, lines.join('\n')).toBe(0)
  const requests = await api.registry.getSingleMetricAsString('tributary_hub_twins_requests_total')
  for (const route of ['page', 'stream'])
    for (const code of [200, 400, 401, 403, 405])
      expect(requests).toContain(`route="${route}",code="${code}"`)
})

it("keeps the copy of the guide's Python program current, also across a restart", async () => {
  const guide = await readFile(new URL('../../docs/guides/predictions.md', import.meta.url), 'utf8')
  // The program is indented, because it is part of a numbered step.
  const program = (/```python\n(.*?)```/s.exec(guide)?.[1] ?? '').replaceAll(/^ {3}/gm, '')
  const store = createStore(3)
  let api = await startTestApi(store, { tls })
  onTestFinished(() => api.close())
  const { lines } = start(python, ['-c', program], {
    TWINS_URL: `https://127.0.0.1:${api.port}`,
    TWINS_NAMESPACE: 'city',
    TWINS_CA_FILE: caFile,
    TWINS_TOKEN_FILE: tokenFile,
  })
  await expect.poll(() => lines).toContain('3 twins after synced')
  store.remove(makeTwin(0))
  await expect.poll(() => lines).toContain('2 twins after removed')
  await api.close()
  api = await startTestApi(createStore(1), { tls, port: api.port })
  await expect.poll(() => lines).toContain('1 twins after synced')
})
