// Tests `tributary serve FILE` as a process.
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { type IncomingMessage, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { beforeEach, expect, it } from 'vitest'
import { publish, type Published, scalingModel, SIGNING } from '#edge-agent/testing/published-models.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'
import { Device } from './device.ts'
import { runInMountNamespace } from './root-file-system.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

const CLI = [process.execPath, CLI_PROGRAM]

let dir: string
let file: string
let state: string

beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'serve-'))
  file = join(dir, 'stick', 'traffic.onnx')
  state = join(dir, 'state')
  await mkdir(join(dir, 'stick'))
  await writeFile(join(dir, 'key.pem'), SIGNING.TRIBUTARY_SIGNING_PUBLIC_KEY)
  return async () => await rm(dir, { recursive: true })
})

function serve(flags: readonly string[], program = CLI): Device {
  const args = [file, '--state-folder', state, '--interval', '0.05', ...flags]
  return new Device({ program, args, environment: COMPILE_CACHE_ENV })
}

const pinnedTo = (model: string) => ['--key', join(dir, 'key.pem'), '--model', model]

async function put({ model, envelope }: Pick<Published, 'model' | 'envelope'>): Promise<void> {
  await writeFile(join(dir, 'stick', 'traffic.manifest.json'), envelope)
  await writeFile(file, model)
}

it('follows a signed file, rejects what is not its next version, and serves on without it', async () => {
  await using device = serve(pinnedTo('city/traffic'))
  await device.waitForFailure('check', 'SourceUnavailable')
  expect((await device.request('/v2/health/ready')).status).toBe(503)
  await put(publish({ version: 1 }))
  await device.waitForVersion(1)
  expect((await device.request('/v2/health/ready')).status).toBe(200)
  const waitForLog = async (text: string) => await device.waitUntil(text, () => device.log.includes(text))
  const load = await device.underLoad(async (waitForAnswer) => {
    await waitForAnswer(1)
    await put({ ...publish({ version: 2 }), model: scalingModel(9) })
    await device.waitForFailure('install', 'DigestMismatch')
    await put(publish({ version: 2 }))
    await waitForAnswer(2)
    await put(publish({ version: 1 }))
    await device.waitForFailure('install', 'VersionRollback')
    await put(publish({ version: 3, name: 'other' }))
    await waitForLog('is for the model city/other, expected city/traffic')
    await put(publish({ version: 3, key: generateKeyPairSync('ed25519').privateKey }))
    await waitForLog('verifies with a trusted key')
  })
  expect(load).toMatchObject({ failures: [], versions: [1, 2] })

  await using second = serve(pinnedTo('city/traffic'))
  expect([await second.exited, second.log]).toEqual([
    1,
    expect.stringContaining('another process is using it'),
  ])
  await using otherModel = serve(pinnedTo('city/other'))
  expect([await otherModel.exited, otherModel.log]).toEqual([
    2,
    expect.stringContaining('holds the model city/traffic'),
  ])

  await device.stop('SIGKILL')
  await rm(file)
  await using restarted = serve([...pinnedTo('city/traffic'), '--allow-downgrade'])
  await restarted.waitForVersion(2)
  await put(publish({ version: 1 }))
  await restarted.waitForVersion(1)
  expect(await restarted.predict()).toEqual({ version: 1, factor: 1 })
})

it('serves unsigned ONNX and TensorFlow Lite files, which a later start with --key does not trust', async () => {
  await writeFile(file, scalingModel(7))
  await using device = serve(['--unsigned', '--model', 'city/traffic'])
  await device.waitForVersion(1)
  await writeFile(file, 'not a model')
  await device.waitForFailure('install', 'ModelUnusable')
  await writeFile(file, '\xff\xff\xff\x7fTFL3', 'latin1')
  await device.waitForFailure('check', 'FileRejected')
  expect(await device.predict()).toEqual({ version: 1, factor: 7 })
  await writeFile(file, readFixture('mlp'))
  await device.waitForVersion(2)
  await expect.poll(() => device.log).toContain('inputs differ from the previous')
  const { values } = await device.infer([1, 2, 3, 4])
  expect([values.length, values.reduce((sum, value) => sum + value)]).toEqual([3, expect.closeTo(1, 5)])
  await expect.poll(async () => await readdir(join(state, 'downloads'))).toEqual([])
  expect(await device.stop()).toBe(0)

  await using verifying = serve(pinnedTo('city/traffic'))
  await verifying.waitForFailure('check', 'FileRejected')
  expect(verifying.log).toContain('ManifestUntrusted')
  await expect(verifying.infer([1, 2, 3, 4])).rejects.toThrow('status 503')
})

it('keeps serving on a full disk, and installs the next version once there is space', async () => {
  await mkdir(state)
  await put(publish({ version: 1 }))
  const onSmallDisk = runInMountNamespace('mount -t tmpfs -o size=4m tmpfs "$1" && shift && exec "$@"')
  await using device = serve(pinnedTo('city/traffic'), [...onSmallDisk, state, ...CLI])
  await device.waitForVersion(1)
  // The mount is visible only through the process.
  const filler = `/proc/${device.pid}/root${state}/filler`
  await expect(writeFile(filler, randomBytes(5 * 1024 * 1024))).rejects.toThrow('ENOSPC')
  const load = await device.underLoad(async (waitForAnswer) => {
    await put(publish({ version: 2 }))
    await device.waitForFailure('install', 'DiskUnusable')
    await rm(filler)
    await waitForAnswer(2)
  })
  expect(load).toMatchObject({ failures: [], versions: [1, 2] })
})

it('finishes a request in progress when it gets SIGTERM', async () => {
  await put(publish({ version: 1 }))
  await using device = serve(pinnedTo('city/traffic'))
  await device.waitForVersion(1)
  const body = JSON.stringify({ inputs: [{ name: 'x', datatype: 'FP32', shape: [1, 3], data: [1, 2, 3] }] })
  const url = `http://127.0.0.1:${await device.getPort()}/v2/models/traffic/infer`
  const outgoing = request(url, { method: 'POST', headers: { expect: '100-continue' } })
  await once(outgoing, 'continue')
  const stopped = device.stop()
  const isListening = async () => await device.request('/healthz').then(Boolean, () => false)
  await expect.poll(isListening).toBe(false)
  const [incoming] = (await once(outgoing.end(body), 'response')) as [IncomingMessage]
  expect(await json(incoming)).toMatchObject({ outputs: [{ data: [1, 2, 3] }] })
  expect(await stopped).toBe(0)
})
