import { access, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { CrashJournal, QuarantinedError } from './crash-journal.ts'

const DAY_MS = 86_400_000
let dir: string
let nowMs = 0
const open = async (): Promise<CrashJournal> => CrashJournal.open(dir, () => nowMs)
const never = async (): Promise<never> => new Promise(() => undefined)
const done = async (): Promise<string> => Promise.resolve('done')

/** Starts a task that never finishes, and resolves once it is running. */
async function begin(journal: CrashJournal, key: string): Promise<void> {
  return new Promise((resolve, reject) => {
    journal.run(key, async () => (resolve(), never())).catch(reject)
  })
}

/** Simulates a process that crashes during the given tasks. */
async function crashDuring(...keys: string[]): Promise<void> {
  const journal = await open()
  await Promise.all(keys.map(async (key) => begin(journal, key)))
}

beforeEach(async () => {
  nowMs = 0
  dir = await mkdtemp(join(tmpdir(), 'journal-'))
})
afterEach(async () => rm(dir, { recursive: true }))

describe('CrashJournal', () => {
  it('quarantines a task after two crashes and still runs other tasks', async () => {
    await crashDuring('greedy')
    await crashDuring('greedy')
    const journal = await open()
    await expect(journal.run('greedy', done)).rejects.toEqual(new QuarantinedError(2))
    expect(await journal.run('modest', done)).toBe('done')
    expect(await (await open()).run('greedy with more memory', done)).toBe('done')
  })

  it('removes the entry when a task succeeds or throws', async () => {
    await crashDuring('slow')
    const journal = await open()
    expect(await journal.run('slow', done)).toBe('done')
    const fails = async (): Promise<never> => Promise.reject(new Error('a network error'))
    await expect(journal.run('other', fails)).rejects.toThrow('a network error')
    expect(await readdir(dir)).toEqual([])
  })

  it('finds which of several concurrent tasks caused a crash', async () => {
    await crashDuring('innocent', 'greedy')
    const journal = await open()
    const order: string[] = []
    const innocent = journal.run('innocent', async () => {
      await access(dir)
      order.push('innocent has ended')
    })
    await begin(journal, 'greedy')
    order.push('greedy has begun')
    await innocent
    expect(order).toEqual(['innocent has ended', 'greedy has begun'])
    const next = await open()
    expect(await next.run('innocent', done)).toBe('done')
    await expect(next.run('greedy', done)).rejects.toThrow(QuarantinedError)
  })

  it('counts only crashes with an OOM kill when the journal has an OOM counter', async () => {
    let memoryKills = 7
    const countKills = async (): Promise<number> => Promise.resolve(memoryKills)
    const openCounting = async (): Promise<CrashJournal> => CrashJournal.open(dir, () => nowMs, countKills)
    for (const kills of [0, 0, 0, 1, 1]) {
      await begin(await openCounting(), 'greedy')
      memoryKills += kills
    }
    await expect((await openCounting()).run('greedy', done)).rejects.toEqual(new QuarantinedError(2))
  })

  it('does not count a clean shutdown as a crash', async () => {
    for (const journal of [await open(), await open(), await open()]) {
      await begin(journal, 'long')
      await journal.close()
    }
    expect(await (await open()).run('long', done)).toBe('done')
  })

  it.each([
    { when: 'an hour later', laterMs: DAY_MS / 24 },
    { when: 'a month later', laterMs: 30 * DAY_MS },
    { when: 'after the clock moves back', laterMs: -DAY_MS },
  ])('blocks a quarantined task until its key changes ($when)', async ({ laterMs }) => {
    await crashDuring('greedy')
    nowMs += DAY_MS / 2
    await crashDuring('greedy')
    await open()
    nowMs += laterMs
    const journal = await open()
    await expect(journal.run('greedy', done)).rejects.toThrow(QuarantinedError)
    expect(await journal.run('greedy in another pod', done)).toBe('done')
  })

  it('does not quarantine a task whose two crashes are a day apart', async () => {
    await crashDuring('greedy')
    await open()
    nowMs += DAY_MS
    await crashDuring('greedy')
    expect(await (await open()).run('greedy', done)).toBe('done')
  })
})

it('runs tasks even when the journal cannot be written', async () => {
  await writeFile(join(dir, 'file'), '')
  const journal = await CrashJournal.open(join(dir, 'file', 'journal'), () => nowMs)
  expect(await journal.run('any', done)).toBe('done')
  await journal.close()
})

it('discards a truncated journal entry at startup', async () => {
  await writeFile(join(dir, 'half.json'), '{"key":')
  expect(await (await open()).run('half', done)).toBe('done')
  expect(await readdir(dir)).toEqual([])
})
