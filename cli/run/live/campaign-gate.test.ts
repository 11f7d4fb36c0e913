import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it, onTestFinished } from 'vitest'
import type { Clock } from '#util/clock.ts'
import { waitForReadings, type Gate } from './campaign-gate.ts'
import { NodeReadings } from './readings.ts'

/** Returns the printed lines and the virtual seconds that the campaign waited. */
async function wait(
  enoughAtSeconds: Readonly<Record<string, number>>,
  getState = (_nowMs: number) => '3 samples',
) {
  let nowMs = 0
  const after: Clock['after'] = (delayMs, callback) => {
    nowMs += delayMs
    queueMicrotask(callback)
    return () => undefined
  }
  const readings = new Map(
    Object.entries(enoughAtSeconds).map(([node, seconds]) => {
      const each = {
        isEnough: false,
        state: '3 samples',
        update: async () => {
          each.isEnough = nowMs >= seconds * 1000
          each.state = getState(nowMs)
        },
      }
      return [node, each]
    }),
  )
  const round = {
    metadata: { name: 'c' },
    spec: { completion: { minUpdates: 2 }, startDeadlineSeconds: 600 },
  }
  const lines: string[] = []
  await waitForReadings({ round, readings, others: 0 } as unknown as Gate, {
    minSamples: 100,
    signal: new AbortController().signal,
    print: (line) => lines.push(line),
    clock: { now: () => nowMs, monotonic: () => nowMs, after },
  })
  return { seconds: nowMs / 1000, lines }
}

it.each([
  {
    nodes: { a: 1, b: 2, c: 5 },
    seconds: 5,
    last: 'c waits for 100 samples on each node (--min-samples); a, b, c: 3 samples',
  },
  {
    nodes: { a: 1, b: 2, c: Infinity },
    seconds: 32,
    last: 'c starts, because enough other nodes are ready; c: 3 samples',
  },
  {
    nodes: { a: 1, b: Infinity, c: Infinity },
    seconds: 600,
    last: 'c starts, because startDeadlineSeconds have passed; b, c: 3 samples',
  },
])('starts a campaign after $seconds s', async ({ nodes, seconds, last }) => {
  const result = await wait(nodes)
  expect([result.seconds, result.lines.at(-1)]).toEqual([seconds, last])
})

it('prints changing counts less and less often', async () => {
  const { lines } = await wait({ a: 400 }, (nowMs) => String(nowMs / 1000))
  expect(lines.map((line) => Number(line.split(' ').at(-1)))).toEqual([0, 10, 30, 70, 150, 270, 390])
})

it.each([
  { end: 'a recent row', rowMs: 1_000_000, laterMs: 0 },
  { end: 'a pause', rowMs: 2, laterMs: 10_000 },
])('counts samples only when $end has ended a backlog', async ({ rowMs, laterMs }) => {
  const dir = mkdtempSync(join(tmpdir(), 'tributary-gate-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  let nowMs = 1_000_000
  const file = join(dir, 'a.sqlite')
  const readings = new NodeReadings({
    file,
    stepSeconds: undefined,
    minSamples: 5,
    activity: { lastMs: 0 },
    countSamples: async () => ({ samples: 5, text: '5 samples' }),
    now: () => nowMs,
  })
  await readings.update()
  expect(readings.state).toBe('no readings')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE readings (time INTEGER); INSERT INTO readings VALUES (1)')
  await readings.update()
  expect([readings.isEnough, readings.state]).toEqual([false, 'receiving earlier readings'])
  database.exec(`INSERT INTO readings VALUES (${rowMs})`)
  await readings.update()
  nowMs += laterMs
  await readings.update()
  expect(readings.isEnough).toBe(true)
})
