import type { Size } from './preprocessor.ts'

/** Rows from the top, with the channels of a pixel adjacent. */
export interface Pixels<Data = Uint8Array | Uint16Array> extends Size {
  readonly channels: 1 | 3
  readonly data: Data
}

/** Pillow's `convert('L')`: ITU-R 601 luma in 16-bit fixed point. */
export function toGray({ data, height, width }: Pixels): Pixels {
  const gray = data instanceof Uint16Array ? new Uint16Array(height * width) : new Uint8Array(height * width)
  for (let pixel = 0, at = 0; pixel < gray.length; pixel++, at += 3) {
    const sum = (data[at] ?? 0) * 19595 + (data[at + 1] ?? 0) * 38470 + (data[at + 2] ?? 0) * 7471
    gray[pixel] = (sum + 0x8000) >>> 16
  }
  return { data: gray, height, width, channels: 1 }
}

/** Pillow's `convert('RGB')`, which uses no color profile. Overwrites `inks`. */
export function convertCmyk(inks: Uint8Array): Uint8Array {
  const count = inks.length / 4
  for (let pixel = 0; pixel < count; pixel++) {
    const white = 255 - (inks[4 * pixel + 3] ?? 0)
    for (let channel = 0; channel < 3; channel++) {
      const product = (inks[4 * pixel + channel] ?? 0) * white + 128
      inks[3 * pixel + channel] = white - (((product >> 8) + product) >> 8)
    }
  }
  return inks.subarray(0, 3 * count)
}
