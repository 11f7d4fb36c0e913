import { expect, it } from 'vitest'

import type { SampleSource, TrainingManifest } from '#training/index.ts'
import { toSource } from '#training/runtime/sample-source.ts'

import { digestHeldOut } from './held-out-digest.ts'

const MANIFEST = {
  batchSize: 2,
  input: { shape: [2, 1] },
  label: { shape: [2], type: 'int32' },
} as TrainingManifest

const table = (x: number[], y: number[]): SampleSource =>
  toSource({ x: Float32Array.from(x), y: Int32Array.from(y), count: y.length })

const folder = (files: number[], y: number[]): SampleSource => ({
  count: y.length,
  labels: Int32Array.from(y),
  fill: () => Promise.reject(new Error('a file was decoded')),
  content: {
    getDigest: (index: number): Uint8Array => Uint8Array.of(files[index]!),
  } as SampleSource['content'],
})

it.each([table, folder])('identifies samples by their inputs and labels (%#)', async (create) => {
  const sources = [
    create([1, NaN, 3], [0, 1, 0]),
    create([1, NaN, 3], [0, 1, 0]),
    create([1, NaN, 4], [0, 1, 0]),
    create([1, NaN, 3], [0, 1, 1]),
    create([1, NaN], [0, 1]),
    create([], []),
  ]
  const digests = await Promise.all(sources.map(async (source) => digestHeldOut(source, MANIFEST)))
  expect(digests.map((digest) => digests.indexOf(digest))).toEqual([0, 0, 2, 3, 4, 5])
})
