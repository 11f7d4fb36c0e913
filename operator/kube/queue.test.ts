import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { WorkQueue } from './queue.ts'
import { ManualClock, settle } from './testing/manual-clock.ts'

function aQueue(random = 1, maxCooldownMs = 0): { queue: WorkQueue; clock: ManualClock } {
  const clock = new ManualClock()
  const queue = new WorkQueue({
    clock,
    random: () => random,
    maxCooldownMs,
    backOffMinMs: 100,
    backOffMaxMs: 1000,
  })
  return { queue, clock }
}

/** Takes all keys that are ready now. */
async function takeReady(queue: WorkQueue): Promise<string[]> {
  const keys: string[] = []
  while (queue.depth > 0) keys.push((await queue.take()) ?? 'stopped')
  return keys
}

describe('WorkQueue', () => {
  it('returns each key once, in the order in which the keys became ready', async () => {
    const { queue } = aQueue()
    for (const key of ['b', 'a', 'b']) queue.add(key)
    expect(await takeReady(queue)).toEqual(['b', 'a'])
  })

  it('wakes a waiting worker when a key is added', async () => {
    const { queue } = aQueue()
    const taking = queue.take()
    queue.add('a')
    expect(await taking).toBe('a')
  })

  it('defers a key that is added while in flight, and returns the key exactly once when the run ends', async () => {
    const { queue } = aQueue()
    queue.add('a')
    await queue.take()
    queue.add('a')
    queue.add('a')
    expect(queue.depth).toBe(0)
    queue.done('a')
    expect(await takeReady(queue)).toEqual(['a'])
    queue.done('a')
    expect(queue.size).toBe(0)
  })

  it.each([
    { name: 'ignores a later request for a waiting key', delays: [100, 500], wantAt: 100 },
    { name: 'reschedules a waiting key for an earlier request', delays: [500, 100], wantAt: 100 },
    { name: 'makes a waiting key ready for an immediate request', delays: [500, 0], wantAt: 0 },
  ])('$name', async ({ delays, wantAt }) => {
    const { queue, clock } = aQueue()
    for (const delayMs of delays) queue.addAfter('a', delayMs)
    await clock.advance(wantAt - 1)
    const early = queue.depth
    await clock.advance(1)
    expect([early, queue.depth]).toEqual([wantAt === 0 ? 1 : 0, 1])
    expect(clock.timers).toBe(0)
  })

  it('uses the earliest delay requested while a key is in flight', async () => {
    const { queue, clock } = aQueue()
    queue.add('a')
    await queue.take()
    queue.addAfter('a', 500)
    queue.addAfter('a', 300)
    queue.addAfter('a', 900)
    queue.done('a')
    await clock.advance(299)
    expect(queue.depth).toBe(0)
    await clock.advance(1)
    expect(queue.depth).toBe(1)
  })

  it('backs off exponentially up to the limit, and resets after a success', async () => {
    const { queue, clock } = aQueue()
    const delays: number[] = []
    for (let attempt = 0; attempt < 6; attempt += 1) {
      queue.add('a')
      await queue.take()
      delays.push(queue.fail('a'))
      await clock.advance(1000)
    }
    expect(delays).toEqual([100, 200, 400, 800, 1000, 1000])
    await queue.take()
    queue.done('a')
    queue.add('a')
    await queue.take()
    expect(queue.fail('a')).toBe(100)
  })

  it('applies jitter to half of the backoff', async () => {
    const { queue } = aQueue(0.5)
    queue.add('a')
    await queue.take()
    expect(queue.fail('a')).toBe(75)
  })

  it('honors the minimum delay passed to fail()', async () => {
    const { queue } = aQueue()
    queue.add('a')
    await queue.take()
    expect(queue.fail('a', 5000)).toBe(5000)
  })

  it('shortens the backoff to its minimum if the key was added during the failed run', async () => {
    const { queue, clock } = aQueue()
    for (let attempt = 0; attempt < 4; attempt += 1) {
      queue.add('a')
      await queue.take()
      if (attempt === 3) queue.add('a')
      const delayMs = queue.fail('a')
      if (attempt === 3) expect(delayMs).toBe(100)
      await clock.advance(delayMs)
    }
    expect(queue.depth).toBe(1)
  })

  it('cancels the backoff when the key is added again', async () => {
    const { queue, clock } = aQueue()
    queue.add('a')
    await queue.take()
    queue.fail('a')
    queue.add('a')
    expect(queue.depth).toBe(1)
    expect(clock.timers).toBe(0)
  })

  it('hands out no keys and leaves no timers after stop(), but lets running keys complete', async () => {
    const { queue, clock } = aQueue()
    queue.add('flying')
    await queue.take()
    const taking = queue.take()
    queue.addAfter('waiting', 100)
    queue.stop()
    expect(await taking).toBeUndefined()
    queue.add('late')
    queue.fail('flying')
    expect(await queue.take()).toBeUndefined()
    expect([queue.size, queue.depth, clock.timers]).toEqual([0, 0, 0])
  })

  it.each([
    { name: 'added during the run', addedAt: 5, runMs: 10, wantAt: 50 },
    { name: 'added during the cooldown', addedAt: 20, runMs: 10, wantAt: 50 },
    { name: 'added after the cooldown', addedAt: 60, runMs: 10, wantAt: 60 },
    { name: 'added after a long run', addedAt: 500, runMs: 400, wantAt: 600 },
  ])('sets the cooldown to four times the run time, up to the limit: $name', async (given) => {
    const { addedAt, runMs, wantAt } = given
    const { queue, clock } = aQueue(1, 200)
    queue.add('a')
    await queue.take()
    clock.after(runMs, () => {
      queue.done('a')
    })
    clock.after(addedAt, () => {
      queue.add('a')
    })
    await clock.advance(wantAt - 1)
    const early = queue.depth
    await clock.advance(1)
    expect([early, queue.depth]).toEqual([0, 1])
  })

  it('drops a key when its cooldown ends or the queue stops', async () => {
    const { queue, clock } = aQueue(1, 200)
    const runOnce = async (key: string): Promise<void> => {
      queue.add(key)
      await queue.take()
      await clock.advance(10)
      queue.done(key)
    }
    await runOnce('a')
    expect(queue.size).toBe(1)
    await clock.advance(40)
    expect(queue.size).toBe(0)
    await runOnce('b')
    queue.stop()
    expect([queue.size, clock.timers]).toEqual([0, 0])
  })

  it('throws if done() is called for a key that is not in flight', () => {
    const { queue } = aQueue()
    expect(() => {
      queue.done('a')
    }).toThrow('"a" is not in flight')
  })

  it('neither loses a request nor runs a key twice at once under random operations', async () => {
    const action = fc.record({
      key: fc.constantFrom('a', 'b', 'c'),
      act: fc.constantFrom('add', 'addAfter', 'take', 'done', 'fail', 'wait'),
      ms: fc.nat(500),
    })
    await fc.assert(
      fc.property(fc.array(action, { maxLength: 60 }), fc.nat(300), async (actions, cooldownMs) => {
        const { queue, clock } = aQueue(1, cooldownMs)
        const inFlight = new Set<string>()
        const pending = new Set<string>()
        const take = async (): Promise<void> => {
          const key = (await queue.take()) ?? ''
          expect(inFlight.has(key)).toBe(false)
          expect(pending.has(key)).toBe(true)
          inFlight.add(key)
          pending.delete(key)
        }
        const enqueue = (key: string, delayMs: number): void => {
          queue.addAfter(key, delayMs)
          pending.add(key)
        }
        const acts = {
          add: ({ key }) => {
            enqueue(key, 0)
          },
          addAfter: ({ key, ms }) => {
            enqueue(key, ms)
          },
          take: async () => {
            if (queue.depth > 0) await take()
          },
          done: ({ key }) => {
            if (inFlight.delete(key)) queue.done(key)
          },
          fail: ({ key }) => {
            if (!inFlight.delete(key)) return
            queue.fail(key)
            pending.add(key)
          },
          wait: ({ ms }) => clock.advance(ms),
        } satisfies Record<string, (given: { key: string; ms: number }) => void | Promise<void>>
        for (const given of actions) await acts[given.act](given)
        for (const key of inFlight) queue.done(key)
        inFlight.clear()
        await clock.advance(2000)
        await settle()
        while (queue.depth > 0) await take()
        expect(pending.size).toBe(0)
        for (const key of inFlight) queue.done(key)
        expect([queue.size, clock.timers]).toEqual([0, 0])
      }),
      { numRuns: 60 },
    )
  })
})
