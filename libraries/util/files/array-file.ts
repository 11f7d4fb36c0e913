// A file of numbers: a line of JSON, padded to a multiple of 8 bytes, and then little-endian arrays.
import { readFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'

import * as z from 'zod'

import { toBytes } from '../typed-arrays.ts'
import { writeDurably } from './durable.ts'
import { retryOnFullDisk } from './reclaim-space.ts'

const Envelope = z.object({ formatVersion: z.literal(1), crc32: z.int(), header: z.unknown() })
const LINE_FEED = 0x0a

/** Treats a damaged file, or one in another format, as absent. */
export async function readArrayFile(
  path: string,
): Promise<{ header: unknown; bytes: Uint8Array } | undefined> {
  try {
    const file = await readFile(path)
    const start = file.indexOf(LINE_FEED) + 1
    const envelope = Envelope.parse(JSON.parse(file.toString('utf8', 0, start)))
    const bytes = file.subarray(start)
    if (crc32(bytes) !== envelope.crc32) return undefined
    return { header: envelope.header, bytes: bytes.byteOffset % 8 === 0 ? bytes : Uint8Array.from(bytes) }
  } catch {
    return undefined
  }
}

export async function writeArrayFile(path: string, header: object, values: ArrayBufferView): Promise<void> {
  const bytes = toBytes(values)
  const line = JSON.stringify({ formatVersion: 1, crc32: crc32(bytes), header })
  const padding = ' '.repeat(7 - (Buffer.byteLength(line) % 8))
  const content = Buffer.concat([Buffer.from(`${line}${padding}\n`), bytes])
  await retryOnFullDisk(() => writeDurably(path, content))
}

export function toFloat64s({ buffer, byteOffset, length }: Uint8Array = new Uint8Array()): Float64Array {
  return new Float64Array(buffer, byteOffset, Math.floor(length / 8))
}
