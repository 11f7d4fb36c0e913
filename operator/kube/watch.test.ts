import { describe, expect, it } from 'vitest'
import type { ListPage } from './api.ts'
import { ApiError } from './errors.ts'
import { ManualClock, settle } from './testing/manual-clock.ts'
import type { KubeObject } from './types.ts'
import { fallBack, runWatch, step, WATCH_TIMING } from './watch.ts'
import type { WatchInterruption, WatchOutput, WatchSource, WatchState } from './watch.ts'
import type { WatchEvent, WatchStream } from './watch-stream.ts'

const anObject = (name: string, resourceVersion = '1'): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, uid: `uid-${name}`, resourceVersion },
})
const anError = (status: number, reason = 'x', retryAfterMs?: number): ApiError =>
  new ApiError({ status, reason, message: 'no', retryAfterMs })

/** A stream that yields the given results and then hangs. */
const aStream = (...answers: (WatchEvent<KubeObject> | 'end' | ApiError)[]): WatchStream<KubeObject> => ({
  next: () => {
    const answer = answers.shift()
    if (answer === undefined) return new Promise(() => undefined)
    if (answer instanceof ApiError) return Promise.reject(answer)
    return Promise.resolve(answer === 'end' ? undefined : answer)
  },
  close: () => undefined,
})
const aSource = (source: Partial<WatchSource<KubeObject>>): WatchSource<KubeObject> => ({
  list: () => Promise.reject(new Error('no list expected')),
  watch: () => Promise.reject(new Error('no watch expected')),
  ...source,
})
const aPage = (page: Partial<ListPage<KubeObject>>): ListPage<KubeObject> => ({
  items: [],
  resourceVersion: '10',
  ...page,
})

const empty: WatchState<KubeObject> = { phase: 'Empty', pageSize: 500 }
const listing: WatchState<KubeObject> = { phase: 'Listing', pageSize: 500, continueToken: 'next' }
const listed: WatchState<KubeObject> = {
  phase: 'Listed',
  pageSize: 500,
  resourceVersion: '10',
  serverErrors: 0,
}
const watching = (
  ...answers: Parameters<typeof aStream>
): WatchState<KubeObject> & { phase: 'Watching' } => ({
  phase: 'Watching',
  pageSize: 500,
  resourceVersion: '10',
  serverErrors: 0,
  stream: aStream(...answers),
})

describe('watch step', () => {
  it('emits `restarted` before it lists', async () => {
    const { state, output } = await step(empty, aSource({}))
    expect(state).toEqual({ phase: 'Listing', pageSize: 500 })
    expect(output).toEqual({ type: 'restarted' })
  })

  it('requests the next page with the continue token', async () => {
    const requested: unknown[] = []
    const list = (limit: number, token?: string): Promise<ListPage<KubeObject>> => {
      requested.push(limit, token)
      return Promise.resolve(aPage({ items: [anObject('a')], continueToken: 'more' }))
    }
    const { state, output } = await step(listing, aSource({ list }))
    expect(requested).toEqual([500, 'next'])
    expect(state).toEqual({ phase: 'Listing', pageSize: 500, continueToken: 'more' })
    expect(output).toEqual({ type: 'page', objects: [anObject('a')] })
  })

  it('enters Listed with the resourceVersion of the last page', async () => {
    const { state } = await step(listing, aSource({ list: () => Promise.resolve(aPage({})) }))
    expect(state).toEqual(listed)
  })

  it('watches from the resourceVersion of the list', async () => {
    const versions: string[] = []
    const stream = aStream()
    const watch = (version: string): Promise<WatchStream<KubeObject>> => {
      versions.push(version)
      return Promise.resolve(stream)
    }
    const { state } = await step(listed, aSource({ watch }))
    expect(versions).toEqual(['10'])
    expect(state).toMatchObject({ phase: 'Watching', resourceVersion: '10', stream })
  })

  it.each([
    { type: 'ADDED', want: 'applied' },
    { type: 'MODIFIED', want: 'applied' },
    { type: 'DELETED', want: 'deleted' },
  ] as const)('maps $type to $want and advances the resourceVersion', async ({ type, want }) => {
    const { state, output } = await step(watching({ type, object: anObject('a', '11') }), aSource({}))
    expect(output).toEqual({ type: want, object: anObject('a', '11') })
    expect(state).toMatchObject({ phase: 'Watching', resourceVersion: '11' })
  })

  it('on a bookmark, advances the resourceVersion, resets the server error count and emits nothing', async () => {
    const before = { ...watching({ type: 'BOOKMARK', object: anObject('', '12') }), serverErrors: 2 }
    const { state, output } = await step(before, aSource({}))
    expect(output).toBeUndefined()
    expect(state).toMatchObject({ resourceVersion: '12', serverErrors: 0 })
  })

  it('resumes from the last resourceVersion when the stream ends', async () => {
    const { state, failure } = await step(watching('end'), aSource({}))
    expect(state).toEqual(listed)
    expect(failure).toBeUndefined()
  })

  it('treats any error other than an ApiError as a connection failure', async () => {
    const { state, failure } = await step(listed, aSource({}))
    expect(state).toEqual(listed)
    expect(failure).toMatchObject({ status: 0, reason: 'ConnectionFailed' })
  })
})

