import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { withLock, withLockWaiting } from './lock.ts'

describe('withLock', () => {
  let dir: string
  let file: string

  beforeEach(async () => {
    dir = await mkdtemp(path.join(os.tmpdir(), 'tributary-lock-'))
    file = path.join(dir, 'lock')
  })

  afterEach(async () => {
    await rm(dir, { recursive: true })
  })

  it('rejects a second caller with an error that names the lock holder', async () => {
    const second = withLock(file, 'cluster "a"', () =>
      withLock(file, 'cluster "a"', () => Promise.resolve('in')),
    )
    await expect(second).rejects.toThrow(`cluster "a": process ${String(process.pid)} holds the lock`)
  })

  it('makes a second caller of withLockWaiting wait until the lock is released', async () => {
    const log: string[] = []
    const work = async (): Promise<void> => {
      log.push('begins')
      await Promise.resolve()
      log.push('ends')
    }
    const lock = { file, what: 'kubectl', limitMs: 60_000 }
    await Promise.all([withLockWaiting(lock, work), withLockWaiting(lock, work)])
    expect(log).toEqual(['begins', 'ends', 'begins', 'ends'])
  })

  it('rejects a waiting caller after the timeout', async () => {
    const lock = { file, what: 'kubectl', limitMs: 0 }
    const second = withLock(file, 'kubectl', () => withLockWaiting(lock, () => Promise.resolve('in')))
    await expect(second).rejects.toThrow('kubectl: process')
  })

  it('replaces a stale or partially written lock file', async () => {
    const reusedPid = JSON.stringify({ pid: process.pid, started: 'Thu Jan  1 00:00:00 1970' })
    for (const contents of ['', reusedPid]) {
      await writeFile(file, contents)
      expect(await withLock(file, 'cluster "a"', () => Promise.resolve('in'))).toBe('in')
    }
  })

  it('removes the lock file when the callback throws', async () => {
    await expect(withLock(file, 'x', () => Promise.reject(new Error('no')))).rejects.toThrow('no')
    expect(await readdir(dir)).toEqual([])
  })
})
