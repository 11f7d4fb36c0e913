import { afterEach, describe, expect, it, vi } from 'vitest'

import { expectReply, RequestWorker } from './worker-requests.ts'

interface Request {
  kind: 'echo' | 'wait' | 'throw' | 'exit'
  value?: unknown
}

let worker: RequestWorker<Request, { kind: 'done'; value: unknown }, string>
afterEach(async () => {
  await worker.terminate()
})

/** @param options extra options for `serveRequests`, as source code */
function start(options = "toFailure: () => Object.assign(new Error('redacted'), { reason: 'Bad' })") {
  const script = `import { once } from 'node:events'
    import { parentPort } from 'node:worker_threads'
    import { serveRequests } from '${new URL('./worker-requests.ts', import.meta.url).href}'
    async function handle({ kind, value }, signal, report) {
      if (kind === 'exit') process.exit(7)
      if (kind === 'throw') throw new TypeError('a cell')
      report('started')
      if (kind === 'wait') await once(signal, 'abort')
      return { kind: 'done', value }
    }
    serveRequests(parentPort, { handle, ${options} })`
  const onExit = vi.fn()
  worker = new RequestWorker(new URL(`data:text/javascript,${encodeURIComponent(script)}`), {
    toCrashError: (error) => new Error(`crashed with ${(error as Error).name}`),
    toExitError: (code) => new Error(`exited with ${code}`),
    onExit,
  })
  return onExit
}

describe('RequestWorker', () => {
  it('transfers the listed buffers instead of copying them', async () => {
    start()
    const value = Uint8Array.of(1, 2)
    const reply = worker.request({ kind: 'echo', value }, { transfer: [value.buffer] })
    expect(value.byteLength).toBe(0)
    expect(expectReply(await reply, 'done').value).toEqual(Uint8Array.of(1, 2))
  })

  it('runs requests in order, reports progress, and cancels running and queued requests', async () => {
    start()
    const running = new AbortController()
    const queued = new AbortController()
    const events: unknown[] = []
    const onProgress = (progress: string) => {
      events.push(progress)
      queued.abort()
      running.abort()
    }
    const replies = [
      worker.request({ kind: 'wait', value: 1 }, { signal: running.signal, onProgress }),
      worker.request({ kind: 'exit' }, { signal: queued.signal }),
      worker.request({ kind: 'echo', value: 3 }),
    ]
    await Promise.all(replies.map(async (reply) => events.push(await reply)))
    expect(events).toMatchObject(['started', { value: 1 }, { kind: 'failed' }, { value: 3 }])
  })

  it('replies with only the result of toFailure when the handler throws, and keeps serving requests', async () => {
    start()
    const reply = await worker.request({ kind: 'throw' })
    expect(reply).toEqual({ id: 1, kind: 'failed', message: 'redacted', reason: 'Bad' })
    expect(() => expectReply(reply, 'done')).toThrow('redacted')
    expect(await worker.request({ kind: 'echo', value: 2 })).toMatchObject({ value: 2 })
  })

  it.each([
    { kind: 'exit', message: 'exited with 7' },
    { kind: 'throw', message: 'crashed with TypeError' },
  ] as const)('rejects pending and later requests with "$message"', async ({ kind, message }) => {
    const onExit = start('')
    const pending = await Promise.allSettled([worker.request({ kind }), worker.request({ kind: 'echo' })])
    expect(pending).toMatchObject([{ reason: { message } }, { reason: { message } }])
    await worker.terminate()
    await expect(worker.request({ kind: 'echo' })).rejects.toThrow(message)
    expect(onExit.mock.calls).toEqual([[new Error(message)]])
  })

  it('reports a crash only after the thread has exited', async () => {
    start('')
    const events: string[] = []
    worker.on('error', () => events.push(worker.exitError ? 'reported' : 'crashed'))
    worker.on('exit', () => events.push('exited'))
    await worker.request({ kind: 'throw' }).catch(() => events.push('rejected'))
    expect(events).toEqual(['crashed', 'exited', 'rejected'])
  })

  it('sends the reply before the `wrap` callback returns', async () => {
    start('wrap: async (respond) => { await respond(); process.exit(1) }')
    expect(await worker.request({ kind: 'echo', value: 1 })).toMatchObject({ value: 1 })
  })

  it('becomes idle after the last reply, even if another request could not be cloned', async () => {
    start()
    expect(() => worker.request({ kind: 'echo', value: Symbol() })).toThrow('cloned')
    const reply = worker.request({ kind: 'echo', value: 1 })
    await worker.idle()
    expect(await Promise.race([reply, Promise.resolve('pending')])).toMatchObject({ value: 1 })
  })
})