describe('fallBack', () => {
  const cases: { name: string; from: WatchState<KubeObject>; failure: ApiError; want: object }[] = [
    { name: 'retries a failed page', from: listing, failure: anError(500), want: listing },
    { name: 'relists after an expired continue token', from: listing, failure: anError(410), want: empty },
    {
      name: 'relists with smaller pages if a page is too large',
      from: listing,
      failure: anError(0, 'ResponseTooLarge'),
      want: { phase: 'Empty', pageSize: 125 },
    },
    {
      name: 'does not reduce the page size below 1',
      from: { phase: 'Listing', pageSize: 1 },
      failure: anError(0, 'ResponseTooLarge'),
      want: { phase: 'Empty', pageSize: 1 },
    },
    { name: 'reopens the watch after a connection failure', from: listed, failure: anError(0), want: listed },
    { name: 'reopens the watch after a 429', from: listed, failure: anError(429), want: listed },
    {
      name: 'reopens the watch after a 401',
      from: listed,
      failure: anError(401),
      want: listed,
    },
    { name: 'relists after an expired resourceVersion', from: listed, failure: anError(410), want: empty },
    { name: 'relists after an invalid resourceVersion', from: listed, failure: anError(400), want: empty },
    { name: 'relists if the resource is not found', from: listed, failure: anError(404), want: empty },
    {
      name: 'counts a 5xx as a server error',
      from: listed,
      failure: anError(504),
      want: { ...listed, serverErrors: 1 },
    },
    {
      name: 'relists after the third consecutive server error',
      from: { ...watching(), serverErrors: 2 },
      failure: anError(500),
      want: empty,
    },
    {
      name: 'does not count a connection reset as a server error',
      from: { ...watching(), serverErrors: 2 },
      failure: anError(0),
      want: { ...listed, serverErrors: 2 },
    },
    { name: 'relists when an open watch expires', from: watching(), failure: anError(410), want: empty },
    {
      name: 'relists after a malformed event',
      from: watching(),
      failure: anError(0, 'MalformedResponse'),
      want: empty,
    },
    {
      name: 'relists after an oversized event',
      from: watching(),
      failure: anError(0, 'ResponseTooLarge'),
      want: empty,
    },
  ]
  it.each(cases)('$name', ({ from, failure, want }) => {
    expect(fallBack(from, failure)).toEqual(want)
  })
})

