// Writes images and recordings, for contact sheets, examples and tests.
import { deflateSync } from 'node:zlib'

import type { Pixels } from './pixels.ts'
import { PNG_SIGNATURE, writeChunk } from './png.ts'
import { loadSharp } from './sharp.ts'

export function encodePng({ height, width, channels, data }: Pixels<Uint8Array>): Buffer {
  const header = Buffer.alloc(13)
  header.writeUInt32BE(width)
  header.writeUInt32BE(height, 4)
  header.set([8, channels === 1 ? 0 : 2], 8)
  const length = width * channels
  // Each row starts with its filter type, 0.
  const rows = new Uint8Array(height * (1 + length))
  for (let row = 0; row < height; row++)
    rows.set(data.subarray(row * length, (row + 1) * length), row * (1 + length) + 1)
  const chunks = { IHDR: header, IDAT: deflateSync(rows), IEND: new Uint8Array() }
  return Buffer.concat([
    PNG_SIGNATURE,
    ...Object.entries(chunks).map(([type, body]) => writeChunk(type, body)),
  ])
}

export async function encodeJpeg(
  { height, width, channels, data }: Pixels<Uint8Array>,
  quality = 90,
): Promise<Buffer> {
  const sharp = await loadSharp()
  return sharp(data, { raw: { height, width, channels } }).jpeg({ quality }).toBuffer()
}

/** Writes mono 16-bit PCM. Samples are clipped to −1…1. */
export function encodeWav(samples: Float32Array, sampleRate: number): Buffer {
  const file = Buffer.alloc(44 + 2 * samples.length)
  file.write('RIFF....WAVEfmt ')
  file.writeUInt32LE(file.length - 8, 4)
  file.writeUInt32LE(16, 16) // size of the format chunk
  file.writeUInt16LE(1, 20) // PCM
  file.writeUInt16LE(1, 22) // channels
  file.writeUInt32LE(sampleRate, 24)
  file.writeUInt32LE(2 * sampleRate, 28) // bytes per second
  file.writeUInt16LE(2, 32) // bytes per frame
  file.writeUInt16LE(16, 34) // bits per sample
  file.write('data', 36)
  file.writeUInt32LE(2 * samples.length, 40)
  samples.forEach((sample, index) => {
    file.writeInt16LE(Math.min(Math.max(Math.round(sample * 32768), -32768), 32767), 44 + 2 * index)
  })
  return file
}
