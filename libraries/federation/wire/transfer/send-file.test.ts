import { randomBytes } from 'node:crypto'
import { mkdtemp, open, rm, writeFile, type FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Pacer } from './pacer.ts'
import { sendFile } from './send-file.ts'

const BYTES = randomBytes(700_001)

let dir: string
let file: FileHandle
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'send-file-'))
  await writeFile(join(dir, 'file'), BYTES)
  file = await open(join(dir, 'file'))
})
afterEach(async () => {
  await file.close()
  await rm(dir, { recursive: true })
})

/** Copies each chunk asynchronously, like a socket. This exposes a sender that reuses its buffer too early. */
class Slow extends Writable {
  readonly pieces: Buffer[] = []
  override _write(piece: Buffer, _encoding: string, done: () => void): void {
    setImmediate(() => {
      this.pieces.push(Buffer.from(piece))
      done()
    })
  }
}

describe('sendFile', () => {
  it.each([
    { start: 0, end: 700_001 },
    { start: 123, end: 124 },
    { start: 262_144, end: 700_000 },
    { start: 5, end: 5 },
  ])('sends bytes $start to $end unchanged', async ({ start, end }) => {
    const outgoing = new Slow()
    let counted = 0
    await sendFile(file, { start, end }, outgoing, {
      onSent: (bytes) => {
        counted += bytes
      },
    })
    expect(Buffer.concat(outgoing.pieces).equals(BYTES.subarray(start, end))).toBe(true)
    expect([counted, outgoing.writableEnded]).toEqual([end - start, false])
  })

  it('splits the file into chunks and reports each chunk to the pacer', async () => {
    const outgoing = new Slow()
    const pacer = new Pacer(2_000_000)
    const waitMs = vi.spyOn(pacer, 'waitMs').mockReturnValue(0)
    await sendFile(file, { start: 0, end: 700_001 }, outgoing, { pacer })
    expect(Buffer.concat(outgoing.pieces).equals(BYTES)).toBe(true)
    expect(waitMs.mock.calls.map(([bytes]) => bytes)).toEqual([250_000, 250_000, 200_001])
  })

  it('rejects if the file is shorter than the range', async () => {
    const sending = sendFile(file, { start: 0, end: 700_002 }, new Slow())
    await expect(sending).rejects.toThrow('the file ends at byte 700001, not at 700002')
  })

  it.each(['before', 'while'] as const)(
    'rejects if the connection closes (%s the file is sent)',
    async (when) => {
      const outgoing = new Writable({ write: () => undefined })
      outgoing.on('error', () => undefined)
      if (when === 'before') outgoing.destroy()
      const sending = sendFile(file, { start: 0, end: 700_001 }, outgoing)
      setImmediate(() => outgoing.destroy())
      await expect(sending).rejects.toThrow()
    },
  )
})
