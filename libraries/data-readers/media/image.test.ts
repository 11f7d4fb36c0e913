import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'

import { prepareForServing } from '#training/data/data.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { type Augmentation, ImageDescription } from '#training/data/media.ts'
import * as ort from '#training/onnx/onnx-runtime.ts'
import { Random } from '#training/random.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'
import { decodeImage } from './decode-image.ts'
import { encodeJpeg, encodePng, encodeWav } from './encode.ts'
import { readJpegFrame } from './jpeg.ts'
import { createMaskPreprocessor, createPreprocessor } from './media.ts'
import { findChunk, writeChunk } from './png.ts'
import type { Preprocessor } from './preprocessor.ts'

interface Recorded {
  file: string
  image: Partial<ImageDescription>
  pixels: string
}

const read = (file: string): Buffer => readFileSync(join(import.meta.dirname, 'testdata', file))
const EXPECTED = JSON.parse(read('expected.json').toString()) as {
  images: Recorded[]
  masks: Recorded[]
  normalized: { file: string; image: object; tensor: string }
}
const fromBase64 = (text: string): ArrayBuffer => new Uint8Array(Buffer.from(text, 'base64')).buffer

const DEFAULTS = {
  height: 8,
  width: 8,
  channels: 3,
  layout: 'ChannelsLast',
  interpolation: 'Bilinear',
  bitDepth: 8,
}
const anImage = (fields: Partial<ImageDescription> = {}) => ImageDescription.parse({ ...DEFAULTS, ...fields })

function toValues(preprocessor: Preprocessor, record: Uint8Array, draw?: number): number[] {
  const into = new Float32Array(preprocessor.values + 1).fill(-1)
  // Records from a cache may be at any offset.
  preprocessor.toInput(Uint8Array.from([0, ...record]).subarray(1), into, draw)
  expect(into.at(-1)).toBe(-1)
  return [...into.subarray(0, -1)]
}

async function load(preprocessor: Preprocessor, bytes: Uint8Array, draw?: number): Promise<number[]> {
  const { record } = await preprocessor.decode(bytes)
  expect(record).toHaveLength(preprocessor.recordBytes)
  return toValues(preprocessor, record, draw)
}

const toPlanes = (values: readonly number[], channels: number): number[] =>
  Array.from({ length: channels }, (_, plane) => values.filter((_, at) => at % channels === plane)).flat()

