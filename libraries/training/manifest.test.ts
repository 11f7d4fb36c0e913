import { beforeAll, describe, expect, it } from 'vitest'

import { compileTraining } from './compiler/compile.ts'
import { readManifest, type TrainingManifest } from './manifest.ts'
import { readModel } from './onnx/read.ts'
import { MLP, modelBytes } from './testdata/models.ts'

describe('readManifest', () => {
  let manifest: TrainingManifest

  beforeAll(async () => {
    const compiled = await compileTraining(readModel(modelBytes(MLP)), {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 4,
    })
    manifest = compiled.manifest
  })

  it('round-trips through JSON', () => {
    expect(readManifest(JSON.parse(JSON.stringify(manifest)))).toEqual(manifest)
  })

  it('rejects parameters whose offsets are not contiguous', () => {
    const parameters = manifest.parameters.map((parameter, index) =>
      index === 1 ? { ...parameter, offset: 13 } : parameter,
    )
    expect(() => readManifest({ ...manifest, parameters })).toThrow(/parameter b1 has offset 13, expected 12/)
  })

  it('rejects a parameterCount that does not match the parameters', () => {
    expect(() => readManifest({ ...manifest, parameterCount: 27 })).toThrow(
      /parameterCount is 27, its parameters have 26 elements/,
    )
  })

  it('requires the steps input if and only if stepsPerCall is above 1', () => {
    expect(() => readManifest({ ...manifest, steps: undefined })).toThrow(
      /stepsPerCall is 64 and steps absent; steps names an input where stepsPerCall is above 1/,
    )
    expect(() => readManifest({ ...manifest, stepsPerCall: 1 })).toThrow(/stepsPerCall is 1 and steps steps/)
  })

  it('requires the learningRate input if and only if update is Graph', () => {
    expect(() => readManifest({ ...manifest, learningRate: undefined })).toThrow(
      /update is Graph and learningRate absent; learningRate names an input where the graph updates/,
    )
    expect(() => readManifest({ ...manifest, update: 'Host' })).toThrow(
      /update is Host and learningRate learning_rate/,
    )
  })

  it('defaults update to Graph for descriptors from older versions', () => {
    expect(readManifest({ ...manifest, update: undefined })).toEqual(manifest)
  })

  it.each([
    { change: { version: 2 }, want: /version/ },
    { change: { parameters: [] }, want: /parameters/ },
    { change: { unknown: 1 }, want: /unknown/ },
  ])('rejects an invalid descriptor: $change', ({ change, want }) => {
    expect(() => readManifest({ ...manifest, ...change })).toThrow(want)
  })
})
