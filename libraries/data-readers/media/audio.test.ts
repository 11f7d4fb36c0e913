import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'

import type { Augmentation } from '#training/data/media.ts'
import { encodeWav } from './encode.ts'
import { createPreprocessor } from './media.ts'

const { resampled } = JSON.parse(
  readFileSync(new URL('testdata/expected.json', import.meta.url), 'utf8'),
) as {
  resampled: { from: number; to: number; source: string; samples: string }[]
}

const toBytes = (values: ArrayBufferView): Buffer => Buffer.from(values.buffer)

function chunk(name: string, body: Uint8Array, size = body.length): Buffer {
  return Buffer.concat([
    Buffer.from(name),
    toBytes(Uint32Array.of(size)),
    body,
    Buffer.alloc(body.length % 2),
  ])
}

function format({ tag = 1, channels = 1, bits = 16, rate = 8000, isExtensible = false } = {}): Buffer {
  const words = [isExtensible ? 0xfffe : tag, channels, rate, rate >> 16, 0, 0, (channels * bits) / 8, bits]
  const extension = isExtensible ? [22, bits, 0, 0, tag, 0, 0, 0, 0, 0, 0, 0] : []
  return chunk('fmt ', toBytes(Uint16Array.from([...words, ...extension])))
}

const riff = (...chunks: Buffer[]): Buffer => chunk('RIFF', Buffer.concat([Buffer.from('WAVE'), ...chunks]))
const wav = (fields: Parameters<typeof format>[0], data: ArrayBufferView): Buffer =>
  riff(format(fields), chunk('data', toBytes(data)))

async function load(file: Uint8Array, samples: number, sampleRate = 8000, augmentation: Augmentation = {}) {
  const preprocessor = createPreprocessor({ audio: { sampleRate, samples } }, augmentation)
  const { record, recording } = await preprocessor.decode(file)
  const getValues = (draw?: number): number[] => {
    const into = new Float32Array(samples + 2).fill(9)
    preprocessor.toInput(record, into.subarray(1), draw)
    expect([into[0], into.at(-1)]).toEqual([9, 9])
    return [...into.subarray(1, -1)]
  }
  return { getValues, recording, adjustment: preprocessor.getAdjustment(record) }
}

const SAMPLES = [-1, 0.5, 0.25]
const PCM16 = Int16Array.of(-32768, 16384, 8192)
const PCM24 = Uint8Array.of(0, 0, 0x80, 0, 0, 0x40, 0, 0, 0x20)
const withSize = (size: number): Buffer => riff(format(), chunk('data', toBytes(PCM16), size))

