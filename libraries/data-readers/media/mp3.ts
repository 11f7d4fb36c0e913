// Reads MP3 files with mpg123. The frames' headers are read here, because the length must be known without decoding.
import { MPEGDecoder } from 'mpg123-decoder'

import { sumBy } from '#util/sum.ts'
import { decodeMono, type Recording, MAX_AMPLITUDE } from './recording.ts'
import { corrupt } from './errors.ts'

/** Of layer III, in kbit/s. The free format, whose frames state no size, is not read. */
const BIT_RATES = {
  first: [0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320],
  later: [0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160],
}
const BYTES_PER_KILOBIT = 125
const SAMPLE_RATES = [44_100, 48_000, 32_000]
/** By the version's code: MPEG 2.5, reserved, MPEG 2 and MPEG 1. */
const RATE_FACTORS = [0.25, 0, 0.5, 1]

interface Frame {
  readonly start: number
  readonly end: number
  readonly sampleRate: number
  readonly channels: number
  readonly samples: number
}

export function parseMp3(file: Buffer): Recording {
  const [first] = listFrames(file)
  if (!first) throw corrupt('MP3')
  const { sampleRate, channels, samples } = first
  const frames = sumBy(listFrames(file), () => samples) - countPadding(file, first)
  const readMono = async (count: number): Promise<Float32Array> => {
    const decoder = new MPEGDecoder()
    await decoder.ready
    // After an error the package tries again, without end if the error remains.
    Object.assign(Reflect.get(decoder, '_common') as object, { addError: fail })
    const decode = ({ start, end }: Frame) => decoder.decode(file.subarray(start, end))
    const mono = await decodeMono('MP3', listFrames(file), decode, Math.min(count, frames))
    return mono.every((value) => Math.abs(value) <= MAX_AMPLITUDE) ? mono : fail()
  }
  return { sampleRate, channels, frames, readMono }
}

function fail(): never {
  throw corrupt('MP3')
}

/** Skips tags and other bytes between frames, as players do. After such bytes, only two headers in a row count. */
function* listFrames(file: Buffer): Generator<Frame> {
  let last: Frame | undefined
  for (let at = 0; at < file.length;) {
    const frame = readHeader(file, at)
    const neighbor = last?.end === at ? last : frame && readHeader(file, frame.end)
    if (!frame || frame.sampleRate !== neighbor?.sampleRate) {
      at += 1
      continue
    }
    if (frame.sampleRate !== (last ?? frame).sampleRate) fail()
    yield frame
    last = frame
    at = frame.end
  }
}

function readHeader(file: Buffer, start: number): Frame | undefined {
  if (file[start] !== 0xff || start + 4 > file.length) return undefined
  const header = file.readUInt32BE(start)
  const isLayer3 = (header & 0xe60000) === 0xe20000
  if (!isLayer3) return undefined
  const factor = RATE_FACTORS[(header >> 19) & 3] as number
  const [samples, bitRates] = factor === 1 ? [1152, BIT_RATES.first] : [576, BIT_RATES.later]
  const bitRate = bitRates[(header >> 12) & 15]
  const sampleRate = factor * Number(SAMPLE_RATES[(header >> 10) & 3])
  if (!bitRate || !sampleRate) return undefined
  const padding = (header >> 9) & 1
  const isMono = ((header >> 6) & 3) === 3
  const end = start + Math.floor((BYTES_PER_KILOBIT * samples * bitRate) / sampleRate) + padding
  return end > file.length ? undefined : { start, end, sampleRate, samples, channels: isMono ? 1 : 2 }
}

/** An encoder's first frame may have no audio, but the numbers of samples that it added at both ends. */
function countPadding(file: Buffer, { start, end, samples }: Frame): number {
  const at = /Xing|Info/.exec(file.toString('latin1', start, start + 42))?.index
  if (at === undefined) return 0
  const flags = file[start + at + 7] as number
  const fields = [4, 4, 100, 4].reduce((bytes, size, bit) => bytes + size * ((flags >> bit) & 1), 0)
  const offset = start + at + 8 + fields + 21
  const packed = offset + 3 <= end ? file.readUIntBE(offset, 3) : 0
  return samples + (packed >> 12) + (packed & 0xfff)
}