describe('an image', () => {
  it.each(EXPECTED.images)("has torchvision's pixels: $file as $image", async ({ file, image, pixels }) => {
    const expected = [...new (image.bitDepth === 16 ? Uint16Array : Uint8Array)(fromBase64(pixels))]
    expect(await load(createPreprocessor({ image: anImage(image) }), read(file))).toEqual(expected)
    // The margin for random crops must not change what evaluation sees.
    const planar = anImage({ ...image, layout: 'ChannelsFirst' })
    const withMargin = createPreprocessor({ image: planar }, { randomCropPixels: 3 })
    expect(await load(withMargin, read(file))).toEqual(toPlanes(expected, planar.channels))
  })

  it("becomes torchvision's normalized tensor inside the model", async () => {
    const { file, image, tensor } = EXPECTED.normalized
    const source = modelBytes({ inputs: [x('batch', 3, 8, 8)], nodes: [node('Identity', ['x'], 'y')] })
    const model = prepareForServing(source, JSON.stringify({ image }))
    const pixels = await load(createPreprocessor(descriptionIn(model)!), read(file))
    const session = await ort.InferenceSession.create(model)
    const { y } = await session.run({ x: new ort.Tensor('float32', pixels, [1, 3, 8, 8]) })
    const errors = new Float32Array(fromBase64(tensor)).map((value, at) =>
      Math.abs(value - Number(y!.data[at])),
    )
    expect(Math.max(...errors)).toBeLessThan(1e-6)
  })

  it('reports its size after EXIF rotation', async () => {
    const { size } = await createPreprocessor({ image: anImage() }).decode(read('exif6.jpg'))
    expect(size).toEqual({ height: 15, width: 10 })
  })

  it('may have stray bytes between JPEG segments', async () => {
    const jpeg = read('gray.jpg')
    const at = jpeg.indexOf(Uint8Array.of(0xff, 0xdb))
    const stray = Buffer.concat([jpeg.subarray(0, at), Uint8Array.of(1, 2), jpeg.subarray(at)])
    const preprocessor = createPreprocessor({ image: anImage() })
    expect(await load(preprocessor, stray)).toEqual(await load(preprocessor, jpeg))
  })

  it.each([
    ['exif6.jpg', { height: 10, width: 15, channels: 3 }],
    ['gray.jpg', expect.objectContaining({ channels: 1 })],
    ['tall.jpg', expect.objectContaining({ channels: 3 })],
    ['cmyk.jpg', undefined],
  ])('has its header read without the decoder if it is an ordinary JPEG: %s', (file, frame) => {
    const jpeg = read(file)
    expect(readJpegFrame(jpeg)).toEqual(frame)
    for (let length = 0; length < jpeg.length; length++)
      expect(readJpegFrame(jpeg.subarray(0, length)) ?? frame).toEqual(frame)
  })

  function declareJpegSize(side: number): Buffer {
    const jpeg = read('gray.jpg')
    const at = jpeg.indexOf(Uint8Array.of(0xff, 0xc0))
    for (const offset of [5, 7]) jpeg.writeUInt16BE(side, at + offset)
    return jpeg
  }

  const cut = (file: string): Buffer => read(file).subarray(0, Math.floor(read(file).length * 0.85))
  /** Has the pixel data of a small image, so only a check of the header can find it too large. */
  function declareSize(width: number, height: number): Buffer {
    const png = read('wide.png')
    const { start, end, data } = findChunk(png, 'IHDR')!
    const header = Buffer.from(data)
    header.writeUInt32BE(width)
    header.writeUInt32BE(height, 4)
    return Buffer.concat([png.subarray(0, start), writeChunk('IHDR', header), png.subarray(end)])
  }

  /** A gray TIFF of 2 x 2 pixels. Unlike those of libtiff, it has its directory before its pixels. */
  function writeTiff(compression: number, pixels: number[], more: Record<number, number> = {}): Buffer {
    const tags = {
      256: 2,
      257: 2,
      258: 8,
      259: compression,
      262: 1,
      273: 110,
      277: 1,
      279: pixels.length,
      ...more,
    }
    const entries = Object.entries(tags).flatMap(([tag, value]) => [Number(tag), 3, 1, 0, value, 0])
    const header = Uint16Array.of(0x4949, 42, 8, 0, 8, ...entries, 0, 0)
    return Buffer.concat([Buffer.from(header.buffer), Buffer.from(pixels)])
  }

  it('may be a TIFF that ends with its pixels', async () => {
    const preprocessor = createPreprocessor({ image: anImage({ height: 2, width: 2, channels: 1 }) })
    expect(await load(preprocessor, writeTiff(1, [1, 2, 3, 4]))).toEqual([1, 2, 3, 4])
  })

  /** Gives the first and the second page of pages.tiff a subfile type, in place of their planar configuration. */
  function markPages(...types: number[]): Buffer {
    const tiff = read('pages.tiff')
    let at = 0
    for (const type of types) {
      at = tiff.indexOf(Buffer.from('1c01030001000000', 'hex'), at)
      tiff.set(new Uint8Array(Uint16Array.of(254, 4, 1, 0, type, 0).buffer), at)
    }
    return tiff
  }

  it('may be a TIFF with a thumbnail as its second page', async () => {
    const { data } = await decodeImage(markPages(0, 1))
    // Pillow stores the first page's pixels right after its directory and its three bit counts.
    expect([...data]).toEqual([...read('pages.tiff').subarray(140, 152)])
  })

  const TWELVE = new Array<number>(12).fill(1)
  const START = Buffer.from('ffd8', 'hex')
  const THUMBNAIL = Buffer.from('ffe10006ffd8ffd9', 'hex')
  const ZEROED = Buffer.concat([START, THUMBNAIL, cut('exif6.jpg').subarray(2), Buffer.alloc(4000)])

  it.each([
    ['a JPEG that ends in zeros', ZEROED, 'Corrupt', 'truncated or corrupt JPEG'],
    [
      'a TIFF without its last row',
      writeTiff(1, [1, 2, 3, 4]).subarray(0, -2),
      'Corrupt',
      'truncated or corrupt TIFF',
    ],
    ['a TIFF with damaged LZW', writeTiff(5, [255, 255, 255, 255]), 'Corrupt', 'truncated or corrupt TIFF'],
    ['a TIFF with Zstandard', writeTiff(50_000, [1, 2, 3, 4]), 'UnsupportedFormat', 'use LZW or Deflate'],
    ['a YCbCr TIFF', writeTiff(1, TWELVE, { 262: 6, 277: 3 }), 'UnsupportedFormat', 'YCbCr TIFF'],
    ['a TIFF with three gray bands', writeTiff(1, TWELVE, { 277: 3 }), 'UnsupportedFormat', 'not grayscale'],
    ['a TIFF of 12 bits', writeTiff(1, TWELVE, { 258: 12 }), 'BitDepth', '9 to 15 bits'],
    ['an empty file', Buffer.alloc(0), 'NotMedia', 'not a JPEG, PNG, WebP, TIFF or BMP file'],
    ['Thumbs.db', Buffer.from('d0cf11e0a1b11ae1', 'hex'), 'NotMedia', 'not a JPEG'],
    ['SVG', Buffer.from('<?xml version="1.0"?>\n<svg/>'), 'UnsupportedFormat', 'SVG is not supported'],
    ['GIF', Buffer.from('GIF89a'), 'UnsupportedFormat', 'GIF is not supported'],
    ['HEIC', Buffer.from('\0\0\0\x18ftypheic'), 'UnsupportedFormat', 'HEIC is not supported'],
    ['WAV', encodeWav(new Float32Array(1), 8000), 'UnsupportedFormat', 'WAV is audio'],
    ['a truncated JPEG', cut('exif6.jpg'), 'Corrupt', 'truncated or corrupt JPEG'],
    ['a truncated progressive JPEG', cut('tall.jpg'), 'Corrupt', 'truncated or corrupt JPEG'],
    ['a truncated PNG', cut('wide.png'), 'Corrupt', 'truncated or corrupt PNG'],
    ['a truncated WebP', cut('lossy.webp'), 'Corrupt', 'truncated or corrupt WebP'],
    ['a truncated TIFF', cut('tiny.tiff'), 'Corrupt', 'truncated or corrupt TIFF'],
    ['144 megapixels', declareSize(12_000, 12_000), 'TooLarge', 'more than 52000000 pixels'],
    ['a JPEG of 144 megapixels', declareJpegSize(12_000), 'TooLarge', 'more than 52000000 pixels'],
    ['a JPEG without pixels', declareJpegSize(0), 'Corrupt', 'truncated or corrupt JPEG'],
    ['a very long side', declareSize(1, 40_000), 'TooLarge', 'a side of more than'],
    ['16 bits', read('thermal.png'), 'BitDepth', 'image.bitDepth to 16'],
    ['float pixels', read('float.tiff'), 'BitDepth', 'float pixels'],
    ['an animated PNG', read('animated.png'), 'MultipleFrames', 'PNG with several frames'],
    ['an animated WebP', read('animated.webp'), 'MultipleFrames', 'WebP with several frames'],
    ['a TIFF that starts with a thumbnail', markPages(1, 0), 'MultipleFrames', 'TIFF with several frames'],
    ['a TIFF of two pages', read('pages.tiff'), 'MultipleFrames', 'TIFF with several frames'],
  ])('is rejected by name: %s', async (_, bytes, reason, message) => {
    await expect(createPreprocessor({ image: anImage() }).decode(bytes)).rejects.toMatchObject({
      name: 'MediaError',
      reason,
      message: expect.stringContaining(message) as string,
    })
  })

  it('is rejected with 8 bits if the model takes 16', async () => {
    const decoding = createPreprocessor({ image: anImage({ bitDepth: 16 }) }).decode(read('wide.png'))
    await expect(decoding).rejects.toMatchObject({ reason: 'BitDepth' })
  })

  it('is measured from its header, within the pixel limit', async () => {
    const measure = (height: number) =>
      createPreprocessor({ image: anImage() }).measure(declareSize(10_000, height))
    expect((await measure(5200)).workingBytes).toBeGreaterThan(3 * 52e6)
    await expect(measure(5201)).rejects.toMatchObject({ reason: 'TooLarge' })
  })

  it('has an id that changes with everything that changes its record', () => {
    const changes = [{}, { height: 7 }, { width: 7 }, { channels: 1 }, { layout: 'ChannelsFirst' }] as const
    const others = [{ resize: 9 }, { interpolation: 'Bicubic' }, { bitDepth: 16 }] as const
    const ids = [...changes, ...others].map((fields) => createPreprocessor({ image: anImage(fields) }).id)
    ids.push(createPreprocessor({ image: anImage() }, { randomCropPixels: 1 }).id)
    ids.push(createMaskPreprocessor(anImage({ channels: 1, layout: 'ChannelsFirst' })).id)
    expect(new Set(ids).size).toBe(ids.length)
  })
})

