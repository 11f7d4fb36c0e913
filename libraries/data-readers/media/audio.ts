// A record of a recording holds the model's samples as float32, and then one byte that says how they were fitted.
import { type AudioDescription, type Augmentation, MAX_SAMPLE_RATE } from '#training/data/media.ts'
import { Random } from '#training/random.ts'
import type { Decoded, InputPreprocessor, Measurement } from './preprocessor.ts'
import { countNeeded, resample } from './resample.ts'
import { parseWav } from './wav.ts'
import { corrupt, MediaError } from './errors.ts'
import { DECODER_BYTES, type Recording, skipTags } from './recording.ts'
import { requireFormat } from './sniff.ts'

const ADJUSTMENTS = ['Padded', undefined, 'Cut'] as const

export function createAudioPreprocessor(
  audio: AudioDescription,
  augmentation: Augmentation,
): InputPreprocessor {
  const { sampleRate, samples } = audio
  const { shiftSeconds = 0, gainDecibels = 0 } = augmentation
  const maxShift = Math.min(Math.round(shiftSeconds * sampleRate), samples - 1)
  const isAugmented = maxShift > 0 || gainDecibels > 0
  return {
    id: JSON.stringify(['audio/1', sampleRate, samples]),
    recordBytes: 4 * samples + 1,
    values: samples,
    decode: (bytes) => decodeAudio(bytes, audio),
    measure: (bytes) => measureAudio(bytes, audio),
    toInput(record, into, draw) {
      if (!(into instanceof Float32Array)) throw new TypeError('audio samples need a Float32Array')
      new Uint8Array(into.buffer, into.byteOffset, into.byteLength).set(record.subarray(0, 4 * samples))
      if (draw === undefined || !isAugmented) return
      const random = new Random(draw)
      const values = into.subarray(0, samples)
      shift(values, random.below(2 * maxShift + 1) - maxShift)
      if (gainDecibels > 0) amplify(values, gainDecibels * (random.uint32() / 2 ** 31 - 1))
    },
    getVariant: (draw) => (draw !== undefined && isAugmented ? undefined : 0),
    getAdjustment: (record) => ADJUSTMENTS[record[4 * samples] ?? 1],
  }
}

const READERS: Readonly<Record<string, (file: Buffer) => Promise<Recording>>> = {
  FLAC: async (file) => (await import('./flac.ts')).parseFlac(file),
  MP3: async (file) => (await import('./mp3.ts')).parseMp3(file),
}

async function openRecording(bytes: Uint8Array): Promise<Recording & { readonly decoderBytes: number }> {
  const format = requireFormat(bytes, 'audio')
  const recording = await (READERS[format] ?? parseWav)(skipTags(bytes))
  if (recording.sampleRate === 0 || recording.frames <= 0) throw corrupt(format)
  if (recording.sampleRate > MAX_SAMPLE_RATE)
    throw new MediaError('UnsupportedFormat', `${format} of more than ${MAX_SAMPLE_RATE} Hz; resample it`)
  return { ...recording, decoderBytes: format in READERS ? DECODER_BYTES : 0 }
}

/** Keeps the start of a long recording, and pads the end of a short one with silence. */
async function decodeAudio(bytes: Uint8Array, { sampleRate, samples }: AudioDescription): Promise<Decoded> {
  const file = await openRecording(bytes)
  const length = Math.ceil((file.frames * sampleRate) / file.sampleRate)
  const record = new Uint8Array(4 * samples + 1)
  const kept = new Float32Array(record.buffer, 0, Math.min(length, samples))
  const mono = await file.readMono(countNeeded(kept.length, file.sampleRate, sampleRate))
  resample(mono, file.sampleRate, sampleRate, kept)
  record[4 * samples] = 1 + Math.sign(length - samples)
  const seconds = file.frames / file.sampleRate
  return { record, recording: { sampleRate: file.sampleRate, channels: file.channels, seconds } }
}

async function measureAudio(
  bytes: Uint8Array,
  { sampleRate, samples }: AudioDescription,
): Promise<Measurement> {
  const file = await openRecording(bytes)
  const frames = Math.min(file.frames, countNeeded(samples, file.sampleRate, sampleRate))
  return { workingBytes: 4 * (frames + samples) + file.decoderBytes, seconds: file.frames / file.sampleRate }
}

function shift(values: Float32Array, delay: number): void {
  if (delay >= 0) values.copyWithin(delay, 0).fill(0, 0, delay)
  else values.copyWithin(0, -delay).fill(0, delay)
}

/** Clips at full scale, as a recorder does. */
function amplify(values: Float32Array, decibels: number): void {
  const factor = 10 ** (decibels / 20)
  for (let index = 0; index < values.length; index++)
    values[index] = Math.min(Math.max((values[index] ?? 0) * factor, -1), 1)
}
