// Gaussian noise from a secret key, on a grid. The noise of a value depends only on the key, the purpose and the
// value's index, so a release that is repeated, or cut into other slices, has the same bits.
//
// The last bits of a floating-point `input + noise` can reveal the input. Here both are rounded to a grid and added as
// exact integers, which equals rounding (rounded input + real noise): post-processing, which costs no privacy.
import { createCipheriv, createHmac, randomBytes } from 'node:crypto'

import type { Kernels } from '#kernels/kernels.ts'
import type { OpenSum } from '#kernels/noise.ts'

export const NOISE_KEY_BYTES = 32

/** The grid's spacing, relative to the sensitivity. */
const GRID = 2 ** -30
/** One AES block yields two values. */
const BLOCK_BYTES = 16
const ZEROS = Buffer.alloc(4096 * BLOCK_BYTES)

export interface NoiseScale {
  /** The largest Euclidean distance between the values of neighboring inputs. */
  readonly sensitivity: number
  readonly noiseMultiplier: number
  /** The number of values in the whole release. */
  readonly dimension: number
}

export interface NoiseOptions extends NoiseScale {
  readonly key: Uint8Array
  /** Separates the releases of one key. The same key and purpose must never cover two different inputs. */
  readonly purpose: string
}

export function newNoiseKey(): Uint8Array {
  return randomBytes(NOISE_KEY_BYTES)
}

/** The standard deviation. Rounding moves two inputs apart by up to one grid step per value, and it covers that too. */
export function noiseDeviation({ sensitivity, noiseMultiplier, dimension }: NoiseScale): number {
  return noiseMultiplier * sensitivity * (1 + GRID * Math.sqrt(dimension))
}

/**
 * Rounds `values` to the grid and adds the noise, in place.
 * @param start the index of `values[0]` in the whole release
 */
export function addNoise(values: Float64Array, options: NoiseOptions, start = 0): void {
  validate(options, start, values.length)
  const spacing = options.sensitivity * GRID
  const deviation = noiseDeviation(options) / spacing
  const normals = new Float64Array(2 * Math.min(ZEROS.length / BLOCK_BYTES, Math.ceil(values.length / 2) + 1))
  const stream = openStream(options, Math.floor(start / 2))
  for (let done = 0, skip = start % 2; done < values.length; skip = 0) {
    fillNormals(normals, stream.update(ZEROS.subarray(0, (normals.length / 2) * BLOCK_BYTES)))
    for (let i = skip; i < normals.length && done < values.length; i++, done++) {
      const rounded = Math.round((values[done] as number) / spacing)
      // Noise cannot hide an infinity, and beyond 2⁵² the sum below would no longer be exact.
      if (!(Math.abs(rounded) <= 2 ** 52)) {
        throw new RangeError(`value ${start + done} of ${options.purpose} is not finite or was not clipped`)
      }
      values[done] = (rounded + Math.round(deviation * (normals[i] as number))) * spacing
    }
  }
}

/**
 * Adds the noise to a whole release and divides it, in one pass of a kernel. The result replaces `values`, and `sums`
 * become 0. The stream and the grid are those of `addNoise`, but a value can differ by a step of the grid, so a release
 * must never be repeated with the other function.
 */
export function takeNoisyMean(
  { sums, values }: OpenSum,
  options: NoiseOptions & { readonly divisor: number },
  kernels: Pick<Kernels, 'takeNoisyMean'>,
): void {
  validate(options, 0, values.length)
  const spacing = options.sensitivity * GRID
  const grid = { spacing, deviation: noiseDeviation(options) / spacing, divisor: options.divisor }
  const stream = openStream(options, 0)
  const size = (2 * ZEROS.length) / BLOCK_BYTES
  for (let first = 0; first < values.length; first += size) {
    const part = { sums: sums.subarray(first, first + size), values: values.subarray(first, first + size) }
    const random = stream.update(ZEROS.subarray(0, Math.ceil(part.values.length / 2) * BLOCK_BYTES))
    if (!kernels.takeNoisyMean(part, random, grid))
      throw new RangeError(`a value of ${options.purpose} is not finite or was not clipped`)
    // Waiting for garbage collection causes page faults, which take more than half as long as the cipher.
    if (random.byteLength === random.buffer.byteLength) (random.buffer as ArrayBuffer).transfer(0)
  }
}

function validate(options: NoiseOptions, start: number, length: number): void {
  const { key, dimension } = options
  if (key.length !== NOISE_KEY_BYTES) {
    throw new RangeError(`the noise key has ${key.length} bytes; it must have ${NOISE_KEY_BYTES}`)
  }
  for (const name of ['sensitivity', 'noiseMultiplier'] as const) {
    if (!(options[name] * GRID > 0 && Number.isFinite(options[name]))) {
      throw new RangeError(`${name} is ${options[name]}; it must be finite and above 0`)
    }
  }
  if (!(Number.isInteger(start) && start >= 0 && start + length <= dimension)) {
    throw new RangeError(`values ${start} to ${start + length} lie outside a release of ${dimension} values`)
  }
}

/** AES-256 in counter mode, from the given block on. */
function openStream({ key, purpose }: NoiseOptions, block: number): { update(zeros: Buffer): Buffer } {
  const counter = Buffer.alloc(BLOCK_BYTES)
  counter.writeBigUInt64BE(BigInt(block), 8)
  const streamKey = createHmac('sha256', key).update(`tributary noise v1\n${purpose}`).digest()
  return createCipheriv('aes-256-ctr', streamKey, counter)
}

/** Box and Muller's transform. The radius gets 64 bits, so the tails reach 9.4 deviations, a probability of 10⁻²⁰. */
function fillNormals(normals: Float64Array, random: Buffer): void {
  const words = new DataView(random.buffer, random.byteOffset, random.byteLength)
  const uniform = (at: number): number =>
    (words.getUint32(at, true) + (words.getUint32(at + 4, true) + 0.5) * 2 ** -32) * 2 ** -32
  for (let i = 0; i < normals.length; i += 2) {
    const radius = Math.sqrt(-2 * Math.log(uniform(8 * i)))
    const angle = 2 * Math.PI * uniform(8 * i + 8)
    normals[i] = radius * Math.cos(angle)
    normals[i + 1] = radius * Math.sin(angle)
  }
}
