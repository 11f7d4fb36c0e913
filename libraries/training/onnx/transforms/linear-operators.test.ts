/*
 * After lowering, linear models from skl2onnx (zoo/make_sklearn.py) must be trainable and give the same predictions.
 */
import { readFileSync } from 'node:fs'

import { toBinary } from '@bufbuild/protobuf'
import { InferenceSession, Tensor } from '../onnx-runtime.ts'
import { ModelProtoSchema, TensorProto_DataType } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import { lowerLinearOperators } from './linear-operators.ts'
import { decodeModel, readModel } from '../read.ts'
import { publishModel } from '../publish.ts'
import { describeNoGradient } from '../../compiler/frontend/unsupported.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { MLP, modelBytes, node, someNumbers } from '../../testdata/models.ts'

const COUNT = 12
const FEATURES = 6
const x = Float32Array.from(someNumbers(COUNT * FEATURES))
const readZooModel = (name: string): Uint8Array =>
  readFileSync(new URL(`../../zoo/sklearn/${name}.onnx`, import.meta.url))

async function runModel(model: Uint8Array): Promise<Record<string, number[]>> {
  const session = await InferenceSession.create(model, { intraOpNumThreads: 1, logSeverityLevel: 4 })
  const outputs = await session.run({ x: new Tensor('float32', x, [COUNT, FEATURES]) })
  await session.release()
  return Object.fromEntries(
    Object.entries(outputs).map(([name, { data }]) => [name, Array.from(data, Number)]),
  )
}

/** Removes the ZipMap, because the Node.js binding cannot read maps. The ZipMap's input becomes the output. */
function withoutMaps(bytes: Uint8Array): Uint8Array {
  const model = decodeModel(bytes)
  const map = model.graph!.node.find(({ opType }) => opType === 'ZipMap')
  if (!map) return bytes
  model.graph!.node = model.graph!.node.filter((node) => node !== map)
  const output = model.graph!.output.find(({ name }) => name === map.output[0])!
  output.name = map.input[0]!
  delete output.type
  return toBinary(ModelProtoSchema, model)
}

const models = [
  { name: 'linear', outputs: ['variable'], learns: 7, loss: 'MeanSquaredError' },
  { name: 'pipeline', outputs: ['variable'], learns: 7, loss: 'MeanSquaredError' },
  { name: 'logistic', outputs: ['label', 'probabilities'], learns: 21, loss: 'SoftmaxCrossEntropy' },
  // A StandardScaler, two classes, and a ZipMap.
  {
    name: 'logistic-default',
    outputs: ['output_label', 'output_probability'],
    learns: 14,
    loss: 'SoftmaxCrossEntropy',
  },
] as const

describe('scikit-learn linear models', () => {
  it.each(models)('preserves the predictions of $name', async ({ name, outputs }) => {
    const bytes = readZooModel(name)
    const was = await runModel(withoutMaps(bytes))
    const is = await runModel(lowerLinearOperators(bytes))
    expect(Object.keys(is)).toEqual(outputs)
    for (const [index, values] of Object.values(was).entries()) {
      const got = is[outputs[index]!]!
      expect(Math.max(...got.map((value, at) => Math.abs(value - values[at]!)))).toBeLessThan(3e-7)
    }
  })

  it.each(models)('trains only the weights of $name', async ({ name, outputs, learns, loss }) => {
    const bytes = lowerLinearOperators(readZooModel(name))
    const compiled = await compileTraining(readModel(bytes), {
      loss: { type: loss },
      optimizer: { type: 'SGD' },
      batchSize: COUNT,
      output: outputs.at(-1)!,
    })
    expect(compiled.manifest.trainableCount).toBe(learns)
    const trainer = await LocalTrainer.load(compiled)
    const losses: number[] = []
    const labels = Array.from({ length: COUNT }, (_, index) => index % 2)
    const { parameters } = await trainer.trainEpochs({
      parameters: new Float32Array(compiled.initialParameters.buffer),
      samples: {
        x,
        y: loss === 'MeanSquaredError' ? Float32Array.from(labels) : Int32Array.from(labels),
        count: COUNT,
      },
      epochs: 50,
      learningRate: 0.1,
      seed: 1,
      onProgress: (progress) => losses.push(progress.loss),
    })
    await trainer.close()
    expect(losses.at(-1)!).toBeLessThan(0.95 * losses[0]!)
    const published = await publishModel(bytes, compiled.manifest, new Uint8Array(parameters.buffer))
    expect(await runModel(published)).not.toEqual(await runModel(bytes))
  })
})

describe('linear model with integer input', () => {
  it('still accepts integers after lowering', async () => {
    const model = decodeModel(readZooModel('pipeline'))
    const type = model.graph!.input[0]!.type!.value
    if (type.case === 'tensorType') type.value.elemType = TensorProto_DataType.INT64
    const bytes = toBinary(ModelProtoSchema, model)
    const run = async (file: Uint8Array): Promise<number[]> => {
      const session = await InferenceSession.create(file, { logSeverityLevel: 4 })
      const data = BigInt64Array.from([3n, -1n, 4n, 1n, -5n, 9n])
      const { variable } = await session.run({ x: new Tensor('int64', data, [1, FEATURES]) })
      await session.release()
      return Array.from(variable!.data, Number)
    }
    const [was] = await run(bytes)
    const [is] = await run(lowerLinearOperators(bytes))
    expect(is).toBeCloseTo(was!, 5)
  })
})

describe('Scaler in front of a network', () => {
  it('is rejected with a hint to run "tributary model pack"', () => {
    const one = { kind: 'floats' as const, value: [1] }
    const scaler = node('ai.onnx.ml.Scaler', ['x'], 'scaled', { offset: one, scale: one })
    expect(describeNoGradient([scaler])).toEqual([
      expect.stringMatching(/Scaler.*"tributary model pack" writes/),
    ])
  })
})

describe('tree ensemble', () => {
  it('is rejected with a suggested alternative', () => {
    const forest = node('ai.onnx.ml.TreeEnsembleClassifier', ['x'], 'label')
    expect(describeNoGradient([forest])).toEqual([expect.stringMatching(/trainer.type: Trees/)])
  })
})

describe('model without ai.onnx.ml operators', () => {
  it('is returned unchanged', () => {
    const bytes = modelBytes(MLP)
    expect(lowerLinearOperators(bytes)).toBe(bytes)
  })
})
