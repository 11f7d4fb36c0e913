/* A file whose weights are Constant nodes (Paddle2ONNX) must train like the same model with initializers. */
import { InferenceSession, Tensor } from '../onnx-runtime.ts'
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import { decodeModel, readModel } from '../read.ts'
import { publishModel } from '../publish.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { filled, modelBytes, type ModelParts, node, someNumbers, weight } from '../../testdata/models.ts'

/** Two layers that share a zero bias, plus an exporter-generated constant. */
const PARTS: ModelParts = {
  nodes: [
    node('MatMul', ['x', 'w1'], 'product'),
    node('Add', ['product', 'zeros'], 'h'),
    node('Mul', ['h', 'helper.constant.0'], 'scaled'),
    node('Relu', ['scaled'], 'r'),
    node('Gemm', ['r', 'w2', 'zeros'], 'y'),
  ],
  initializers: {
    w1: weight(3, 4),
    w2: weight(4, 4),
    zeros: filled(0, 4),
    'helper.constant.0': filled(2, 1),
  },
}

function inNodes({ nodes, initializers = {} }: ModelParts): ModelParts {
  const constants = Object.entries(initializers).map(([name, value]) =>
    node('Constant', [], name, { value: { kind: 'tensor', value } }),
  )
  return { nodes: [...constants, ...nodes] }
}

async function trainAndPublish(bytes: Uint8Array, frozen: string[] = []) {
  const compiled = await compileTraining(readModel(bytes), {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: 4,
    frozen,
  })
  const trainer = await LocalTrainer.load(compiled)
  const samples = {
    x: Float32Array.from(someNumbers(24)),
    y: Float32Array.from(someNumbers(32, 2)),
    count: 8,
  }
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const request = { parameters, samples, epochs: 3, learningRate: 0.1, seed: 1 }
  const result = await trainer.trainEpochs(request)
  await trainer.close()
  const published = await publishModel(bytes, compiled.manifest, new Uint8Array(result.parameters.buffer))
  return { result, published, names: compiled.manifest.parameters.map(({ initializer }) => initializer) }
}

async function runModel(bytes: Uint8Array): Promise<number[]> {
  const session = await InferenceSession.create(bytes, { intraOpNumThreads: 1, logSeverityLevel: 4 })
  const { y } = await session.run({ x: new Tensor('float32', Float32Array.from(someNumbers(6)), [2, 3]) })
  await session.release()
  return Array.from(y?.data as Float32Array)
}

describe('weights in Constant nodes', () => {
  it('are trained like initializers and stay Constant nodes in the published model', async () => {
    const plain = await trainAndPublish(modelBytes(PARTS), ['helper.constant.0'])
    const given = await trainAndPublish(modelBytes(inNodes(PARTS)))
    expect(given.names).toEqual(plain.names)
    expect(given.result.epochLosses).toEqual(plain.result.epochLosses)
    expect(await runModel(given.published)).toEqual(await runModel(plain.published))

    const { initializer, node: nodes } = decodeModel(given.published).graph!
    expect(initializer).toEqual([])
    expect(nodes.filter(({ opType }) => opType === 'Constant')).toHaveLength(5)
    expect((await trainAndPublish(given.published)).names).toHaveLength(4)
  })

  it('are treated as constants if the file also has initializers', async () => {
    const [first, ...others] = inNodes(PARTS).nodes
    const { w1 } = PARTS.initializers!
    expect(first?.outputs).toEqual(['w1'])
    const { names } = await trainAndPublish(modelBytes({ nodes: others, initializers: { w1: w1! } }))
    expect(names).toEqual(['w1'])
  })
})
