import { mkdtemp, rm } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  isAlive,
  isRunning,
  killProcess,
  parseRecord,
  parseStat,
  readProcessRecord,
  listRecordNames,
  startProcess,
  stopProcess,
} from './process-record.ts'

const tail = 'S 1 4711 4711 0 -1 4194560 1 0 0 0 0 0 0 0 20 0 1 0 123456 0 0'

describe('parseStat', () => {
  it.each([
    { name: 'a plain name', stat: `4711 (etcd) ${tail}` },
    { name: 'a name with spaces and parentheses', stat: `4711 (a) S 9 (b) ${tail}` },
  ])('parses pid, state and start time after $name', ({ stat }) => {
    expect(parseStat(stat)).toEqual({ pid: 4711, state: 'S', startTime: '123456' })
  })

  it.each(['', '4711', 'x (y) S', '4711 (etcd'])('returns undefined for %j', (stat) => {
    expect(parseStat(stat)).toBeUndefined()
  })
})

describe('process records', () => {
  let folder: string

  beforeEach(async () => {
    folder = await mkdtemp(path.join(os.tmpdir(), 'tributary-records-'))
  })

  afterEach(async () => {
    await stopProcess(folder, 'sleeper')
    await rm(folder, { recursive: true })
  })

  const start = (command: string[]) =>
    startProcess({ name: 'sleeper', recordsFolder: folder, logFile: path.join(folder, 'log'), command })

  it('finds a process by its record and stops it', async () => {
    const identity = await start(['sleep', '600'])
    expect(await readProcessRecord(folder, 'sleeper')).toEqual(identity)
    expect(await isRunning(folder, 'sleeper')).toBe(true)
    await stopProcess(folder, 'sleeper')
    expect(await isAlive(identity)).toBe(false)
    expect(await listRecordNames(folder)).toEqual([])
  })

  it('kills a process that ignores SIGTERM', async () => {
    const identity = await start(['sh', '-c', 'trap "" TERM; while :; do sleep 1; done'])
    await stopProcess(folder, 'sleeper', 100)
    expect(await isAlive(identity)).toBe(false)
  })

  it('does not match a process with a reused pid or a different boot ID', async () => {
    const identity = await start(['sleep', '600'])
    expect(await isAlive({ ...identity, startTime: '1' })).toBe(false)
    expect(await isAlive({ ...identity, bootId: 'another' })).toBe(false)
    await killProcess(folder, 'sleeper')
  })

  it('ignores a truncated record', () => {
    expect(parseRecord('boot')).toBeUndefined()
    expect(parseRecord('boot\n12 (half')).toBeUndefined()
  })
})