describe('a WAV file', () => {
  it.each([
    ['8-bit PCM', wav({ bits: 8 }, Uint8Array.of(0, 192, 160))],
    ['16-bit PCM', encodeWav(Float32Array.from(SAMPLES), 8000)],
    ['24-bit PCM', wav({ bits: 24 }, PCM24)],
    ['32-bit PCM', wav({ bits: 32 }, Int32Array.of(-(2 ** 31), 2 ** 30, 2 ** 29))],
    ['float32', wav({ tag: 3, bits: 32 }, Float32Array.from(SAMPLES))],
    ['float64', wav({ tag: 3, bits: 64 }, Float64Array.from(SAMPLES))],
    ['extensible PCM', wav({ bits: 24, isExtensible: true }, PCM24)],
    ['extensible float', wav({ tag: 3, bits: 32, isExtensible: true }, Float32Array.from(SAMPLES))],
    [
      'three channels',
      wav({ tag: 3, bits: 32, channels: 3 }, Float32Array.of(-1, -1, -1, 1, 0.5, 0, 0, 0, 0.75)),
    ],
    [
      'chunks of odd length around the data',
      riff(
        chunk('JUNK', Buffer.alloc(3)),
        format(),
        chunk('data', toBytes(PCM16)),
        chunk('LIST', Buffer.alloc(5)),
      ),
    ],
    [
      'a chunk of odd length without its padding',
      riff(format(), chunk('LIST', Buffer.alloc(5)).subarray(0, -1), chunk('data', toBytes(PCM16))),
    ],
    [
      'padding that is not zero',
      riff(format(), chunk('LIST', Buffer.from('abcdef'), 5), chunk('data', toBytes(PCM16))),
    ],
    ['a data size of 0 in a finished file', withSize(0)],
    ["ffmpeg's streamed size", withSize(0xffffffff)],
    ["SoX's streamed size", withSize(0x7ffff000)],
    ['the sizes of an unfinished file', Buffer.concat([wav({}, new Uint8Array()), toBytes(PCM16)])],
    [
      'RF64 sizes',
      Buffer.concat([
        Buffer.from('RF64\xff\xff\xff\xffWAVE', 'latin1'),
        chunk('ds64', toBytes(BigUint64Array.of(0n, 6n, 3n))),
        format(),
        chunk('data', toBytes(PCM16), 0xffffffff),
        chunk('LIST', Buffer.alloc(4)),
      ]),
    ],
  ])('is read with %s', async (_, file) => {
    const { getValues, adjustment } = await load(file, 3)
    expect([getValues(), adjustment]).toEqual([SAMPLES, undefined])
  })

  it.each([
    { samples: 2, values: [-1, 0.5], expected: 'Cut' },
    { samples: 5, values: [...SAMPLES, 0, 0], expected: 'Padded' },
  ])('is marked $expected for a model of $samples samples', async ({ samples, values, expected }) => {
    const { getValues, adjustment, recording } = await load(wav({}, PCM16), samples)
    expect([getValues(), adjustment]).toEqual([values, expected])
    expect(recording).toEqual({ sampleRate: 8000, channels: 1, seconds: 3 / 8000 })
  })

  it.each(resampled)(
    'is resampled from $from to $to Hz as SciPy does',
    async ({ from, to, source, samples }) => {
      const file = wav({ rate: from }, new Uint8Array(Buffer.from(source, 'base64')))
      const expected = new Float32Array(new Uint8Array(Buffer.from(samples, 'base64')).buffer)
      const whole = await load(file, expected.length, to)
      expect(whole.adjustment).toBeUndefined()
      const errors = whole.getValues().map((value, at) => Math.abs(value - expected[at]!))
      expect(Math.max(...errors)).toBeLessThan(1e-6)
      expect((await load(file, 10, to)).getValues()).toEqual(whole.getValues().slice(0, 10))
    },
  )

  it.each([
    ['MP3', Buffer.from('ID3\x04'), 'truncated or corrupt MP3'],
    ['FLAC', Buffer.from('fLaC'), 'truncated or corrupt FLAC'],
    ['Ogg', Buffer.from('OggS'), 'Ogg is not supported'],
    ['text', Buffer.from('hello'), 'not a WAV, FLAC or MP3 file'],
    ['µ-law', wav({ tag: 7, bits: 8 }, PCM24), 'µ-law WAV; convert it to PCM'],
    ['float16', wav({ tag: 3 }, PCM16), 'neither PCM of 8 to 32 bits nor float'],
    ['truncated data', withSize(8), 'truncated or corrupt WAV'],
    ['no channels', wav({ channels: 0 }, PCM16), 'truncated or corrupt WAV'],
    ['a wrong block size', wav({ bits: 12, channels: 2 }, PCM16), 'block size contradicts'],
    ['a rate of 0', wav({ rate: 0 }, PCM16), 'truncated or corrupt WAV'],
    ['a huge rate', wav({ rate: 1e9 }, PCM16), 'more than 384000 Hz'],
    ['no samples', riff(format(), chunk('data', Buffer.alloc(0)), chunk('LIST', PCM24)), 'without samples'],
    ['NaN', wav({ tag: 3, bits: 32 }, Float32Array.of(NaN)), 'NaN or far outside'],
    ['floats on an integer scale', wav({ tag: 3, bits: 32 }, Float32Array.of(9000)), 'NaN or far outside'],
  ])('is rejected by name: %s', async (_, file, message) => {
    await expect(load(file, 3)).rejects.toMatchObject({
      name: 'MediaError',
      message: expect.stringContaining(message) as string,
    })
  })

  it('is rejected with a MediaError wherever it is cut off', async () => {
    const file = wav({ isExtensible: true }, PCM16)
    for (let length = 0; length < file.length; length++)
      await expect(load(file.subarray(0, length), 3)).rejects.toMatchObject({ name: 'MediaError' })
  })

  it('is measured from its header', async () => {
    const preprocessor = createPreprocessor({ audio: { sampleRate: 8000, samples: 2 } })
    expect(await preprocessor.measure(wav({}, PCM16))).toEqual({ workingBytes: 16, seconds: 3 / 8000 })
  })
})

describe('audio augmentation', () => {
  const DRAWS = Array.from({ length: 100 }, (_, draw) => draw)

  it('shifts in both directions and fills with silence', async () => {
    const { getValues } = await load(wav({}, PCM16), 3, 8000, { shiftSeconds: 1 / 8000 })
    const outcomes = new Set(DRAWS.map((draw) => getValues(draw).join()))
    expect(outcomes).toEqual(new Set(['0,-1,0.5', '-1,0.5,0.25', '0.5,0.25,0']))
    expect(getValues()).toEqual(SAMPLES)
  })

  it('changes the level within its range, and clips', async () => {
    const { getValues } = await load(wav({}, PCM16), 3, 8000, { gainDecibels: 6 })
    const decibels = DRAWS.map((draw) => Math.round(20 * Math.log10(getValues(draw)[2]! / 0.25)))
    expect([Math.min(...decibels), Math.max(...decibels)]).toEqual([-6, 6])
    expect(Math.min(...DRAWS.flatMap(getValues))).toBe(-1)
  })

  it.each([
    [{}, 0],
    [{ gainDecibels: 1 }, undefined],
    [{ shiftSeconds: 1 }, undefined],
  ])('gives a draw with %o the variant %s', (augmentation, variant) => {
    const preprocessor = createPreprocessor({ audio: { sampleRate: 8000, samples: 3 } }, augmentation)
    expect([preprocessor.getVariant(1), preprocessor.getVariant(undefined)]).toEqual([variant, 0])
  })
})
