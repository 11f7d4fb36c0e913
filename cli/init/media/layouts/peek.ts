import { open } from 'node:fs/promises'

const PEEK_BYTES = 2 ** 16

/** Returns the start and the end of a file, with one character per byte. */
export async function peek(path: string): Promise<string> {
  await using file = await open(path)
  const { size } = await file.stat()
  const read = async (position: number) =>
    (await file.read(Buffer.alloc(Math.min(size, PEEK_BYTES)), { position })).buffer.toString('latin1')
  return (await read(0)) + (await read(Math.max(0, size - PEEK_BYTES)))
}