describe('a mask', () => {
  it.each(EXPECTED.masks)("has torchvision's classes: $file as $image", async ({ file, image, pixels }) => {
    const classes = await load(createMaskPreprocessor(anImage(image), { randomCropPixels: 2 }), read(file))
    expect(classes).toEqual([...new Uint8Array(fromBase64(pixels))])
  })

  it.each([
    ['wide.png', 'mask in color'],
    ['gray.jpg', 'store masks as PNG'],
    ['thermal.png', 'class above 255'],
  ])('is rejected by name: %s', async (file, message) => {
    await expect(createMaskPreprocessor(anImage()).decode(read(file))).rejects.toThrow(message)
  })
})

describe('image augmentation', () => {
  const random = new Random(1)
  const DRAWS = Array.from({ length: 100 }, () => random.uint32())
  /** Red is the pixel's index. */
  const data = Uint8Array.from({ length: 192 }, (_, at) => Math.floor(at / 3) + 64 * (at % 3))
  const png = encodePng({ height: 8, width: 8, channels: 3, data })

  async function augment(augmentation: Augmentation, fields: Partial<ImageDescription> = {}) {
    const preprocessor = createPreprocessor({ image: anImage(fields) }, augmentation)
    const { record } = await preprocessor.decode(png)
    return (draw?: number) => toValues(preprocessor, record, draw)
  }

  it.each(['ChannelsFirst', 'ChannelsLast'] as const)('mirrors variant 1 in layout %s', async (layout) => {
    const getVariant = (draw?: number) =>
      createPreprocessor({ image: anImage() }, { horizontalFlip: true }).getVariant(draw)
    const flip = await augment({ horizontalFlip: true }, { layout })
    const mirrored = [...data].map((_, at) => data[3 * (Math.floor(at / 3) ^ 7) + (at % 3)]!)
    const variants = [[...data], mirrored].map((each) =>
      layout === 'ChannelsLast' ? each : toPlanes(each, 3),
    )
    expect(new Set(DRAWS.map(getVariant))).toEqual(new Set([0, 1]))
    for (const draw of [undefined, ...DRAWS.slice(0, 8)])
      expect(flip(draw)).toEqual(variants[getVariant(draw)!])
  })

  it('moves the crop to every offset in range, and repeats the edge', async () => {
    const crop = await augment({ randomCropPixels: 1 }, { layout: 'ChannelsFirst' })
    const clamp = (position: number): number => Math.min(Math.max(position, 0), 7)
    const expected = [-1, 0, 1].flatMap((down) =>
      [-1, 0, 1].map((right) =>
        Array.from({ length: 64 }, (_, at) => 8 * clamp((at >> 3) + down) + clamp((at & 7) + right)).join(),
      ),
    )
    expect(new Set(DRAWS.map((draw) => crop(draw).slice(0, 64).join()))).toEqual(new Set(expected))
  })

  it('moves a mask with its image, and leaves its classes unchanged', async () => {
    const geometry = { horizontalFlip: true, randomCropPixels: 2 }
    const image = await augment(geometry, { layout: 'ChannelsFirst' })
    const masks = createMaskPreprocessor(anImage(), { ...geometry, brightness: 0.5 })
    const indices = Uint8Array.from({ length: 64 }, (_, at) => at)
    const { record } = await masks.decode(encodePng({ height: 8, width: 8, channels: 1, data: indices }))
    for (const draw of DRAWS.slice(0, 10))
      expect(toValues(masks, record, draw)).toEqual(image(draw).slice(0, 64))
  })

  it('scales the brightness within its range, to whole values of at most 255', async () => {
    const results = DRAWS.map(await augment({ brightness: 0.5 }))
    const greens = results.map((values) => values[1]!)
    expect([Math.min(...greens), Math.max(...greens)].map((value) => Math.round(value / 6.4))).toEqual([
      5, 15,
    ])
    expect(Math.max(...results.flat())).toBe(255)
    expect(results.flat().every(Number.isInteger)).toBe(true)
  })

  it('scales the contrast around the mean gray', async () => {
    const results = DRAWS.map(await augment({ contrast: 0.2 }))
    // The mean gray is 31.5 + 0.587 · 64 + 0.114 · 128 = 83.7, about the green of pixel 20.
    expect(new Set(results.map((values) => values[3 * 20 + 1]))).toEqual(new Set([84]))
    const blues = results.map((values) => values[191]!)
    expect([Math.min(...blues), Math.max(...blues)].map((value) => Math.round((value - 84) / 10.7))).toEqual([
      8, 12,
    ])
  })

  it.each([{ randomCropPixels: 1 }, { brightness: 0.1 }, { contrast: 0.1 }])(
    'has no variant with %o, except in evaluation',
    (augmentation) => {
      const preprocessor = createPreprocessor({ image: anImage() }, augmentation)
      expect([preprocessor.getVariant(2), preprocessor.getVariant(undefined)]).toEqual([undefined, 0])
    },
  )
})

it('encodes a JPEG that decodes to its color', async () => {
  const jpeg = await encodeJpeg({ height: 8, width: 8, channels: 3, data: new Uint8Array(192).fill(90) })
  expect(new Set(await load(createPreprocessor({ image: anImage() }), jpeg))).toEqual(new Set([90]))
})
