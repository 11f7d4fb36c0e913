import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

import { afterEach, beforeEach, expect, it } from 'vitest'

import type { Row } from '../row.ts'
import { readState } from './state.ts'
import { Store, RowBuffer } from './store.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const row = (timeMs: number): Row => ({ sensor: 'a', device: 'd', timeMs, values: [timeMs] })

let folder: string
let store: Store | undefined
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'readings-'))
})
afterEach(async () => {
  await store?.close()
  rmSync(folder, { recursive: true })
})

function createStore(dir: string, entry = ENTRY): Store {
  const settings = { columns: ['speed'], isStepped: false, retentionMs: 1000, maximumBytes: 2 ** 20 }
  const databases = ['a', 'b'].map((name) => ({ ...settings, file: join(dir, `${name}.sqlite`) }))
  store = new Store(entry, databases)
  return store
}

it('writes the rows of each sensor to its own database', async () => {
  const written = createStore(folder)
  written.add(0, row(1))
  written.add(1, row(2))
  written.add(1, row(3))
  await written.commit(0)
  written.add(1, row(4))
  await written.commit(0)
  expect([written.counts(0), written.counts(1)]).toEqual([
    { stored: 1, dropped: 0 },
    { stored: 3, dropped: 0 },
  ])
  using database = new DatabaseSync(join(folder, 'b.sqlite'))
  expect(
    database
      .prepare('SELECT time FROM readings')
      .all()
      .map(({ time }) => time),
  ).toEqual([2, 3, 4])
})

it('buffers rows and state until the disk accepts them', async () => {
  const dir = join(folder, 'later')
  const waiting = createStore(dir)
  waiting.add(0, row(1))
  waiting.getState(0).set('key', () => 7)
  await waiting.commit(0)
  waiting.add(0, row(2))
  expect(waiting.counts(0).stored).toBe(0)
  mkdirSync(dir)
  await waiting.commit(0)
  expect(waiting.counts(0)).toEqual({ stored: 2, dropped: 0 })
  expect(readState(join(dir, 'a.sqlite')).restore('')).toEqual([['key', 7]])
})

it('rejects commits after the writer thread exits', async () => {
  const script =
    "import { parentPort } from 'node:worker_threads'; parentPort.on('message', () => process.exit(0))"
  const ending = createStore(folder, new URL(`data:text/javascript,${encodeURIComponent(script)}`))
  await expect(ending.commit(0)).rejects.toThrow('readings writer thread failed: exited')
  await expect(ending.commit(0)).rejects.toThrow('failed: exited')
})

it('drops and counts the oldest rows when the buffer is full', () => {
  const waiting = new RowBuffer(20)
  for (let time = 0; time < 20; time++) waiting.add(row(time))
  const first = waiting.takeAll()
  waiting.add(row(20))
  waiting.requeue(first)
  const left = waiting.takeAll().map(({ timeMs }) => timeMs)
  expect(left).toEqual(Array.from({ length: 19 }, (_, index) => index + 2))
  expect(waiting.counts.dropped).toBe(2)
})
