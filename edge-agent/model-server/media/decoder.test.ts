import { pino } from 'pino'
import { afterAll, describe, expect, it } from 'vitest'

import { encodePng } from '#data-readers/media/encode.ts'

import { colorModel, drawPixels, plainPng } from '../../testing/media-models.ts'
import { publish } from '../../testing/published-models.ts'
import { toCachedPrediction } from '../http/prediction-cache.ts'
import { RequestBudget } from '../http/request-budget.ts'
import { InferenceStats } from '../monitoring/inference-stats.ts'
import { ShadowRunner } from '../monitoring/shadow-runner.ts'
import { ModelThread } from '../runtime/model-thread.ts'
import { MediaDecoder } from './decoder.ts'
import { findMediaInput, type MediaInput } from './media-input.ts'

const ENTRY = new URL('../runtime/worker.ts', import.meta.url)
const MIB = 2 ** 20
const INPUT: MediaInput = {
  name: 'x',
  type: 'uint8',
  batchSize: -1,
  sampleShape: [1, 1, 3],
  media: {
    image: {
      height: 1,
      width: 1,
      channels: 3,
      layout: 'ChannelsLast',
      interpolation: 'Bilinear',
      bitDepth: 8,
    },
  },
}
const RED = plainPng('red')

const decoder = new MediaDecoder(ENTRY, { timeoutMs: 90_000 })
afterAll(async () => await decoder.close())

const createBudget = () =>
  new RequestBudget(MIB, {
    usedBytes: () => 0,
    heap: () => ({ limitBytes: MIB, usedBytes: 0 }),
    collect: () => {},
  })

describe('memory', () => {
  it('stays reserved only for the tensor', async () => {
    const memory = createBudget().open()
    const { tensor } = await decoder.decode([RED, plainPng('blue')], INPUT, { memory })
    expect([tensor.shape, tensor.data, memory.bytes]).toEqual([
      [2, 1, 1, 3],
      Uint8Array.of(255, 0, 0, 0, 0, 255),
      6,
    ])
  })

  it('rejects a small file whose pixels do not fit', async () => {
    const file = encodePng({ width: 600, height: 600, channels: 1, data: new Uint8Array(360_000) })
    await expect(decoder.decode([file], INPUT, { memory: createBudget().open() })).rejects.toMatchObject({
      status: 413,
      message: expect.stringContaining('input x: no memory to decode') as string,
    })
  })

  it('is not reserved after the client has left', async () => {
    const budget = createBudget()
    const client = new AbortController()
    const memory = budget.open()
    const sizes: number[] = []
    const add = (bytes: number) => void sizes.push(bytes)
    const decoding = decoder.decode([RED, RED], INPUT, { memory: { ...memory, add }, signal: client.signal })
    setImmediate(() => client.abort())
    await expect(decoding).rejects.toMatchObject({ status: 400 })
    const before = sizes.length
    await decoder.decode([RED], INPUT, { memory })
    expect(sizes).toHaveLength(before)
  })
})

it('rejects requests beyond the queue, and times out on a hung thread', async () => {
  const script = `import { parentPort } from 'node:worker_threads'; parentPort.on('message', () => setTimeout(process.exit, 50))`
  const hanging = new MediaDecoder(new URL(`data:text/javascript,${script}`), {
    timeoutMs: 5,
    maximumPending: 1,
  })
  const decode = async () =>
    await hanging.decode([RED], INPUT, { memory: createBudget().open() }).catch(String)
  expect(await Promise.all([decode(), decode()])).toEqual([
    expect.stringContaining('timed out after 5 ms'),
    expect.stringContaining('1 requests are already waiting'),
  ])
  // The request that timed out is still in the queue.
  expect(await decode()).toContain('1 requests are already waiting')
  await hanging.close()
})

it('replaces a thread that is stuck on a file', async () => {
  // A file of one byte blocks the thread for good. Until then, it rejects every file.
  const script = `import { parentPort as port } from 'node:worker_threads';
    port.on('message', ({ id, file }) => {
      if (file.length === 1) port.removeAllListeners('message').on('message', () => {});
      else port.postMessage({ id, kind: 'failed', reason: 'Broken', message: 'rejected' });
    })`
  const stuck = new MediaDecoder(new URL(`data:text/javascript,${encodeURIComponent(script)}`), {
    stuckMs: 20,
  })
  const decode = async (file: Uint8Array) =>
    await stuck.decode([file], INPUT, { memory: createBudget().open() }).catch(String)
  expect(await Promise.all([decode(Uint8Array.of(0)), decode(RED)])).toEqual([
    expect.stringContaining('stuck on a file'),
    expect.stringContaining('input x: rejected'),
  ])
  await stuck.close()
})

it('decodes a file again for a shadow model that has other preprocessing', async () => {
  const versions = [colorModel(), colorModel({ resize: 4 })].map((model, index) =>
    publish({ version: index + 1, model }),
  )
  const [active, next] = versions.map(({ manifest }) => manifest)
  const [thread, shadowThread] = await Promise.all(
    versions.map(async ({ model }) => await ModelThread.load(ENTRY, model)),
  )
  const counts = new InferenceStats()
  const budget = createBudget()
  const shadow = new ShadowRunner({ counts, budget, decoder, log: pino({ enabled: false }) })
  counts.begin(next!)
  await shadow.start({
    manifest: next!,
    percent: 100,
    isNext: true,
    load: async () => await Promise.resolve(shadowThread!),
  })
  // Mostly red, but blue in the square that the shadow model crops.
  const files = [encodePng(drawPixels(12, 4, (column) => (column >= 4 && column < 8 ? 2 : 0)))]
  const { tensor } = await decoder.decode(files, findMediaInput(thread!.description)!, {
    memory: createBudget().open(),
  })
  const prediction = toCachedPrediction(active!, await thread!.run([tensor], []), thread!.description)
  shadow.mirror({ ...prediction, thread: thread!, inputs: [tensor], files, names: [] })
  await expect.poll(() => counts.get(next!, 'agreement')).toEqual({ bad: 1, total: 1 })
  expect(budget.reservedBytes).toBe(0)
  await Promise.all([shadow.close(), thread!.terminate()])
})
