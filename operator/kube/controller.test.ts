import { describe, expect, it } from 'vitest'
import { runController } from './controller.ts'
import type { Controller, ControllerOptions } from './controller.ts'
import { ApiError } from './errors.ts'
import { WorkQueue } from './queue.ts'
import { createHarness } from './testing/harness.ts'
import type { Harness } from './testing/harness.ts'
import { ManualClock, settle } from './testing/manual-clock.ts'

interface Running extends Harness {
  clock: ManualClock
  queue: WorkQueue
  controller: Controller
}

function run(reconcile: ControllerOptions['reconcile'], more: Partial<ControllerOptions> = {}): Running {
  const clock = new ManualClock()
  const harness = createHarness(clock)
  const queue = new WorkQueue({ clock, random: () => 1, backOffMinMs: 100, backOffMaxMs: 1000 })
  const { log, metrics } = harness
  const controller = runController({ name: 'rounds', queue, reconcile, clock, log, metrics, ...more })
  return { ...harness, clock, queue, controller }
}

describe('runController', () => {
  it('reconciles a queued key once and then goes idle', async () => {
    const seen: string[] = []
    const { queue, clock } = run(async (key) => {
      seen.push(key)
      return undefined
    })
    queue.add('n/a')
    await settle()
    await clock.advance(3_600_000)
    expect(seen).toEqual(['n/a'])
    expect([queue.size, clock.timers]).toEqual([0, 0])
  })

  it.each([
    { delayMs: 5_000, wantAt: [0, 5_000, 10_000] },
    { delayMs: 0, wantAt: [0, 100, 200] },
    { delayMs: -7, wantAt: [0, 100, 200] },
  ])('waits at least 100 ms before a requeue (requested delay: $delayMs ms)', async ({ delayMs, wantAt }) => {
    const at: number[] = []
    const { queue, clock } = run(async () => {
      at.push(clock.monotonic())
      return at.length < 3 ? { requeueAfterMs: delayMs } : undefined
    })
    queue.add('n/a')
    await clock.advance(20_000)
    expect(at).toEqual(wantAt)
  })

  it('records the error of a failing key and retries the key with backoff, without blocking other keys', async () => {
    const at: number[] = []
    const others: string[] = []
    const { queue, clock, lines, registry } = run(async (key) => {
      if (key !== 'n/bad') {
        others.push(key)
        return undefined
      }
      at.push(clock.monotonic())
      throw new Error('broken')
    })
    queue.add('n/bad')
    queue.add('n/good')
    await clock.advance(700)
    expect(at).toEqual([0, 100, 300, 700])
    expect(others).toEqual(['n/good'])
    expect(lines[0]).toMatchObject({
      level: 'error',
      message: 'reconcile failed',
      fields: { controller: 'rounds', key: 'n/bad', retryInMs: 100 },
    })
    const text = await registry.metrics()
    expect(text).toContain('tributary_reconcile_errors_total{controller="rounds"} 4')
    expect(text).toContain('tributary_reconcile_total{controller="rounds",result="done"} 1')
    expect(text).toContain('tributary_reconcile_duration_seconds_count{controller="rounds"} 5')
  })

  it('treats a NaN requeue delay as an error', async () => {
    const { queue, lines } = run(async () => ({ requeueAfterMs: NaN }))
    queue.add('n/a')
    await settle()
    expect((lines[0]!.fields as { err: Error }).err.message).toContain('requeueAfterMs: NaN')
    expect(queue.size).toBe(1)
  })

  it('retries after a conflict without logging an error', async () => {
    let calls = 0
    const { queue, clock, lines, registry } = run(async () => {
      calls += 1
      if (calls === 1) throw new ApiError({ status: 409, reason: 'Conflict', message: 'changed' })
      return undefined
    })
    queue.add('n/a')
    await clock.advance(100)
    expect(calls).toBe(2)
    expect(lines.map(({ level }) => level)).toEqual(['debug'])
    expect(await registry.metrics()).toContain(
      'tributary_reconcile_total{controller="rounds",result="conflict"} 1',
    )
  })

  it('honors the Retry-After of the API server', async () => {
    const at: number[] = []
    const { queue, clock } = run(async () => {
      at.push(clock.monotonic())
      throw new ApiError({ status: 429, reason: 'TooManyRequests', message: 'busy', retryAfterMs: 5000 })
    })
    queue.add('n/a')
    await clock.advance(5_000)
    expect(at).toEqual([0, 5_000])
  })

  it('reconciles several keys concurrently, but never the same key twice at once', async () => {
    const inFlight: string[] = []
    let peak = 0
    const { queue, clock } = run(
      async (key) => {
        expect(inFlight).not.toContain(key)
        inFlight.push(key)
        peak = Math.max(peak, inFlight.length)
        queue.add(key === 'n/0' && clock.monotonic() < 1000 ? key : 'n/4')
        await new Promise<void>((resolve) => clock.after(100, resolve))
        inFlight.splice(inFlight.indexOf(key), 1)
        return undefined
      },
      { concurrency: 3 },
    )
    for (let index = 0; index < 10; index += 1) queue.add(`n/${String(index)}`)
    await clock.advance(1_000)
    expect(peak).toBe(3)
  })

  it('aborts a reconcile that times out', async () => {
    const { queue, clock, lines } = run(
      (_key, signal) =>
        new Promise((_resolve, reject) => {
          signal.addEventListener('abort', () => {
            reject(signal.reason as Error)
          })
        }),
      { timeoutMs: 1_000 },
    )
    queue.add('n/a')
    await clock.advance(1_000)
    expect(lines.map(({ message }) => message)).toEqual(['reconcile timed out', 'reconcile failed'])
    expect(queue.size).toBe(1)
  })

  it('finishes the running reconcile on stop and takes no more keys', async () => {
    const seen: string[] = []
    const { queue, clock, controller } = run(async (key, signal) => {
      await new Promise<void>((resolve) => clock.after(3_000, resolve))
      seen.push(`${key} ${String(signal.aborted)}`)
      return undefined
    })
    queue.add('n/a')
    queue.add('n/b')
    await settle()
    let stopped = false
    const stopping = controller.stop().then(() => {
      stopped = true
    })
    await clock.advance(2_000)
    expect(stopped).toBe(false)
    await clock.advance(1_000)
    await stopping
    expect(seen).toEqual(['n/a false'])
    expect(clock.timers).toBe(0)
  })

  it('aborts a reconcile that is still running when the shutdown grace period ends', async () => {
    let aborted = false
    const { queue, clock, controller } = run(
      (_key, signal) =>
        new Promise(() => {
          signal.addEventListener('abort', () => {
            aborted = true
          })
        }),
    )
    queue.add('n/a')
    await settle()
    const stopping = controller.stop(500)
    await clock.advance(500)
    await stopping
    expect(aborted).toBe(true)
  })

  it('exports the queue depth as a metric', async () => {
    const { queue, registry } = run(() => new Promise(() => undefined))
    for (const key of ['n/a', 'n/b', 'n/c']) queue.add(key)
    await settle()
    expect(await registry.metrics()).toContain('tributary_queue_depth{controller="rounds"} 2')
  })
})
