// Compares FLAC, MP3 and BMP with what soundfile and Pillow read. See testdata/make_codecs.py.
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

import { decodeImage } from './decode-image.ts'
import { createPreprocessor } from './media.ts'

const SAMPLES = 4200
const read = (name: string): Buffer => readFileSync(new URL(`testdata/${name}`, import.meta.url))
const withTags = (file: Buffer): Buffer =>
  Buffer.concat([
    Buffer.from('ID3\x03\0\0\0\0\x02\0'),
    Buffer.alloc(256),
    file,
    Buffer.from('TAG'.padEnd(128)),
  ])

async function decode(file: Buffer, sampleRate = 16_000, samples = SAMPLES) {
  const preprocessor = createPreprocessor({ audio: { sampleRate, samples } })
  const { record } = await preprocessor.decode(file)
  return {
    values: new Float32Array(record.buffer, 0, samples),
    adjustment: preprocessor.getAdjustment(record),
  }
}

it.each([
  ['stereo.flac', 16_000, 0],
  ['stereo.mp3', 44_100, 1e-5],
  ['mono.mp3', 16_000, 1e-5],
])(
  '%s has the samples and the length that soundfile reads, also with tags',
  async (name, rate, tolerance) => {
    const expected = (await decode(read(`${name}.wav`), rate)).values
    for (const file of [read(name), withTags(read(name))]) {
      const { values, adjustment } = await decode(file, rate)
      expect(Math.max(...values.map((value, at) => Math.abs(value - expected[at]!)))).toBeLessThanOrEqual(
        tolerance,
      )
      expect(adjustment).toBeUndefined()
    }
  },
)

it('rejects a damaged FLAC file only if the model needs the damaged part', async () => {
  const cut = read('stereo.flac').subarray(0, -3)
  await expect(decode(cut)).rejects.toThrow('truncated or corrupt FLAC')
  expect((await decode(cut, 16_000, 100)).adjustment).toBe('Cut')
})

it('reads a FLAC file that does not declare its length', async () => {
  expect(await decode(read('stereo.flac').fill(0, 22, 26))).toEqual(await decode(read('stereo.flac')))
})

it.each(['palette.bmp', '16-bits.bmp', 'long-header.bmp'])(
  '%s has the pixels that Pillow reads',
  async (name) => {
    expect(await decodeImage(read(name))).toEqual(await decodeImage(read(`${name}.png`)))
  },
)

it('rejects a BMP file that declares too many pixels', async () => {
  await expect(decodeImage(read('palette.bmp').fill(0x10, 18, 26))).rejects.toMatchObject({
    reason: 'TooLarge',
  })
})
