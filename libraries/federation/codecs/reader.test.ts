import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readTransferConfiguration } from './configuration.ts'
import type { UpdateReader } from '../aggregation/reader.ts'
import { openUpdate } from './codec.ts'
import { updateLayout } from './layout.ts'
import { bytesSource, openFile } from './source.ts'

let directory: string
let path: string
const values = Float32Array.from({ length: 1000 }, (_, index) => Math.sin(index))
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-reader-'))
  path = join(directory, 'update')
  await writeFile(path, new Uint8Array(values.buffer))
})
afterAll(async () => rm(directory, { recursive: true, force: true }))

async function openFloat32(file: string, length: number): Promise<UpdateReader> {
  const layout = updateLayout([{ shape: [length], trainable: true }])
  return openUpdate(await openFile(file), layout, { type: 'Float32' })
}

describe('reading a Float32 update from disk', () => {
  it.each([
    { name: 'the whole update', start: 0, count: 1000 },
    { name: 'a slice from the middle', start: 417, count: 100 },
    { name: 'the last value', start: 999, count: 1 },
    { name: 'an empty slice at the end', start: 1000, count: 0 },
  ])('reads $name', async ({ start, count }) => {
    const reader = await openFloat32(path, 1000)
    const into = new Float32Array(count)
    await reader.read(start, into)
    await reader.close()
    expect(into).toEqual(values.subarray(start, start + count))
  })

  it.each([
    { length: 999, said: 'has 4000 bytes; 999 float32 values take 3996' },
    { length: 1001, said: 'has 4000 bytes; 1001 float32 values take 4004' },
  ])('rejects a file of 1000 values when the expected length is $length', async ({ length, said }) => {
    await expect(openFloat32(path, length)).rejects.toThrow(said)
  })

  it.each([
    { start: -1, count: 1 },
    { start: 999, count: 2 },
    { start: 0.5, count: 1 },
  ])('rejects an out-of-range read (count $count, start $start)', async ({ start, count }) => {
    const reader = await openFloat32(path, 1000)
    await expect(reader.read(start, new Float32Array(count))).rejects.toThrow(RangeError)
    await reader.close()
  })

  it('rejects a file that was truncated after opening', async () => {
    const shrinking = join(directory, 'shrinking')
    await writeFile(shrinking, new Uint8Array(8))
    const reader = await openFloat32(shrinking, 2)
    await writeFile(shrinking, new Uint8Array(7))
    await expect(reader.read(0, new Float32Array(2))).rejects.toThrow('end at 7; 8 are needed')
    await reader.close()
  })
})

it('rejects a read past the end of an in-memory source', async () => {
  const source = bytesSource(Uint8Array.of(1, 2, 3))
  const into = new Uint8Array(2)
  await source.read(1, into)
  expect(into).toEqual(Uint8Array.of(2, 3))
  await expect(source.read(2, into)).rejects.toThrow('end at 3; 4 are needed')
})

describe('readTransferConfiguration', () => {
  it('defaults to Float32 uploads and full downloads', () => {
    expect(readTransferConfiguration({})).toEqual({
      upload: { codec: { type: 'Float32' }, errorFeedback: false },
      download: { type: 'Full' },
    })
  })

  it('applies defaults for codec parameters', () => {
    const { upload, download } = readTransferConfiguration({ upload: { codec: { type: 'Int8' } } })
    expect(upload).toEqual({ codec: { type: 'Int8', rank: 16 }, errorFeedback: false })
    expect(download).toEqual({ type: 'Full' })
  })

  it.each([
    {
      name: 'TopK without error feedback',
      value: { upload: { codec: { type: 'TopK' } } },
      said: 'upload.errorFeedback',
    },
    {
      name: 'error feedback with Float32',
      value: { upload: { errorFeedback: true } },
      said: 'upload.errorFeedback',
    },
    {
      name: 'a fraction of 0',
      value: { upload: { codec: { type: 'SparseTernary', fraction: 0 }, errorFeedback: true } },
      said: 'upload.codec.fraction',
    },
    { name: 'an unknown codec', value: { upload: { codec: { type: 'Zip' } } }, said: 'upload.codec.type' },
    { name: 'an unknown field', value: { uplaod: {} }, said: 'uplaod' },
    {
      name: 'a field of another codec',
      value: { upload: { codec: { type: 'Float32', bits: 8 } } },
      said: 'bits',
    },
  ])('rejects $name', ({ value, said }) => {
    expect(() => readTransferConfiguration(value)).toThrow(said)
  })
})