describe('runWatch', () => {
  const run = (
    source: WatchSource<KubeObject>,
  ): { clock: ManualClock; outputs: string[]; troubles: WatchInterruption[]; stop: () => void } => {
    const clock = new ManualClock()
    const stopping = new AbortController()
    const outputs: string[] = []
    const interruptions: WatchInterruption[] = []
    const sink = (output: WatchOutput<KubeObject>): void => {
      outputs.push(output.type)
    }
    const onInterruption = (interruption: WatchInterruption): void => {
      interruptions.push(interruption)
    }
    const timing = { ...WATCH_TIMING, backOffMinMs: 100, backOffMaxMs: 1000, healthyAfterMs: 5000 }
    runWatch({
      source,
      sink,
      onInterruption,
      timing,
      clock,
      random: () => 1,
      signal: stopping.signal,
    }).catch((error: unknown) => interruptions.push({ reason: 'threw', message: String(error), delayMs: 0 }))
    const stop = (): void => {
      stopping.abort()
    }
    return { clock, outputs, troubles: interruptions, stop }
  }

  it('signals the end of the list before any watch event', async () => {
    const { outputs, stop } = run(
      aSource({
        list: () => Promise.resolve(aPage({ items: [anObject('a')] })),
        watch: () => Promise.resolve(aStream({ type: 'ADDED', object: anObject('b', '11') })),
      }),
    )
    await settle()
    expect(outputs).toEqual(['restarted', 'page', 'listed', 'applied'])
    stop()
  })

  it('backs off exponentially up to the limit, and honors Retry-After', async () => {
    const {
      clock,
      troubles: interruptions,
      stop,
    } = run(aSource({ list: () => Promise.reject(anError(429, 'TooManyRequests', 300)) }))
    await clock.advance(10_000)
    expect(interruptions.slice(0, 6).map(({ delayMs }) => delayMs)).toEqual([300, 300, 400, 800, 1000, 1000])
    stop()
  })

  it('does not reset the backoff after a successful list if watches keep failing', async () => {
    const {
      clock,
      troubles: interruptions,
      stop,
    } = run(aSource({ list: () => Promise.resolve(aPage({})), watch: () => Promise.reject(anError(410)) }))
    await clock.advance(1600)
    expect(interruptions.map(({ delayMs }) => delayMs)).toEqual([100, 200, 400, 800, 1000])
    stop()
  })

  it('backs off when streams close immediately, but not when they end normally', async () => {
    const opened: number[] = []
    const stream = (clock: ManualClock): WatchStream<KubeObject> => ({
      next: () =>
        new Promise((resolve) => {
          clock.after(opened.length <= 3 ? 0 : 30_000, () => {
            resolve(undefined)
          })
        }),
      close: () => undefined,
    })
    const {
      clock,
      troubles: interruptions,
      stop,
    } = run(
      aSource({
        list: () => Promise.resolve(aPage({})),
        watch: () => {
          opened.push(clock.monotonic())
          return Promise.resolve(stream(clock))
        },
      }),
    )
    await clock.advance(70_000)
    expect(opened).toEqual([0, 100, 300, 700, 30_700, 60_700])
    expect(interruptions.map(({ reason }) => reason)).toEqual(['EndedAtOnce', 'EndedAtOnce', 'EndedAtOnce'])
    stop()
  })

  it('resets the backoff after an event', async () => {
    let opened = 0
    const {
      clock,
      troubles: interruptions,
      stop,
    } = run(
      aSource({
        list: () => Promise.resolve(aPage({})),
        watch: () => {
          opened += 1
          const event: WatchEvent<KubeObject> = { type: 'MODIFIED', object: anObject('a', String(opened)) }
          return Promise.resolve(opened === 3 ? aStream(event, anError(0)) : aStream(anError(0)))
        },
      }),
    )
    await clock.advance(500)
    expect(interruptions.map(({ delayMs }) => delayMs)).toEqual([100, 200, 100, 200])
    stop()
  })

  const quietStream = (clock: () => ManualClock): WatchStream<KubeObject> => ({
    next: () =>
      new Promise((resolve) => {
        clock().after(30_000, () => {
          resolve(undefined)
        })
      }),
    close: () => undefined,
  })

  it('relists after an hour even if the watch is healthy', async () => {
    const {
      clock,
      outputs,
      troubles: interruptions,
      stop,
    } = run(
      aSource({
        list: () => Promise.resolve(aPage({})),
        watch: () => Promise.resolve(quietStream(() => clock)),
      }),
    )
    await clock.advance(3_570_000)
    expect(outputs).toEqual(['restarted', 'page', 'listed'])
    await clock.advance(30_000)
    expect(outputs).toEqual(['restarted', 'page', 'listed', 'restarted', 'page', 'listed'])
    expect(interruptions).toEqual([])
    stop()
  })

  it('relists soon after an outage, in case the server was restored from a backup', async () => {
    let opened = 0
    const { clock, outputs, stop } = run(
      aSource({
        list: () => Promise.resolve(aPage({})),
        watch: () => {
          opened += 1
          return opened === 2
            ? Promise.reject(anError(0, 'ConnectionFailed'))
            : Promise.resolve(quietStream(() => clock))
        },
      }),
    )
    await clock.advance(299_000)
    expect(outputs).toEqual(['restarted', 'page', 'listed'])
    await clock.advance(31_000)
    expect(outputs).toEqual(['restarted', 'page', 'listed', 'restarted', 'page', 'listed'])
    stop()
  })
})
