import { describe, expect, it } from 'vitest'
import { ensureAddon } from '#kernels/native/build.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { computeDigest } from '#util/digest.ts'
import { addNoise, newNoiseKey, noiseDeviation, type NoiseOptions, takeNoisyMean } from './noise.ts'

await ensureAddon()

const OPTIONS: NoiseOptions = {
  key: new Uint8Array(32).fill(7),
  purpose: 'update',
  sensitivity: 0.25,
  noiseMultiplier: 3,
  dimension: 200_000,
}

function draw(length: number, changes: Partial<NoiseOptions> = {}, input = 0): Float64Array {
  const values = new Float64Array(length).fill(input)
  addNoise(values, { ...OPTIONS, ...changes })
  return values
}

const mean = (values: Float64Array): number => values.reduce((sum, value) => sum + value, 0) / values.length

describe('noise', () => {
  const standard = draw(200_000).map((value) => value / 0.75)

  it.each([
    [-3, 0.00135],
    [-2, 0.02275],
    [-1, 0.158655],
    [0, 0.5],
    [0.5, 0.691462],
    [2, 0.97725],
    [3.5, 0.999767],
  ])('is below %d deviations as often as a Gaussian', (bound, expected) => {
    const error = Math.sqrt((expected * (1 - expected)) / standard.length)
    expect(Math.abs(mean(standard.map((value) => Number(value < bound))) - expected)).toBeLessThan(4 * error)
  })

  it('is uncorrelated between neighbors, chunks, purposes and keys', () => {
    const length = 100_000
    const others = [
      standard.subarray(1),
      standard.subarray(8192),
      draw(length, { purpose: 'count' }),
      draw(length, { key: new Uint8Array(32).fill(8) }),
    ]
    const products = others.map((other) => standard.slice(0, length).map((x, i) => x * (other[i] ?? NaN)))
    expect(Math.max(...products.map((each) => Math.abs(mean(each))))).toBeLessThan(4 / Math.sqrt(length))
  })

  it.each([1, 2, 3, 8191, 8192, 8193])('has the same bits in slices of %d values', (slice) => {
    const length = Math.min(20_000, 100 * slice)
    const values = new Float64Array(length).fill(0.1)
    for (let at = 0; at < length; at += slice) addNoise(values.subarray(at, at + slice), OPTIONS, at)
    expect(Buffer.from(values.buffer).equals(Buffer.from(draw(length, {}, 0.1).buffer))).toBe(true)
  })

  // A merge that an upgrade interrupts must be repeated with the same noise.
  it('keeps its bits between releases', () => {
    expect(computeDigest(Buffer.from(draw(1000).buffer))).toMatchInlineSnapshot(
      `"sha256:e3592b06dfa3f8ef358dc160ecffbe957bee183a2422699f3421a51c1439d687"`,
    )
  })

  it('leaves nothing of the input below the grid', () => {
    const step = 0.25 * 2 ** -30
    expect(draw(100, {}, 0.125 + 0.4 * step)).toEqual(draw(100, {}, 0.125))
    expect(draw(100, {}, Math.PI).filter((value) => !Number.isInteger(value / step))).toHaveLength(0)
  })

  it('grows by what rounding adds to the sensitivity', () => {
    expect(noiseDeviation({ ...OPTIONS, dimension: 2 ** 20 })).toBe(3 * (0.25 + 0.25 * 2 ** -20))
  })

  it('has a new key each time', () => {
    expect(draw(1, { key: newNoiseKey() })).not.toEqual(draw(1, { key: newNoiseKey() }))
  })

  it.each([
    [{ key: new Uint8Array(0) }, 0, 'the noise key has 0 bytes'],
    [{ noiseMultiplier: 0 }, 0, 'noiseMultiplier is 0'],
    [{ sensitivity: NaN }, 0, 'sensitivity is NaN'],
    [{ dimension: 3 }, 0, 'outside a release of 3 values'],
    [{}, NaN, 'value 0 of update is not finite'],
    [{}, 1e30, 'was not clipped'],
  ])('rejects invalid input (%#)', (changes, input, message) => {
    expect(() => draw(4, changes, input)).toThrow(message)
  })
})

describe('the noise of a DP-SGD step', () => {
  const { kernels } = loadKernels()
  const drawMean = (length: number, input = 0): Float32Array => {
    const sum = { sums: new Float64Array(length).fill(input), values: new Float32Array(length).fill(input) }
    takeNoisyMean(sum, { ...OPTIONS, dimension: length, divisor: 3 }, kernels)
    return sum.values
  }
  const standard = Float64Array.from(drawMean(2_000_000)).map((value) => value / 0.25)

  it('has the stream and the grid of addNoise, across chunks', () => {
    const want = draw(20_001, { dimension: 20_001 }, 0.25).map((value) => Math.fround(value / 3))
    const errors = drawMean(20_001, 0.125).map((value, i) => Math.abs(value - want[i]!))
    expect(Math.max(...errors)).toBeLessThan(1e-7)
    expect(errors.filter((error) => error > 0).length).toBeLessThan(5)
  })

  it.each([
    { power: 1, moment: 0, variance: 1 },
    { power: 2, moment: 1, variance: 2 },
    { power: 4, moment: 3, variance: 96 },
  ])('has a Gaussian’s moment $power', ({ power, moment, variance }) => {
    const found = mean(standard.map((value) => value ** power))
    expect(Math.abs(found - moment)).toBeLessThan(4 * Math.sqrt(variance / standard.length))
  })

  it.each([
    [0, 0.5],
    [0.5, 0.3085375],
    [1, 0.1586553],
    [2, 0.0227501],
    [3, 0.0013499],
    [4, 0.0000317],
  ])('is beyond %d deviations on each side as often as a Gaussian', (bound, expected) => {
    const error = Math.sqrt((expected * (1 - expected)) / standard.length)
    for (const sign of [1, -1]) {
      const count = standard.reduce((sum, value) => sum + Number(sign * value > bound), 0)
      expect(Math.abs(count / standard.length - expected)).toBeLessThan(4 * error)
    }
  })

  it.each([NaN, 1e30])('rejects the value %d', (input) => {
    expect(() => drawMean(4, input)).toThrow('is not finite or was not clipped')
  })
})
