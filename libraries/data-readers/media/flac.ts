// Reads FLAC files (RFC 9639) with libFLAC. The frames are found here, because the package's own search loses the last
// frame of many valid files.
import { FLACDecoder } from '@wasm-audio-decoders/flac'

import { sumBy } from '#util/sum.ts'
import { decodeMono, type Recording } from './recording.ts'
import { corrupt } from './errors.ts'

/** The signature, a block header, and the STREAMINFO block. */
const HEADER_BYTES = 42
/** The block header of STREAMINFO: type 0 and 34 bytes. */
const STREAMINFO = 34
const LAST_BLOCK = 0x80
const MIN_FRAME_BYTES = 9
/** Uncompressed, the largest frame has 65,535 samples of 32 bits in 8 channels. */
const MAX_FRAME_BYTES = 2 ** 21 + 2 ** 14
const CRC_16 = Uint16Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 8
  for (let bit = 0; bit < 8; bit++) crc = (crc << 1) ^ (crc & 0x8000 ? 0x8005 : 0)
  return crc
})

export function parseFlac(file: Buffer): Recording {
  if (file.length < HEADER_BYTES || (file.readUInt32BE(4) & 0x7fffffff) !== STREAMINFO) throw corrupt('FLAC')
  const packed = file.readUInt32BE(18)
  const sampleRate = packed >>> 12
  const channels = ((packed >> 9) & 7) + 1
  const bits = ((packed >> 4) & 31) + 1
  const declared = (packed & 15) * 2 ** 32 + file.readUInt32BE(22)
  const audio = skipMetadata(file)
  // An encoder that writes to a pipe cannot declare the length.
  const frames = declared || sumBy(splitFrames(audio), countSamples)
  const readMono = async (count: number): Promise<Float32Array> => {
    const decoder = new FLACDecoder()
    await decoder.ready
    const decode = async (frame: Uint8Array) => {
      const block = await decoder.decodeFrames([frame])
      if (block.samplesDecoded === 0 || block.bitDepth !== bits || block.sampleRate !== sampleRate)
        throw corrupt('FLAC')
      return block
    }
    const mono = await decodeMono('FLAC', splitFrames(audio), decode, Math.min(count, frames))
    if (mono.length < Math.min(count, declared)) throw corrupt('FLAC')
    // The package divides by the largest sample, and WAV readers by one more. Rounding restores the exact integers.
    const scale = 2 ** (bits - 1)
    return mono.map((value) => Math.round(value * (scale - 1) * channels) / (scale * channels))
  }
  return { sampleRate, channels, frames, readMono }
}

function skipMetadata(file: Buffer): Buffer {
  for (let at = 4; at + 4 <= file.length;) {
    const isLast = (file[at] as number) >= LAST_BLOCK
    at += 4 + file.readUIntBE(at + 1, 3)
    if (isLast) return file.subarray(at)
  }
  throw corrupt('FLAC')
}

/** An uncommon block size follows the frame's number, whose first byte gives its length as in UTF-8. */
function countSamples(frame: Buffer): number {
  const code = frame.readUInt8(2) >> 4
  if (code > 7) return 2 ** code
  if (code < 6) return code === 1 ? 192 : 144 * 2 ** code
  const at = 4 + Math.max(1, Math.clz32(~frame.readUInt8(4) << 24))
  return frame.subarray(at, at + code - 5).reduce((size, byte) => size * 256 + byte, 0) + 1
}

/** A frame has no length. It ends where its checksum fits and the next header, a tag or the end follows. */
function* splitFrames(audio: Buffer): Generator<Buffer> {
  let start = 0
  let crc = 0
  for (let end = 1; end <= audio.length && end - start <= MAX_FRAME_BYTES; end++) {
    crc = ((crc << 8) & 0xffff) ^ (CRC_16[(crc >> 8) ^ (audio[end - 1] as number)] as number)
    if (crc !== 0 || end - start < MIN_FRAME_BYTES || !isBoundary(audio, end)) continue
    yield audio.subarray(start, end)
    start = end
  }
}

/** All headers have the same sync code, sample rate and sample size. */
function isBoundary(audio: Buffer, at: number): boolean {
  if (at + 4 > audio.length) return at === audio.length
  const next = audio.readUInt32BE(at)
  const text = audio.toString('latin1', at, at + 8)
  const isTag = text === 'APETAGEX' || (text.startsWith('TAG') && audio.length - at === 128)
  return isTag || ((next ^ audio.readUInt32BE(0)) & 0xffff0f0f) === 0
}
