// Reads WAV files: PCM of 8 to 32 bits and float of 32 or 64, also as WAVE_FORMAT_EXTENSIBLE and RF64.
import { MediaError, corrupt } from './errors.ts'
import { MAX_AMPLITUDE, type Recording } from './recording.ts'

type ReadSample = (data: Buffer, at: number) => number

const PCM = 1
const FLOAT = 3
const EXTENSIBLE = 0xfffe
/** By encoding and bytes per sample. Fewer valid bits are left-aligned, so they need no case. */
const READERS: Record<number, Record<number, ReadSample>> = {
  [PCM]: {
    1: (data, at) => (data.readUInt8(at) - 128) / 2 ** 7,
    2: (data, at) => data.readInt16LE(at) / 2 ** 15,
    3: (data, at) => data.readIntLE(at, 3) / 2 ** 23,
    4: (data, at) => data.readInt32LE(at) / 2 ** 31,
  },
  [FLOAT]: { 4: (data, at) => data.readFloatLE(at), 8: (data, at) => data.readDoubleLE(at) },
}
const CODECS: Record<number, string> = {
  2: 'ADPCM',
  6: 'A-law',
  7: 'µ-law',
  17: 'ADPCM',
  49: 'GSM',
  85: 'MP3',
}
/** A recorder that writes to a pipe cannot know the size, and declares about 2 or 4 GiB. */
const STREAMED_SIZE = 0x7fff0000

export function parseWav(file: Buffer): Recording {
  const { format, data } = findChunks(file)
  const { sampleRate, channels, sampleBytes, read } = parseFormat(format)
  const frames = Math.floor(data.length / (channels * sampleBytes))
  if (frames === 0) throw new MediaError('Corrupt', 'WAV without samples')
  const readMono = (count: number): Float32Array => {
    const mono = new Float32Array(Math.min(count, frames))
    for (let frame = 0, at = 0; frame < mono.length; frame++) {
      let sum = 0
      for (let channel = 0; channel < channels; channel++, at += sampleBytes) sum += read(data, at)
      if (!(Math.abs(sum) <= MAX_AMPLITUDE * channels))
        throw new MediaError('Corrupt', 'float WAV with samples that are NaN or far outside -1 to 1')
      mono[frame] = sum / channels
    }
    return mono
  }
  return { sampleRate, channels, frames, readMono }
}

function findChunks(file: Buffer): { format: Buffer; data: Buffer } {
  const [FORMAT, SIZES, DATA] = ['fmt ', 'ds64', 'data'].map((name) => Buffer.from(name).readUInt32LE())
  let format: Buffer | undefined
  let longSize: number | undefined
  for (let at = 12; at + 8 <= file.length;) {
    const name = file.readUInt32LE(at)
    const size = file.readUInt32LE(at + 4)
    const start = at + 8
    if (name === DATA && format) return { format, data: sliceData(file, start, longSize ?? size) }
    if (name === FORMAT) format = file.subarray(start, start + size)
    if (name === SIZES && start + 16 <= file.length) longSize = Number(file.readBigUInt64LE(start + 8))
    // Some writers omit the zero that pads a chunk of odd size.
    at = start + size + Number(size % 2 === 1 && !isChunk(file, start + size))
  }
  throw corrupt('WAV')
}

/** Whether a chunk's printable name is at this offset, and no other starts one byte later. */
function isChunk(file: Buffer, at: number): boolean {
  const text = file.toString('latin1', at, at + 8)
  if (text.length < 8 || !/^[!-~][ -~]{3}/.test(text) || /^.(data|fmt )/.test(text)) return false
  return text.startsWith('data') || at + 8 + file.readUInt32LE(at + 4) <= file.length
}

function sliceData(file: Buffer, start: number, size: number): Buffer {
  // A recorder that was interrupted leaves a size of 0, with samples instead of another chunk after it.
  const isUnfinished = size === 0 && (file.readUInt32LE(4) + 8 !== file.length || !isChunk(file, start))
  if (isUnfinished || size >= STREAMED_SIZE) return file.subarray(start)
  if (start + size > file.length) throw corrupt('WAV')
  return file.subarray(start, start + size)
}

function parseFormat(format: Buffer) {
  if (format.length < 16) throw corrupt('WAV')
  const tag = format.readUInt16LE(0)
  const channels = format.readUInt16LE(2)
  const sampleRate = format.readUInt32LE(4)
  const frameBytes = format.readUInt16LE(12)
  const sampleBytes = Math.ceil(format.readUInt16LE(14) / 8)
  const encoding = tag === EXTENSIBLE && format.length >= 26 ? format.readUInt16LE(24) : tag
  const read = findReader(encoding, sampleBytes)
  if (channels === 0 || sampleRate === 0) throw corrupt('WAV')
  if (frameBytes !== channels * sampleBytes)
    throw new MediaError('Corrupt', 'WAV whose block size contradicts its channels and bits; convert it')
  return { sampleRate, channels, sampleBytes, read }
}

function findReader(encoding: number, sampleBytes: number): ReadSample {
  const readers = READERS[encoding]
  if (!readers)
    throw new MediaError('UnsupportedFormat', `${CODECS[encoding] ?? 'compressed'} WAV; convert it to PCM`)
  const read = readers[sampleBytes]
  if (!read) throw new MediaError('BitDepth', 'WAV that is neither PCM of 8 to 32 bits nor float of 32 or 64')
  return read
}
