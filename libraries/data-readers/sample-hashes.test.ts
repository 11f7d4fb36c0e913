import { expect, it } from 'vitest'

import { hashSamples } from './sample-hashes.ts'

const hash = (features: Float32Array, width: number) =>
  hashSamples({
    rows: features.length / width,
    featureColumns: new Array<string>(width).fill('x'),
    features,
    labels: new Float32Array(),
  })

it('gives these hashes, which nodes have stored', () => {
  expect([...hash(Float32Array.of(1, 2, 2, 1, 1, 2), 2)]).toEqual([
    8188283499720236, 1658302001697931, 1452941703604038,
  ])
})

it('tells all rows of small integers apart, whatever their order', () => {
  const features = new Float32Array(6 * 6 ** 6).map((_, at) => Math.floor(at / 6 / 6 ** (at % 6)) % 6)
  const reversed = features.map((_, at) => features[features.length - 6 - at + 2 * (at % 6)]!)
  expect(new Set(hash(features, 6)).size).toBe(6 ** 6)
  expect(hash(reversed, 6).reverse().join()).toBe(hash(features, 6).join())
})
