import { describe, expect, it } from 'vitest'
import { encodeUpdate, getQuantization } from '#federation/codecs/codec.ts'
import type { UploadCodec } from '#federation/codecs/configuration.ts'
import { encodeParameterDelta } from '#federation/codecs/deltas/lossless-delta.ts'
import { encodeQuantizedDelta } from '#federation/codecs/deltas/quantized-delta.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { Random } from '#training/random.ts'
import { estimateBytes, type Encoding } from './bytes.ts'

const TENSORS = [
  { shape: [64, 90], trainable: true },
  { shape: [64], trainable: true },
  { shape: [3, 64], trainable: true },
  { shape: [64], trainable: false },
]
const TRAINABLE = 64 * 90 + 64 + 3 * 64
const MODEL = { parameterBytes: 4 * (TRAINABLE + 64), trainableBytes: 4 * TRAINABLE, setupBytes: 30_000 }

function drawNormal(length: number, scale: number, seed: number): Float32Array {
  const values = new Float32Array(length)
  new Random(seed).fillNormal(values)
  return values.map((value) => scale * value)
}

describe('estimated against encoded bytes', () => {
  const uploads: { codec: UploadCodec; tolerance: number }[] = [
    { codec: { type: 'Float32' }, tolerance: 0 },
    { codec: { type: 'Float16' }, tolerance: 0 },
    { codec: { type: 'Int8', rank: 16 }, tolerance: 0.15 },
    { codec: { type: 'Int4', rank: 16 }, tolerance: 0.15 },
    { codec: { type: 'TopK', fraction: 0.01 }, tolerance: 0.03 },
    { codec: { type: 'TopK', fraction: 0.3 }, tolerance: 0.03 },
    { codec: { type: 'SparseTernary', fraction: 0.05 }, tolerance: 0.03 },
  ]
  describe.each([false, true])('with a control vector: %s', (hasControl) => {
    it.each(uploads)('an update with $codec is within $tolerance', ({ codec, tolerance }) => {
      const layout = updateLayout(TENSORS, hasControl ? [TRAINABLE] : [])
      const { length } = encodeUpdate(drawNormal(layout.length, 0.01, 1), layout, codec, 1)
      const { upBytes } = estimateBytes(MODEL, { upload: codec, download: 'Full', hasControl }, 0)
      expect(Math.abs(upBytes / length - 1)).toBeLessThanOrEqual(tolerance)
    })
  })

  it.each(['Delta', 'Int8', 'Int4'] as const)('a download with %s is within 0.15', async (download) => {
    const layout = updateLayout(TENSORS)
    const base = drawNormal(layout.length, 0.2, 1)
    const next = drawNormal(layout.length, 0.01, 2).map((change, index) => change + (base[index] ?? 0))
    const { delta } =
      download === 'Delta'
        ? { delta: encodeParameterDelta(base, next, layout) }
        : await encodeQuantizedDelta({
            base,
            next,
            layout,
            seed: 1,
            quantization: getQuantization(download, 16),
          })
    const { downBytes } = estimateBytes(MODEL, { upload: { type: 'Float32' }, download }, 0)
    expect(Math.abs(downBytes / delta.length - 1)).toBeLessThanOrEqual(0.15)
  })
})

describe('what a node downloads', () => {
  const model = { parameterBytes: 10e6, trainableBytes: 10e6, setupBytes: 3e6 }
  const delta = 500_100
  const encoding: Encoding = { upload: { type: 'Float32' }, download: 'Int4' }

  it.each([
    { skipped: 'First', downBytes: 13e6, evaluationBytes: delta },
    { skipped: 0, downBytes: delta, evaluationBytes: 0 },
    { skipped: 3, downBytes: 3 * delta, evaluationBytes: delta },
    { skipped: 100, downBytes: 10e6, evaluationBytes: delta },
  ] as const)('is $downBytes bytes with skipped rounds: $skipped', ({ skipped, ...want }) => {
    expect(estimateBytes(model, encoding, skipped)).toStrictEqual({ ...want, upBytes: 10e6 })
  })

  it('includes the whole control vector, whatever the codec', () => {
    expect(estimateBytes(model, { ...encoding, hasControl: true }, 0).downBytes).toBe(10e6 + delta)
  })

  it('is all that travels in an Evaluation task', () => {
    const bytes = estimateBytes(model, { download: 'Full' }, 'First')
    expect(bytes).toStrictEqual({ downBytes: 13e6, upBytes: 0, evaluationBytes: 0 })
  })
})
