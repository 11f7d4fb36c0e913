import { describe, expect, it } from 'vitest'
import { compileTraining } from '../compiler/compile.ts'
import * as ort from '../onnx/onnx-runtime.ts'
import { readModel } from '../onnx/read.ts'
import { publishModel } from '../onnx/publish.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'
import { withScaledInput } from './scaled-input.ts'
import { filled, MLP, modelBytes, node } from '../testdata/models.ts'

const SCALES = Array.from({ length: 3 }, (_, index) => ({ center: 20 + index, width: 1 + index / 2 }))

async function run(model: Uint8Array, row: readonly number[]): Promise<number[]> {
  const session = await ort.InferenceSession.create(model)
  const input = new ort.Tensor('float32', Float32Array.from(row), [1, row.length])
  const outputs = await session.run({ [session.inputNames[0] ?? '']: input })
  return [...(outputs[session.outputNames[0] ?? '']!.data as Float32Array)]
}

describe('withScaledInput', () => {
  const plain = modelBytes(MLP)
  const scaled = withScaledInput(plain, SCALES)
  const raw = SCALES.map(({ center }, index) => center + index)
  const float = Math.fround

  it('gives the same output for raw values as the original model gives for scaled values', async () => {
    const byHand = SCALES.map(({ center, width }, index) => float(float(float(raw[index]!) - center) / width))
    expect(await run(scaled, raw)).toEqual(await run(plain, byHand))
  })

  it('keeps the scales fixed during training and includes them in the published model', async () => {
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 4 } as const
    const own = await compileTraining(readModel(plain), settings)
    const other = await compileTraining(readModel(scaled), settings)
    expect(other.manifest.parameters).toEqual(own.manifest.parameters)
    const published = await publishModel(scaled, other.manifest, other.initialParameters)
    expect(await run(published, raw)).toEqual(await run(scaled, raw))
  })

  it('imputes missing values in both inference and training', async () => {
    const scales = SCALES.map((scale, index) => ({ ...scale, ...(index === 1 && { substitute: 7 }) }))
    const model = withScaledInput(plain, scales)
    expect(await run(model, [raw[0]!, Number.NaN, raw[2]!])).toEqual(await run(model, [raw[0]!, 7, raw[2]!]))
    expect((await run(model, [Number.NaN, 7, raw[2]!])).every(Number.isNaN)).toBe(true)
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 4 } as const
    const compiled = await compileTraining(readModel(model), settings)
    expect(compiled.manifest.parameters.map(({ name }) => name)).toEqual(['w1', 'b1', 'w2', 'b2'])
    const trained = async (missing: number) => {
      const trainer = await LocalTrainer.load(compiled)
      const parameters = new Float32Array(compiled.initialParameters.slice().buffer)
      const samples = { x: Float32Array.of(1, missing, 3), y: Float32Array.of(1, 2), count: 1 }
      const result = await trainer.trainEpochs({ parameters, samples, epochs: 2, learningRate: 0.1, seed: 1 })
      await trainer.close()
      return result.parameters
    }
    expect(await trained(Number.NaN)).toEqual(await trained(7))
    await expect(trained(Infinity)).rejects.toThrow('samples.x[1] is Infinity')
  })

  it('does not treat the scales as weights when the weights are in Constant nodes', () => {
    const value = { kind: 'tensor' as const, value: filled(0.5, 3, 1) }
    const nodes = [node('Constant', [], 'w', { value }), node('MatMul', ['x', 'w'], 'y')]
    const model = readModel(withScaledInput(modelBytes({ nodes }), SCALES))
    expect([...model.initializers.keys()]).toEqual(['w'])
  })

  it.each([
    {
      what: 'a different number of input values',
      model: plain,
      scales: SCALES.slice(1),
      says: 'the model takes',
    },
    { what: 'an input that is already scaled', model: scaled, scales: SCALES, says: 'is already scaled' },
  ])('rejects an unsuitable model: $what', ({ model, scales, says: message }) => {
    expect(() => withScaledInput(model, scales)).toThrow(message)
  })
})
