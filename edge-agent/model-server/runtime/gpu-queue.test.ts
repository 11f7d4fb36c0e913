// The threads are stand-ins that need no GPU. The main thread's calls show which of them could be using it.
import { setImmediate } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'

import { afterEach, expect, it, vi } from 'vitest'

import { DEFAULT_LIMITS, ModelThread } from './model-thread.ts'

/** The first byte of a model selects how it loads. A request blocks until the first number of its input is not 0. */
const SCRIPT = `import { parentPort as port } from 'node:worker_threads'
  port.on('message', ({ id, kind, bytes, inputs }) => {
    if (kind === 'run') {
      const [{ data }] = inputs
      if (data[0] === 0) Atomics.wait(data, 0, 0)
      if (data[0] === 2) throw new Error('crashed')
      return port.postMessage({ id, kind: 'ran', outputs: [] })
    }
    if (bytes[0] === 2) return port.postMessage({ id, kind: 'failed', message: 'broken' })
    const description = { inputs: [], outputs: [], whyNoGpu: bytes[0] === 1 ? 'no driver' : undefined }
    port.postMessage({ id, kind: 'loaded', description })
  })`
const ENTRY = new URL(`data:text/javascript,${encodeURIComponent(SCRIPT)}`)
const MODELS = { onGpu: 0, onCpu: 1, broken: 2 }
const ENDINGS = { reply: 1, crash: 2 }

const threads: ModelThread[] = []
const unblockers: (() => void)[] = []
afterEach(async () => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  for (const unblock of unblockers.splice(0)) unblock()
  for (const thread of threads.splice(0)) await thread.terminate()
})

async function load(model: keyof typeof MODELS = 'onGpu', gpu = true): Promise<ModelThread> {
  const thread = await ModelThread.load(ENTRY, Uint8Array.of(MODELS[model]), DEFAULT_LIMITS, gpu)
  threads.push(thread)
  return thread
}

const run = async (thread: ModelThread, data: Int32Array = Int32Array.of(ENDINGS.reply)) =>
  await thread.run([{ name: 'x', type: 'int32', shape: [1], data }], [])

/** Starts a request that computes until `end` is called. */
async function block(thread: ModelThread) {
  const gate = new Int32Array(new SharedArrayBuffer(4))
  const end = (ending: keyof typeof ENDINGS = 'reply'): void => {
    Atomics.store(gate, 0, ENDINGS[ending])
    Atomics.notify(gate, 0)
  }
  unblockers.push(end)
  const outcome = run(thread, gate).catch((error: unknown) => error)
  await setImmediate()
  return { outcome, end }
}

/** Records each request that is sent, and each call and completion of `terminate`. */
function recordCalls(): string[] {
  const calls: string[] = []
  // eslint-disable-next-line @typescript-eslint/unbound-method -- both are called with the worker as `this`
  const { postMessage, terminate } = Worker.prototype
  vi.spyOn(Worker.prototype, 'postMessage').mockImplementation(function (this: Worker, message, transfer) {
    calls.push((message as { kind: string }).kind)
    postMessage.call(this, message, transfer)
  })
  vi.spyOn(Worker.prototype, 'terminate').mockImplementation(async function (this: Worker) {
    calls.push('stop')
    return await terminate.call(this).finally(() => calls.push('stopped'))
  })
  return calls
}

it.each(['reply', 'crash'] as const)(
  'neither stops, loads nor runs another GPU model before the running one ends with a %s',
  async (ending) => {
    const [busy, retired, other] = await Promise.all([load(), load(), load()])
    const { outcome, end } = await block(busy)
    const calls = recordCalls()
    const stopping = retired.terminate()
    await setImmediate()
    const waiting = Promise.all([stopping, load(), run(other)])
    await setImmediate()
    expect(calls).toEqual([])
    end(ending)
    await waiting
    expect(calls).toEqual(['stop', 'stopped', 'load', 'run'])
    expect(await outcome).toEqual(ending === 'reply' ? [] : expect.objectContaining({ kind: 'gone' }))
  },
)

it('runs models on the CPU while the GPU is busy', async () => {
  const [busy, ...others] = await Promise.all([load(), load('onCpu'), load('onGpu', false)])
  await block(busy)
  expect(await Promise.all(others.map(async (thread) => await run(thread)))).toEqual([[], []])
})

it('stops the thread of a failed load before another model uses the GPU', async () => {
  const other = await load()
  const calls = recordCalls()
  await Promise.all([expect(load('broken')).rejects.toThrow('broken'), run(other)])
  expect(calls).toEqual(['load', 'stop', 'stopped', 'run'])
})

it('gives up waiting for a hung model, but stops no other thread until it returns', async () => {
  const [hung, retired] = await Promise.all([load(), load()])
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const { outcome, end } = await block(hung)
  const calls = recordCalls()
  const stopping = retired.terminate()
  await vi.advanceTimersByTimeAsync(DEFAULT_LIMITS.loadMs)
  await stopping
  expect([await outcome, calls]).toMatchObject([{ kind: 'timeout' }, []])
  end()
  await run(hung)
  expect(calls).toEqual(['stop', 'stopped', 'run'])
})
