import { createHash } from 'node:crypto'
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { type CacheLimits, getStoredBytes, RecordCache } from './record-cache.ts'

const toKey = (index: number): Buffer => createHash('sha256').update(String(index)).digest()
const toRecord = (index: number): Float32Array => new Float32Array(100).fill(index)
const RECORD_BYTES = getStoredBytes(400)

describe('RecordCache', () => {
  let root: string
  const open = (limits: Partial<CacheLimits> = {}): RecordCache =>
    new RecordCache(join(root, 'cache'), { maximumBytes: 2 ** 20, reserveBytes: 0, ...limits })
  const fill = (cache: RecordCache, count: number): boolean[] =>
    Array.from({ length: count }, (_, index) => cache.put(toKey(index), toRecord(index)))
  const read = (cache: RecordCache, index: number, length = 100): Float32Array | undefined => {
    const into = new Float32Array(length + 3).subarray(3)
    return cache.get(toKey(index), into) ? into : undefined
  }
  const listFiles = (): string[] => globSync(join(root, 'cache', '*', '*'))

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'record-cache-'))
  })
  afterEach(() => {
    rmSync(root, { recursive: true })
  })

  it('returns records after a restart', () => {
    fill(open(), 3)
    const cache = open()
    expect([0, 2, 3].map((index) => read(cache, index))).toEqual([toRecord(0), toRecord(2), undefined])
    expect([2, 3].map((index) => cache.has(toKey(index)))).toEqual([true, false])
    expect(cache.usage).toEqual({ bytes: 3 * RECORD_BYTES, hits: 2, misses: 1, notStored: 0 })
  })

  it('keeps its first records when full, and can still replace them', () => {
    const cache = open({ maximumBytes: 2 * RECORD_BYTES })
    expect(fill(cache, 4)).toEqual([true, true, false, false])
    expect(cache.put(toKey(1), toRecord(7))).toBe(true)
    expect(read(cache, 1)).toEqual(toRecord(7))
    expect(cache.usage).toMatchObject({ bytes: 2 * RECORD_BYTES, notStored: 2, problem: 'CacheFull' })
  })

  it('shrinks to a lowered limit', () => {
    fill(open(), 5)
    expect(open({ maximumBytes: 2 * RECORD_BYTES }).usage.bytes).toBe(2 * RECORD_BYTES)
    expect(listFiles()).toHaveLength(2)
  })

  it('frees the space of records that are no longer wanted', () => {
    const cache = open({ maximumBytes: 3 * RECORD_BYTES })
    fill(cache, 3)
    expect(cache.retain((key) => key.equals(toKey(1)))).toBe(2)
    expect([read(cache, 0), read(cache, 1)]).toEqual([undefined, toRecord(1)])
    expect(cache.put(toKey(9), toRecord(9))).toBe(true)
  })

  it.each([
    { damage: 'is cut short', edit: (bytes: Buffer) => bytes.subarray(0, 50) },
    { damage: 'is empty', edit: () => Buffer.alloc(0) },
    { damage: 'has a changed byte', edit: (bytes: Buffer) => bytes.fill(1, 99, 100) },
    { damage: 'has a newer format', edit: (bytes: Buffer) => bytes.fill('2', 3, 4) },
  ])('misses a record that $damage, until it is stored again', ({ edit }) => {
    const cache = open()
    fill(cache, 1)
    for (const file of listFiles()) writeFileSync(file, edit(readFileSync(file)))
    expect(read(cache, 0)).toBeUndefined()
    fill(cache, 1)
    expect(read(cache, 0)).toEqual(toRecord(0))
  })

  it.each([99, 101])('misses a record of 100 values that is read as %i', (length) => {
    const cache = open()
    fill(cache, 1)
    expect(read(cache, 0, length)).toBeUndefined()
  })

  it('has all its space again after its directory is deleted', () => {
    const cache = open({ maximumBytes: RECORD_BYTES })
    fill(cache, 1)
    rmSync(join(root, 'cache'), { recursive: true })
    expect(read(cache, 0)).toBeUndefined()
    expect(fill(cache, 1)).toEqual([true])
  })

  it('leaves the reserve of the disk free', () => {
    const cache = open({ reserveBytes: 2 ** 60 })
    expect(fill(cache, 1)).toEqual([false])
    expect(cache.usage).toMatchObject({ bytes: 0, problem: 'DiskFull' })
  })

  it('reports a directory that it cannot create', () => {
    writeFileSync(join(root, 'cache'), '')
    const cache = open()
    expect(fill(cache, 1)).toEqual([false])
    expect(cache.usage).toMatchObject({ bytes: 0, problem: 'DiskUnusable' })
  })
})
