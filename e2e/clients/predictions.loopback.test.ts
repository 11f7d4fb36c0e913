// Tests standard inference clients, with their default settings, against a real agent process.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'

import { afterAll, beforeAll, expect, it } from 'vitest'

import { encodeJpeg, encodeWav } from '#data-readers/media/encode.ts'
import { colorModel, drawPixels, levelModel, plainPng } from '#edge-agent/testing/media-models.ts'
import { type EdgeProcess, startEdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { KEYS, publish, scalingModel } from '#edge-agent/testing/published-models.ts'
import { run } from '#build/common/run.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'

import { ensureClientsPython } from './python.ts'

const WEATHER = {
  columns: [
    { name: 'speed', optional: true, substitute: 7 },
    { name: 'wind', categories: ['N', 'S'] },
  ],
  classes: ['fast', 'from the north', 'from the south'],
}

let folder: string
let hub: TestHub
let agent: EdgeProcess
let address: string
let python: string

beforeAll(async () => {
  python = await ensureClientsPython()
  folder = await mkdtemp(path.join(tmpdir(), 'clients-'))
  const published = [
    publish({ name: 'double', version: 2 }),
    publish({
      name: 'weather',
      version: 2,
      model: applyDataSettings(scalingModel(2), JSON.stringify(WEATHER)),
    }),
    publish({ name: 'colors', model: colorModel() }),
    publish({ name: 'level', model: levelModel() }),
  ]
  hub = await TestHub.start({
    distribution: {
      follow: (stream) => {
        stream.on('data', () => {})
        stream.on('error', () => {})
        stream.write({ models: published.map(({ wanted }) => wanted) })
      },
    },
  })
  for (const { envelope, model } of published) for (const bytes of [envelope, model]) hub.addBlob(bytes)
  const port = await findStablePort()
  address = `127.0.0.1:${port}`
  const flags = ['agent', '--state-folder', path.join(folder, 'state'), '--port', String(port)]
  const key = KEYS.publicKey.export({ type: 'spki', format: 'pem' })
  const environment = { TRIBUTARY_SIGNING_PUBLIC_KEY: key }
  agent = await startEdgeProcess(folder, flags, { hub: hub.endpoint, environment })
  await writeFile(path.join(folder, 'red.png'), plainPng('red'))
  await writeFile(path.join(folder, 'green.jpg'), await encodeJpeg(drawPixels(8, 8, () => 1)))
  await writeFile(path.join(folder, 'half.wav'), encodeWav(new Float32Array(100).fill(0.5), 100))
}, 300_000)

afterAll(async () => {
  await agent.kill('SIGKILL')
  hub.close()
  await rm(folder, { recursive: true })
})

async function waitUntilLoaded(): Promise<void> {
  const ready = async (name: string) =>
    (await fetch(`http://${address}/v2/models/${name}/ready`).catch(() => undefined))?.status
  for (const name of ['double', 'weather', 'colors', 'level'])
    await expect.poll(async () => await ready(name)).toBe(200)
}

it.each([
  {
    flags: ['--data-binary', '@green.jpg'],
    want: { outputs: [{ name: 'predict', data: ['green'] }, { name: 'y' }] },
  },
  {
    flags: ['-F', 'a=@red.png', '-F', 'b=@green.jpg'],
    want: { outputs: [{ data: ['red', 'green'] }, { name: 'y' }] },
  },
  { flags: ['-d', '@green.jpg'], want: { error: expect.stringContaining('--data-binary') as string } },
])('responds to curl $flags', async ({ flags, want }) => {
  await waitUntilLoaded()
  const args = flags.map((flag) => flag.replace('@', `@${folder}/`))
  const answer = await run('curl', [
    '--silent',
    '--noproxy',
    '*',
    ...args,
    `http://${address}/v2/models/colors/infer`,
  ])
  expect(JSON.parse(answer)).toMatchObject(want)
})

it('serves predictions and readable errors to the Triton and KServe clients', async () => {
  await waitUntilLoaded()
  const script = new URL('predictions.py', import.meta.url).pathname
  const names = ['red', 'green']
  const doubled = [
    [0, 2, 4],
    [6, 8, 10],
  ]
  expect(JSON.parse(await run(python, [script, address, 'double', 'weather', folder]))).toEqual({
    triton: {
      ready: true,
      plain: doubled,
      packed: doubled,
      id: '7',
      named: doubled,
      unknown: true,
      refusal: 'GET /v2/models/double/config is not part of this API',
    },
    columns: {
      y: [
        [63, 2, 0],
        [14, 0, 2],
      ],
      names: ['fast', 'fast'],
    },
    kserve: { ready: true, plain: doubled },
    files: {
      triton: {
        binary: names,
        base64: names,
        level: expect.closeTo(0.5, 3) as number,
        refusal: 'input x, file 0: not a JPEG, PNG, WebP, TIFF or BMP file',
      },
      kserve: { binary: names, base64: names },
    },
  })
})
