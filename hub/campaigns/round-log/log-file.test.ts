import { appendFile, mkdir, mkdtemp, readFile, rm, rmdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { loggedRound } from '#crds/testing/records.ts'
import { RoundLogFile } from './log-file.ts'

let directory: string
let path: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-round-log-'))
  path = join(directory, 'rounds.jsonl')
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

const HEADER = '{"formatVersion":1}\n'
const toLines = (...rounds: number[]): string =>
  rounds.map((round) => `${JSON.stringify(loggedRound(round))}\n`).join('')
const readNumbers = async (log: RoundLogFile, after = 0, limit = 100): Promise<number[]> =>
  (await log.read(after, limit)).map(({ round }) => round)

it('writes a header and one line per round, and reads them back after reopening', async () => {
  const log = await RoundLogFile.open(path)
  expect(await log.read(0, 10)).toEqual([])
  for (const round of [1, 2]) await log.append(loggedRound(round))
  expect(await readFile(path, 'utf8')).toBe(HEADER + toLines(1, 2))
  expect(await (await RoundLogFile.open(path)).read(0, 10)).toEqual([loggedRound(1), loggedRound(2)])
})

it('pages through a log that has a gap and spans many chunks', async () => {
  const rounds = Array.from({ length: 1000 }, (_, index) => index + 11)
  await writeFile(path, HEADER + toLines(1, ...rounds))
  const log = await RoundLogFile.open(path)
  expect(await readNumbers(log, 0, 3)).toEqual([1, 11, 12])
  expect(await readNumbers(log, 5, 2)).toEqual([11, 12])
  expect(await readNumbers(log, 1008)).toEqual([1009, 1010])
  expect(await readNumbers(log, 1010)).toEqual([])
  expect(await readNumbers(log, 1, 5000)).toEqual(rounds)
})

it.each([
  { name: 'inside the header', bytes: 5, kept: [] },
  { name: 'inside a round', bytes: (HEADER + toLines(1)).length + 40, kept: [1] },
  { name: 'before the last newline', bytes: (HEADER + toLines(1, 2)).length - 1, kept: [1] },
])('overwrites a tail that was torn $name', async ({ bytes, kept }) => {
  await writeFile(path, (HEADER + toLines(1, 2)).slice(0, bytes))
  const log = await RoundLogFile.open(path)
  expect(await readNumbers(log)).toEqual(kept)
  await log.append(loggedRound(2))
  expect(await readFile(path, 'utf8')).toBe(HEADER + toLines(...kept, 2))
})

it('counts and skips damaged and repeated lines', async () => {
  await writeFile(path, `${HEADER}${toLines(1)}\0\0\0\n{"round":2}\n${toLines(3, 3, 4)}`)
  const log = await RoundLogFile.open(path)
  expect([await readNumbers(log), log.damagedLines]).toEqual([[1, 3, 4], 3])
})

it('recovers from failed appends', async () => {
  const log = await RoundLogFile.open(path)
  await mkdir(path)
  await expect(log.append(loggedRound(1))).rejects.toThrow('EISDIR')
  await rmdir(path)
  await log.append(loggedRound(1))
  await appendFile(path, '{"round":2,"upd')
  await log.append(loggedRound(2))
  expect(await readFile(path, 'utf8')).toBe(HEADER + toLines(1, 2))
})

it('rejects the log of a newer release', async () => {
  await writeFile(path, '{"formatVersion":2}\n')
  await expect(RoundLogFile.open(path)).rejects.toThrow('format version 2 was written by a newer release')
})
