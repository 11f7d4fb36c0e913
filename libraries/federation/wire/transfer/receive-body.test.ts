import { mkdtemp, open, readFile, rm, type FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Float32Scan, UpdateCheck } from '#federation/aggregation/check-update.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import { receiveBody, type BodyEnd } from './receive-body.ts'

let directory: string
let path: string
let file: FileHandle
let check: UpdateCheck
let counted: number
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-body-'))
  path = join(directory, 'update')
  file = await open(path, 'w+')
  check = new UpdateCheck(new Float32Scan(referenceKernels))
  counted = 0
})
afterEach(async () => {
  await file.close()
  await rm(directory, { recursive: true, force: true })
})

const bytes = (length: number): Buffer => Buffer.from(Uint8Array.from({ length }, (_, i) => (i * 7) % 120))

async function receive(body: PassThrough, room = 1e9): Promise<BodyEnd> {
  const onBytes = (count: number): void => {
    counted += count
  }
  return receiveBody(body, { file, check, room, onBytes })
}

describe('receiveBody', () => {
  it.each([
    { name: 'zero bytes', length: 0, piece: 1 },
    { name: 'a few bytes', length: 10, piece: 3 },
    { name: 'more chunks than one batch', length: 3_000, piece: 1 },
    { name: 'more bytes than one batch', length: 5_000_000, piece: 65_536 },
    { name: 'chunks larger than a batch', length: 5_000_000, piece: 1_500_000 },
  ])('writes and validates the body ($name)', async ({ length, piece }) => {
    const body = new PassThrough()
    const all = bytes(length)
    const received = receive(body)
    for (let at = 0; at < length; at += piece) {
      if (!body.write(all.subarray(at, at + piece)))
        await new Promise((resolve) => body.once('drain', resolve))
    }
    body.end()
    expect(await received).toBe('whole')
    expect((await readFile(path)).equals(all)).toBe(true)
    expect([check.size, counted]).toEqual([length, length])
  })

  it('frees written chunks but leaves shared buffers intact', async () => {
    const own = new Uint8Array(1_000)
    const shared = new Uint8Array(1_000)
    const body = new PassThrough()
    const received = receive(body)
    body.write(Buffer.from(own.buffer))
    body.end(Buffer.from(shared.buffer, 0, 500))
    expect(await received).toBe('whole')
    expect([own.byteLength, shared.byteLength]).toEqual([0, 1_000])
  })

  it('writes and validates the bytes received before a disconnect', async () => {
    const body = new PassThrough()
    const received = receive(body)
    body.write(bytes(1_000))
    await new Promise((resolve) => setImmediate(resolve))
    body.destroy(new Error('gone'))
    expect(await received).toBe('interrupted')
    expect([(await readFile(path)).length, check.size]).toEqual([1_000, 1_000])
  })

  it('reports an already destroyed body as interrupted', async () => {
    const body = new PassThrough()
    body.on('error', () => undefined)
    body.destroy(new Error('gone'))
    await new Promise((resolve) => setImmediate(resolve))
    expect(await receive(body)).toBe('interrupted')
  })

  it('writes a partial batch when the body stalls', async () => {
    const body = new PassThrough()
    const received = receive(body)
    body.write(bytes(100))
    while ((await readFile(path)).length < 100) await new Promise((resolve) => setImmediate(resolve))
    body.end()
    expect(await received).toBe('whole')
  })

  it('stops before the chunk that exceeds the size limit', async () => {
    const body = new PassThrough()
    const received = receive(body, 150)
    body.write(bytes(100))
    body.write(bytes(100))
    expect(await received).toBe('tooLong')
    expect([(await readFile(path)).length, check.size, body.destroyed]).toEqual([100, 100, false])
  })

  it('rejects and truncates the file when a background fsync fails', async () => {
    file.datasync = async () => Promise.reject(new Error('EIO'))
    const body = new PassThrough()
    const received = receive(body)
    body.end(bytes(5_000_000))
    await expect(received).rejects.toThrow('EIO')
    expect((await readFile(path)).length).toBe(0)
  })

  it('rejects when a write fails', async () => {
    await file.close()
    file = await open(path, 'r')
    const body = new PassThrough()
    const received = receive(body)
    body.end(bytes(100))
    await expect(received).rejects.toThrow('EBADF')
  })
})
