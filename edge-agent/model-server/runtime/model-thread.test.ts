import { expect, it } from 'vitest'

import { int64Tensor } from '#training/graph/graph.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { scalingModel, slowModel } from '../../testing/published-models.ts'
import { DEFAULT_LIMITS, type InferenceError, ModelThread } from './model-thread.ts'
import { ENTRY } from '../../testing/edge-process.ts'

it('completes a request that was still uploading when the thread was retired', async () => {
  const thread = await ModelThread.load(ENTRY, scalingModel(2))
  const arrival = Promise.withResolvers<undefined>()
  const inference = thread.inUse(async () => {
    await arrival.promise
    const input = { name: 'x', type: 'float32', shape: [1, 3], data: Float32Array.of(1, 1, 1) } as const
    return await thread.run([input], [])
  })
  const retiring = thread.retire()
  arrival.resolve(undefined)
  expect((await inference)[0]?.data).toEqual(Float32Array.of(2, 2, 2))
  await retiring
  expect(thread.alive).toBe(false)
})

const ONE = [{ name: 'x', type: 'float32', shape: [1, 1], data: Float32Array.of(1) }] as const
const getOutcome = async (running: Promise<unknown>) =>
  await running.then(
    () => 'answered',
    (error: unknown) => (error as InferenceError).kind,
  )

it('never runs queued requests that timed out or were aborted', async () => {
  const limits = { ...DEFAULT_LIMITS, inferenceMs: 1 }
  const thread = await ModelThread.load(ENTRY, slowModel(1500), limits)
  const finished = Promise.withResolvers<undefined>()
  let computed = 0
  thread.observe(() => {
    computed += 1
    return () => finished.resolve(undefined)
  })
  const client = new AbortController()
  const requests = [{}, {}, { signal: client.signal }].map(
    async (options) => await getOutcome(thread.run(ONE, [], options)),
  )
  client.abort()
  expect(await Promise.all(requests)).toEqual(['timeout', 'timeout', 'aborted'])
  await thread.retire()
  await finished.promise
  expect([computed, thread.alive]).toEqual([1, false])
})

it.each([
  { samples: 64, isModelFailure: true },
  { samples: 65, isModelFailure: false },
])(
  'decides whether to blame the model for a timeout (samples: $samples, isModelFailure: $isModelFailure)',
  async ({ samples, isModelFailure }) => {
    const description = JSON.stringify({ inputs: [{ name: 'x', type: 'float32', shape: [-1] }], outputs: [] })
    const hanging = new URL(
      `data:text/javascript,import { parentPort as port } from 'node:worker_threads'; port.once('message', ({ id }) => { port.postMessage({ id, kind: 'loaded', description: ${description} }); port.on('message', () => {}) })`,
    )
    const thread = await ModelThread.load(hanging, new Uint8Array(), { ...DEFAULT_LIMITS, inferenceMs: 1 })
    const inputs = [
      { name: 'x', type: 'float32', shape: [samples], data: new Float32Array(samples) },
    ] as const
    const [running, waiting] = await Promise.allSettled([thread.run(inputs, []), thread.run(inputs, [])])
    expect(running).toMatchObject({ reason: { kind: 'timeout', isModelFailure } })
    expect(waiting).toMatchObject({ reason: { kind: isModelFailure ? 'timeout' : 'busy', isModelFailure } })
    await thread.terminate()
  },
)

it('detects a hard-coded batch size, and rejects a model that fails with every batch size', async () => {
  const load = async (...shape: number[]) => {
    const initializers = { s: int64Tensor(shape) }
    const model = modelBytes({ nodes: [node('Reshape', ['x', 's'], 'y')], initializers, inputs: [x('n', 2)] })
    return await ModelThread.load(ENTRY, model)
  }
  const thread = await load(32, 2)
  const data = Float32Array.from({ length: 64 }, (_, index) => index)
  const [output] = await thread.run([{ name: 'x', type: 'float32', shape: [32, 2], data }], [])
  await thread.terminate()
  expect([thread.description.inputs[0]?.shape, output?.data]).toEqual([[32, 2], data])
  await expect(load(3, 3)).rejects.toThrow('Reshape')
})
