// What the reader of each audio format returns, and what the compressed formats share.
import { corrupt } from './errors.ts'

export interface Recording {
  readonly sampleRate: number
  readonly channels: number
  /** Length in samples of one channel. */
  readonly frames: number
  /** Returns at most `count` frames from the start, as the mean of the channels. */
  readMono(count: number): Float32Array | Promise<Float32Array>
}

interface Block {
  readonly channelData: readonly Float32Array[]
  readonly samplesDecoded: number
  readonly errors: readonly unknown[]
}

const MAX_TAGS = 8
/** The memory of a decoder in WebAssembly. */
export const DECODER_BYTES = 16 * 2 ** 20
/** Float samples may overshoot 1, but not as far as those that are damaged or were stored on an integer scale. */
export const MAX_AMPLITUDE = 16

/** Returns the file without the ID3 tags at its start. Their size has 7 bits in each byte. */
export function skipTags(bytes: Uint8Array): Buffer {
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  let at = 0
  for (let tag = 0; tag < MAX_TAGS && file.toString('latin1', at, at + 3) === 'ID3'; tag++)
    at += 10 + file.subarray(at + 6, at + 10).reduce((size, byte) => size * 128 + (byte & 127), 0)
  return file.subarray(at)
}

/** Decodes only as many packets as `count` frames need, so that a small file cannot unpack to hours of samples. */
export async function decodeMono<Packet>(
  format: string,
  packets: Iterable<Packet>,
  decode: (packet: Packet) => Block | Promise<Block>,
  count: number,
): Promise<Float32Array> {
  const mono = new Float32Array(count)
  let filled = 0
  try {
    for (const packet of packets) {
      const { channelData, samplesDecoded, errors } = await decode(packet)
      if (errors.length > 0) throw corrupt(format)
      const part = mono.subarray(filled, filled + samplesDecoded)
      mix(channelData, part)
      filled += part.length
      if (filled === count) break
    }
  } catch {
    // A damaged packet can also trap the decoder, which is then discarded with its memory.
    throw corrupt(format)
  }
  if (filled === 0) throw corrupt(format)
  return mono.subarray(0, filled)
}

function mix(channelData: Block['channelData'], part: Float32Array): void {
  for (const channel of channelData)
    for (let at = 0; at < part.length; at++)
      part[at] = (part[at] as number) + (channel[at] as number) / channelData.length
}
