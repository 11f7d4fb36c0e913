import { readFileSync } from 'node:fs'

import { create, fromBinary } from '@bufbuild/protobuf'
import { InferenceSession, Tensor } from './onnx-runtime.ts'
import { type GraphProto, GraphProtoSchema, ModelProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compiler/compile.ts'
import { ModelError } from '../errors.ts'
import { decodeModel, readModel } from './read.ts'
import { publishModel } from './publish.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'
import { filled, MLP, modelBytes, node, someNumbers, weight } from '../testdata/models.ts'
import { buildIrVersion3Model } from '../testdata/ir-version-3.ts'

async function trainAndPublish(bytes: Uint8Array, size: number) {
  const compiled = await compileTraining(readModel(bytes), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: 8,
  })
  const count = 20
  const samples = {
    x: Float32Array.from(someNumbers(count * size)),
    y: Int32Array.from({ length: count }, (_, index) => index % (compiled.manifest.label.classes ?? 1)),
    count,
  }
  const trainer = await LocalTrainer.load(compiled)
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const result = await trainer.trainEpochs({ parameters, samples, epochs: 5, learningRate: 0.05, seed: 1 })
  const { metrics } = await trainer.evaluate({ parameters: result.parameters, samples })
  const published = await publishModel(bytes, compiled.manifest, new Uint8Array(result.parameters.buffer))
  return { compiled, samples, metrics, published }
}

/** Independently computes the mean cross-entropy and accuracy of a published model. */
async function evaluateModel(
  model: Uint8Array,
  samples: { x: Float32Array; y: Int32Array; count: number },
  shape: number[],
) {
  const session = await InferenceSession.create(model)
  const x = new Tensor('float32', samples.x, [samples.count, ...shape])
  const output = Object.values(await session.run({ [session.inputNames[0] ?? '']: x }))[0]
  const logits = Array.from(output?.data ?? [], Number)
  const classes = logits.length / samples.count
  let loss = 0
  let correct = 0
  for (const [row, label] of samples.y.entries()) {
    const values = logits.slice(row * classes, (row + 1) * classes)
    loss += Math.log(values.reduce((sum, value) => sum + Math.exp(value), 0)) - (values[label] ?? 0)
    if (values.indexOf(Math.max(...values)) === label) correct += 1
  }
  return { loss: loss / samples.count, accuracy: correct / samples.count }
}

function decodeGraph(bytes: Uint8Array): GraphProto {
  return fromBinary(ModelProtoSchema, bytes).graph ?? create(GraphProtoSchema)
}

describe('publishModel', () => {
  it.each([
    { name: 'an MLP', file: 'mlp.onnx', shape: [6] },
    { name: 'a CNN that was exported in training mode', file: 'cnn.onnx', shape: [1, 8, 8] },
  ])(
    'the published model has the loss and accuracy that evaluation measured: $name',
    async ({ file, shape }) => {
      const bytes = readFileSync(new URL(`../testdata/${file}`, import.meta.url))
      const size = shape.reduce((product, length) => product * length, 1)
      const { published, samples, metrics } = await trainAndPublish(bytes, size)
      const measured = await evaluateModel(published, samples, shape)
      expect(measured.loss).toBeCloseTo(metrics.loss ?? NaN, 5)
      expect(measured.accuracy).toBeCloseTo(metrics.accuracy ?? NaN, 9)
      expect(await evaluateModel(published, samples, shape)).toEqual(measured)
    },
  )

  it('switches a model exported in training mode to inference mode', async () => {
    const bytes = readFileSync(new URL('../testdata/cnn.onnx', import.meta.url))
    const { published } = await trainAndPublish(bytes, 64)
    const { node: nodes } = decodeGraph(published)
    const [norm, dropout] = ['BatchNormalization', 'Dropout'].map((op) =>
      nodes.find(({ opType }) => opType === op),
    )
    expect(norm?.attribute.map(({ name }) => name)).toEqual(['epsilon', 'momentum'])
    expect(norm?.output.length).toBe(1)
    expect(dropout?.input.length).toBe(2)
    // The training_mode constant is removed; the ratio constant remains.
    expect(nodes.filter(({ opType }) => opType === 'Constant').length).toBe(1)
  })

  it('changes only the initializers', async () => {
    const bytes = modelBytes(MLP)
    const { published } = await trainAndPublish(bytes, 3)
    const before = decodeGraph(bytes)
    const after = decodeGraph(published)
    expect(after.node).toEqual(before.node)
    expect(after.input).toEqual(before.input)
    const shapes = (graph: GraphProto): unknown => graph.initializer.map(({ name, dims }) => [name, dims])
    expect(shapes(after)).toEqual(shapes(before))
    expect(after.initializer).not.toEqual(before.initializer)
  })

  it('preserves the outputs when given the initial parameters', async () => {
    const bytes = modelBytes(MLP)
    const { compiled, samples } = await trainAndPublish(bytes, 3)
    const same = await publishModel(bytes, compiled.manifest, compiled.initialParameters)
    expect(await evaluateModel(same, samples, [3])).toEqual(await evaluateModel(bytes, samples, [3]))
  })

  it('writes a separate initializer for each use of a deduplicated weight', async () => {
    const bytes = modelBytes({
      nodes: [
        node('Gemm', ['x', 'w1', 'zeros'], 'h'),
        node('Identity', ['zeros'], 'alias'),
        node('Gemm', ['h', 'w2', 'alias'], 'y'),
      ],
      initializers: { w1: weight(3, 3), w2: weight(3, 3), zeros: filled(0, 3) },
    })
    const { published, samples, metrics } = await trainAndPublish(bytes, 3)
    const measured = await evaluateModel(published, samples, [3])
    expect(measured.loss).toBeCloseTo(metrics.loss ?? NaN, 5)
    const model = readModel(published)
    expect(model.initializers.get('zeros.0.2')).not.toEqual(model.initializers.get('zeros.2.2'))
  })

  it('produces a model that can be compiled and trained again', async () => {
    const { published, metrics } = await trainAndPublish(modelBytes(MLP), 3)
    const again = await trainAndPublish(published, 3)
    expect(again.metrics.loss).toBeLessThan(metrics.loss ?? NaN)
  })

  it('lists exactly the remaining initializers as inputs in an IR version 3 file', async () => {
    const { published } = await trainAndPublish(buildIrVersion3Model(), 3)
    const { input, initializer } = decodeModel(published).graph!
    const names = initializer.map(({ name }) => name)
    expect(names).not.toContain('on')
    expect(input.map(({ name }) => name).toSorted()).toEqual(['x', ...names].toSorted())
  })

  it('rejects parameters or a model that do not match the graph descriptor', async () => {
    const bytes = modelBytes(MLP)
    const { compiled } = await trainAndPublish(bytes, 3)
    const { manifest, initialParameters } = compiled
    await expect(publishModel(bytes, manifest, initialParameters.subarray(4))).rejects.toThrow(
      /parameters have 100 bytes; the manifest's 26 elements need 104/,
    )
    const broken = Float32Array.from({ length: 26 }, (_, index) => (index === 5 ? NaN : 0))
    await expect(publishModel(bytes, manifest, new Uint8Array(broken.buffer))).rejects.toThrow(
      /element 5 is NaN/,
    )
    const other = modelBytes({
      ...MLP,
      initializers: { ...MLP.initializers, w1: weight(3, 5), b1: weight(5), w2: weight(5, 2) },
    })
    await expect(publishModel(other, manifest, initialParameters)).rejects.toThrow(ModelError)
  })
})
