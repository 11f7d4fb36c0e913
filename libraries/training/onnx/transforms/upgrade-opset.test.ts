/*
 * After compilation, a model with an old opset must give the same results as the original file gives in ONNX Runtime.
 */
import { InferenceSession, Tensor } from '../onnx-runtime.ts'
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import { type Attributes, float, floatTensor, int, int64Tensor, ints, type Node } from '../../graph/graph.ts'
import { decodeModel, readModel } from '../read.ts'
import { listParameters } from '../../compiler/frontend/prepare.ts'
import { publishModel } from '../publish.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { modelBytes, type ModelParts, node, someNumbers, weight, x } from '../../testdata/models.ts'

function several(op: string, input: string, outputs: string[], attributes: Attributes): Node {
  return { op, name: '', inputs: [input], outputs, attributes }
}

/** Maps [batch, 2, 6] to [batch, 3] using the operators whose signatures changed in later opsets. */
function oldForms(opset: number): ModelParts {
  const dropout =
    opset < 12
      ? node('Dropout', ['row'], 'd', { ratio: float(0) })
      : node('Dropout', ['row', 'ratio', 'on'], 'd')
  return {
    inputs: [x('batch', 2, 6)],
    opset,
    nodes: [
      several('Split', 'x', ['a', 'b'], { axis: int(2), split: ints([2, 4]) }),
      several('Split', 'b', ['b1', 'b2'], { axis: int(2) }),
      node('Add', ['a', 'b1'], 'sum'),
      node('Mul', ['sum', 'b2'], 'product'),
      node('Softmax', ['product'], 'shares', { axis: int(2) }),
      node('Unsqueeze', ['shares'], 'image', { axes: ints([1]) }),
      node('Resize', ['image', 'none', 'none', 'sizes'], 'large', {
        coordinate_transformation_mode: { kind: 'string', value: 'asymmetric' },
      }),
      node('Squeeze', ['large'], 'square', { axes: ints([1]) }),
      node('ReduceSum', ['square'], 'total', { axes: ints([1]), keepdims: int(0) }),
      node('ReduceMax', ['square'], 'most', { axes: ints([1]), keepdims: int(0) }),
      node('Add', ['total', 'most'], 'row'),
      dropout,
      node('Gemm', ['d', 'w'], 'logits'),
      node('Softmax', ['logits'], 'y'),
    ],
    initializers: {
      none: floatTensor([], [0]),
      sizes: int64Tensor([2, 1, 4, 4]),
      w: weight(4, 3),
      ...(opset >= 12 && {
        ratio: floatTensor([0], []),
        on: { type: 'bool', shape: [], data: Uint8Array.of(1) },
      }),
    },
  }
}

const SAMPLES = {
  x: Float32Array.from(someNumbers(24)),
  y: Float32Array.from(someNumbers(6, 2)),
  count: 2,
}

/** Computes the model's mean squared error with ONNX Runtime. */
async function computeLoss(bytes: Uint8Array): Promise<number> {
  const session = await InferenceSession.create(bytes, { intraOpNumThreads: 1, logSeverityLevel: 4 })
  const { y } = await session.run({ x: new Tensor('float32', SAMPLES.x, [2, 2, 6]) })
  await session.release()
  const errors = Array.from(y?.data as Float32Array, (value, at) => (value - (SAMPLES.y[at] ?? NaN)) ** 2)
  return errors.reduce((sum, error) => sum + error, 0) / errors.length
}

describe('opset upgrade', () => {
  it.each([11, 12])('trains an opset %i model and publishes it in the same opset', async (opset) => {
    const bytes = modelBytes(oldForms(opset))
    const compiled = await compileTraining(readModel(bytes), {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 2,
    })
    const trainer = await LocalTrainer.load(compiled)
    const parameters = new Float32Array(compiled.initialParameters.buffer)
    const request = { parameters, samples: SAMPLES, epochs: 5, learningRate: 0.5, seed: 1 }
    const { metrics: before } = await trainer.evaluate(request)
    const trained = await trainer.trainEpochs(request)
    const { metrics: after } = await trainer.evaluate({ ...request, parameters: trained.parameters })
    await trainer.close()
    const published = await publishModel(bytes, compiled.manifest, new Uint8Array(trained.parameters.buffer))

    expect(before.loss).toBeCloseTo(await computeLoss(bytes), 6)
    expect(trained.epochLosses[0]).toBeCloseTo(before.loss ?? NaN, 6)
    expect(after.loss).toBeLessThan(before.loss ?? NaN)
    expect(await computeLoss(published)).toBeCloseTo(after.loss ?? NaN, 6)
    expect(decodeModel(published).opsetImport.map(({ version }) => version)).toEqual([BigInt(opset)])
  })

  it('rejects an old Softmax that normalizes over several dimensions', async () => {
    const parts: ModelParts = {
      inputs: [x('batch', 2, 3)],
      opset: 12,
      nodes: [node('MatMul', ['x', 'w'], 'h'), node('Softmax', ['h'], 's'), node('Relu', ['s'], 'y')],
      initializers: { w: weight(3, 3) },
    }
    const configuration = {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 2,
    } as const
    await expect(compileTraining(readModel(modelBytes(parts)), configuration)).rejects.toThrow(
      /Softmax "s" .*in opset 12 it normalizes over all dimensions of \[2, 2, 3\] from axis 1 onward; export with opset 13/,
    )
    await expect(
      compileTraining(readModel(modelBytes({ ...parts, opset: 13 })), configuration),
    ).resolves.toBeDefined()
  })
})

describe('weight split by SplitToSequence (torch.chunk)', () => {
  it('is listed as trainable without compiling the model', () => {
    const initializers = { w: weight(3, 4), two: int64Tensor([2], []), first: int64Tensor([0], []) }
    const nodes = [
      node('SplitToSequence', ['w', 'two'], 'parts', { axis: int(1) }),
      node('SequenceAt', ['parts', 'first'], 'part'),
      node('MatMul', ['x', 'part'], 'y'),
    ]
    const { parameters } = listParameters(readModel(modelBytes({ nodes, initializers })))
    expect(parameters.map(({ name }) => name)).toEqual(['w'])
  })
})
