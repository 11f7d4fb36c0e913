import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compiler/compile.ts'
import type { TrainingConfigurationInput } from '../configuration.ts'
import { readModel } from '../onnx/read.ts'
import { MLP, modelBytes, someNumbers } from '../testdata/models.ts'
import { createChunkLoader } from './chunks.ts'
import { LocalTrainer } from './local-trainer.ts'
import { type SampleSource, selectRows, selectSource, toSource } from './sample-source.ts'
import type { Samples } from './samples.ts'

const COUNT = 23
const SAMPLES = {
  x: Float32Array.from(someNumbers(3 * COUNT)),
  y: Int32Array.from({ length: COUNT }, (_, index) => index % 2),
  count: COUNT,
}

async function load(settings: Partial<TrainingConfigurationInput> = {}, ignores = false) {
  const compiled = await compileTraining(readModel(modelBytes(MLP)), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'Adam' },
    batchSize: 4,
    evaluationBatchSize: 5,
    ...settings,
  })
  const label = { ...compiled.manifest.label, ...(ignores && { ignores: true as const }) }
  const trainer = await LocalTrainer.load({ ...compiled, manifest: { ...compiled.manifest, label } })
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  return {
    manifest: trainer.manifest,
    train: async (samples: Samples | SampleSource, seed = 1) =>
      await trainer.trainEpochs({ parameters, samples, epochs: 2, learningRate: 0.1, seed }),
    evaluate: async (samples: Samples | SampleSource) => await trainer.evaluate({ parameters, samples }),
    [Symbol.asyncDispose]: async () => await trainer.close(),
  }
}

/** A source that can only fill buffers. */
function toStream(samples: Samples): SampleSource {
  const { count, labels, fill } = toSource(samples)
  return { count, labels, fill }
}

describe('a SampleSource', () => {
  it.each([
    { plan: 'one step per call', settings: { stepsPerCall: 1 } },
    { plan: 'several steps per call', settings: { stepsPerCall: 4 } },
    { plan: 'class weights', settings: { classWeights: [1, 3] } },
  ])('trains and evaluates to the same bits as arrays, with $plan', async ({ settings }) => {
    await using model = await load(settings)
    const rows = Uint32Array.of(22, 1, 2, 3, 5, 8, 9, 10, 11, 13, 14, 15, 16, 17, 18, 19, 20, 0)
    const x = selectRows(SAMPLES.x, COUNT, rows)
    const y = selectRows(SAMPLES.y, COUNT, rows)
    const run = async (samples: Samples | SampleSource) => [
      await model.train(samples),
      await model.evaluate(samples),
    ]
    const expected = await run({ x, y, count: rows.length })
    expect(await run(selectSource(toSource(SAMPLES), rows))).toEqual(expected)
    expect(await run(selectSource(toStream(SAMPLES), rows))).toEqual(expected)
    expect(await run(selectSource({ ...toStream(SAMPLES), labels: undefined }, rows))).toEqual(expected)
  })

  it('gets draws that depend only on the seed, and none in evaluation', async () => {
    await using model = await load()
    const record = async (use: (source: SampleSource) => Promise<unknown>) => {
      const stream: SampleSource = toStream(SAMPLES)
      const all: number[] = []
      const fill: SampleSource['fill'] = async (indices, into, draws) => {
        all.push(...(draws ?? []))
        await stream.fill(indices, into)
      }
      await use({ ...stream, fill })
      return all
    }
    const draws = await record(model.train)
    expect(new Set(draws).size).toBe(2 * COUNT)
    expect(await record(model.train)).toEqual(draws)
    expect(await record(async (source) => await model.train(source, 2))).not.toEqual(draws)
    expect(await record(model.evaluate)).toEqual([])
  })

  it('skips batches in which no label counts, if it does not hold its labels', async () => {
    await using model = await load({}, true)
    const withLabels = (y: Int32Array) => ({ ...toStream({ ...SAMPLES, y }), labels: undefined })
    const y = SAMPLES.y.map((label, index) => (index === 7 ? label : -1))
    const expected = await model.train({ ...SAMPLES, y })
    expect([expected.samples, expected.steps]).toEqual([1, 2])
    expect(await model.train(withLabels(y))).toEqual(expected)
    await expect(model.train(withLabels(y.fill(-1)))).rejects.toThrow(
      'all labels of the 23 samples are ignored',
    )
  })

  it.each([true, false])('is rejected if a class is out of range (holds its labels: %s)', async (holds) => {
    await using model = await load()
    const stream = toStream({ ...SAMPLES, y: SAMPLES.y.with(9, 255) })
    const source = holds ? stream : { ...stream, labels: undefined }
    await expect(model.train(source)).rejects.toThrow('is 255, expected a class')
    await expect(model.evaluate(source)).rejects.toThrow('is 255, expected a class')
  })

  it('is read in chunks of limited size, but of at least one batch', async () => {
    await using model = await load({ stepsPerCall: 64 })
    const getSize = (values: number) => {
      const input = { ...model.manifest.input, shape: [4, values] }
      return createChunkLoader({ count: 1000, fill: () => undefined }, { ...model.manifest, input }, 0).size
    }
    expect([3, 100_000, 2_000_000].map(getSize)).toEqual([256, 40, 4])
  })

  it("maps a subset's digests to its own indices, and still lists all digests", () => {
    const digests = [1, 2, 3].map((byte) => Uint8Array.of(byte))
    const content = {
      preprocessing: '',
      getVariant: () => 0,
      listDigests: () => digests,
      getDigest: (index: number) => digests[index] ?? new Uint8Array(),
    }
    const all = { count: 3, fill: () => undefined, content }
    const subset = selectSource(selectSource(all, Uint32Array.of(0, 2)), Uint32Array.of(1)).content
    expect([subset?.getDigest(0), subset?.listDigests()]).toEqual([Uint8Array.of(3), digests])
  })
})
