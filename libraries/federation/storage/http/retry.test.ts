import type { IncomingHttpHeaders } from 'node:http'
import { Readable } from 'node:stream'
import { expect, it } from 'vitest'
import type { Fetch } from './client.ts'
import { withRetries } from './retry.ts'

const { signal } = new AbortController()
const FILE = 'https://store.example/model.onnx'

type Reply = number | [status: number, headers: IncomingHttpHeaders]

/** After its replies, the server responds with 200. */
function script(replies: Reply[]) {
  const state = { nowMs: 0, sentAtMs: [] as number[], bodies: [] as Readable[] }
  const server: Fetch = async (url) => {
    const reply = replies.shift() ?? 200
    const [status, headers] = typeof reply === 'number' ? [reply, {}] : reply
    const body = Readable.from([])
    state.sentAtMs.push(state.nowMs)
    state.bodies.push(body)
    return Promise.resolve({ url, status, headers, body })
  }
  const fetch = withRetries(server, {
    sleep: async (ms) => Promise.resolve(void (state.nowMs += ms)),
    now: () => state.nowMs,
  })
  return {
    state,
    fetch,
    get: async (url = FILE, authorization = '') =>
      fetch(url, { method: 'GET', headers: { authorization }, signal }),
  }
}

const after = (value: string, date?: string): Reply => [429, { 'retry-after': value, date }]

it.each<[string, Reply[], number, number[]]>([
  ['retries 429 and 5xx with growing waits', [429, 500, 503], 200, [0, 1000, 3000, 7000]],
  ['returns the fourth failure', [502, 504, 522, 503], 503, [0, 1000, 3000, 7000]],
  ['does not retry a rejection', [403], 403, [0]],
  ['does not retry what the server lacks', [501], 501, [0]],
  ['waits the seconds in Retry-After', [after('12')], 200, [0, 12_000]],
  [
    "compares a date in Retry-After with the server's date",
    [after('Wed, 21 Oct 2015 07:28:09 GMT', 'Wed, 21 Oct 2015 07:28:00 GMT')],
    200,
    [0, 9000],
  ],
  ['uses its own clock without that date', [after('Thu, 01 Jan 1970 00:00:05 GMT')], 200, [0, 5000]],
  ['reads a date without a zone as UTC', [after('Thu Jan  1 00:00:05 1970')], 200, [0, 5000]],
  ['backs off if Retry-After is zero or malformed', [after('0'), after('soon')], 200, [0, 1000, 3000]],
])('%s', async (_title, replies, status, sentAtMs) => {
  const { state, get } = script(replies)
  expect(await get()).toMatchObject({ status, body: { destroyed: false } })
  expect(state.sentAtMs).toEqual(sentAtMs)
  expect(state.bodies.filter(({ destroyed }) => destroyed)).toHaveLength(sentAtMs.length - 1)
})

it.each([
  { seconds: 90, pauseMs: 90_000 },
  { seconds: 21_600, pauseMs: 600_000 },
])('fails for $pauseMs ms without a request, if asked to wait $seconds s', async ({ seconds, pauseMs }) => {
  const { state, get } = script([after(String(seconds))])
  const message = `https://store.example responded with status 429, and asks to wait ${seconds} s`
  await expect(get()).rejects.toThrow(message)
  state.nowMs = pauseMs - 1
  await expect(get()).rejects.toThrow(message)
  state.nowMs = pauseMs
  expect(await get()).toMatchObject({ status: 200 })
  expect(state.sentAtMs).toEqual([0, pauseMs])
})

it('adds up the waits of one request', async () => {
  const { state, get } = script([after('20'), after('20')])
  await expect(get()).rejects.toThrow('asks to wait 20 s')
  expect(state.sentAtMs).toEqual([0, 20_000])
})

it('pauses only the same request of the same account', async () => {
  const { get } = script([after('90')])
  const sign = (key: string, day: number) => `AWS4-HMAC-SHA256 Credential=${key}/${day}/eu, Signature=${day}`
  await expect(get(FILE, sign('one', 1))).rejects.toThrow('asks to wait')
  await expect(get(FILE, sign('one', 2))).rejects.toThrow('asks to wait')
  const others = [get(FILE), get(FILE, sign('other', 1)), get(`${FILE}?scope=b`, sign('one', 1))]
  expect((await Promise.all(others)).map(({ status }) => status)).toEqual([200, 200, 200])
})

it("repeats a registry's blob upload after 429, but returns its 500", async () => {
  const { fetch } = script([429, 500, 404])
  const upload = 'https://registry.example/v2/a/blobs/uploads/one?digest=sha256:0'
  expect(await fetch(upload, { method: 'PUT', signal })).toMatchObject({ status: 500 })
})
