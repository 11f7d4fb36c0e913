// Draws a model's input as a small RGB picture, and arranges such tiles in a grid. Pure.
import type { ImageDescription } from '#training/data/media.ts'

export interface Tile {
  readonly width: number
  readonly height: number
  readonly channels: 3
  readonly data: Uint8Array
}

type Color = readonly number[]

/** Smaller images are enlarged by a whole factor, and larger ones are sampled. */
const SIDES = { smallest: 96, largest: 224 }
const WAVEFORM = { width: 128, height: 64 }
const GAP = 4
const BACKGROUND = 0x80
const INK = [0, 60, 140]
const PAPER = [255, 255, 255]
const CLIPPED = [220, 0, 0]

/** 16-bit images are stretched to their own range, which is often a small part of the scale. */
export function drawImage(values: Float32Array, image: ImageDescription): Tile {
  const { height, width, channels, layout, bitDepth } = image
  const [low, high] = bitDepth === 8 ? [0, 255] : findRange(values)
  const getValue = (pixel: number, channel: number): number =>
    values[layout === 'ChannelsFirst' ? channel * height * width + pixel : pixel * channels + channel] ?? 0
  return drawScaled(image, (pixel) =>
    [0, 1, 2].map((channel) =>
      Math.round((255 * (getValue(pixel, channel % channels) - low)) / (high - low || 1)),
    ),
  )
}

/** Class 0 is black. The other classes have the colors of PASCAL VOC. */
export function drawMask(classes: Float32Array, image: ImageDescription): Tile {
  return drawScaled(image, (pixel) => {
    const index = classes[pixel] ?? 0
    const getBit = (position: number): number => (index >> position) & 1
    return [0, 1, 2].map(
      (channel) => 128 * getBit(channel) + 64 * getBit(channel + 3) + 32 * getBit(channel + 6),
    )
  })
}

/** The height spans ±`peak`. Columns that reach full scale are red. */
export function drawWaveform(values: Float32Array, peak: number): Tile {
  const { width, height } = WAVEFORM
  const toRow = (value: number): number => Math.round(((1 - value / (peak || 1)) * (height - 1)) / 2)
  const ranges = Array.from({ length: width }, (_, x) => {
    const first = Math.floor((x * values.length) / width)
    return findRange(values.subarray(first, Math.ceil(((x + 1) * values.length) / width)))
  })
  return paint(width, height, (x, y) => {
    const [low = 0, high = 0] = ranges[x] ?? []
    if (y < toRow(high) || y > toRow(low)) return PAPER
    return Math.max(high, -low) > 0.999 ? CLIPPED : INK
  })
}

export function findRange(values: Float32Array): [number, number] {
  let low = Infinity
  let high = -Infinity
  for (const value of values) [low, high] = [Math.min(low, value), Math.max(high, value)]
  return [low, high]
}

/** Stacks blocks of rows, with a wider gap between blocks. */
export function arrangeTiles(blocks: readonly (readonly (readonly Tile[])[])[]): Tile {
  const placed: { tile: Tile; x: number; y: number }[] = []
  let width = 0
  let y = GAP
  for (const rows of blocks) {
    for (const row of rows) {
      let x = GAP
      for (const tile of row) {
        placed.push({ tile, x, y })
        x += tile.width + GAP
      }
      width = Math.max(width, x)
      y += Math.max(0, ...row.map(({ height }) => height)) + GAP
    }
    y += 3 * GAP
  }
  const height = y - 3 * GAP
  const data = new Uint8Array(3 * width * height).fill(BACKGROUND)
  for (const { tile, ...corner } of placed) {
    for (let row = 0; row < tile.height; row++) {
      const line = tile.data.subarray(3 * row * tile.width, 3 * (row + 1) * tile.width)
      data.set(line, 3 * ((corner.y + row) * width + corner.x))
    }
  }
  return { width, height, channels: 3, data }
}

function drawScaled({ height, width }: ImageDescription, getColor: (pixel: number) => Color): Tile {
  const longer = Math.max(height, width)
  const scale = longer > SIDES.largest ? SIDES.largest / longer : Math.ceil(SIDES.smallest / longer)
  const columns = Math.ceil(width * scale)
  const rows = Math.ceil(height * scale)
  return paint(columns, rows, (x, y) =>
    getColor(Math.floor((y * height) / rows) * width + Math.floor((x * width) / columns)),
  )
}

function paint(width: number, height: number, getColor: (x: number, y: number) => Color): Tile {
  const data = new Uint8Array(3 * width * height)
  for (let y = 0; y < height; y++)
    for (let x = 0; x < width; x++) data.set(getColor(x, y), 3 * (y * width + x))
  return { width, height, channels: 3, data }
}
