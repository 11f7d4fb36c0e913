// A container trainer's tensors in ONNX files, most of them real exports.
import { create } from '@bufbuild/protobuf'
import { TensorProto_DataType as DataType, TensorProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'
import { DEFAULT_RUNNING_STATE } from '#federation/trainer/settings.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { prepareForServing } from '#training/data/data.ts'
import { serializeModel } from '#training/onnx/proto/serialize.ts'
import { decodeModel, readModel } from '#training/onnx/read.ts'
import { withNamedLossDetached } from '#training/onnx/transforms/detached-loss.ts'
import { MLP, modelBytes, node, weight, x } from '#training/testdata/models.ts'
import {
  predictRecorded,
  RECORDED,
  recordedFile,
  toTrainedVector,
  withRecord,
} from '#training/testing/recorded.ts'
import { getGolden, maxAbsoluteError, predictions, zooFile } from '#training/testing/zoo.ts'
import { type DescribedTensors, describeTensors } from './describe.ts'
import { readTensorFile } from './read.ts'
import { writeParameters } from './write.ts'

const NET = recordedFile('net.onnx')

const describeFile = (bytes: Uint8Array): DescribedTensors =>
  describeTensors(readTensorFile(bytes), DEFAULT_RUNNING_STATE)

function publish(bytes: Uint8Array, parameters: Uint8Array): Buffer {
  return Buffer.concat(writeParameters(readTensorFile(bytes), describeFile(bytes).descriptor, parameters))
}

describe('an export of tributary_fl.torch', () => {
  it('has the same tensors as the safetensors file of the same model', () => {
    const onnx = describeFile(NET)
    const other = describeFile(recordedFile('net.safetensors'))
    expect(onnx).toEqual({ ...other, descriptor: { ...other.descriptor, source: 'onnx' } })
  })

  it.each([
    ['as exported', '', 1],
    ['with an image input', '{"image":{"divideBy":4},"classes":["a","b","c"]}', 4],
  ])(
    "%s, gives PyTorch's outputs with PyTorch's weights, and can start the next campaign",
    async (_, data, factor) => {
      const served = prepareForServing(NET, data)
      const { descriptor } = describeFile(served)
      expect(descriptor).toEqual(describeFile(NET).descriptor)
      const trained = toTrainedVector(descriptor.parameters)
      const published = publish(served, trained)
      const outputs = await predictRecorded(
        published,
        RECORDED.x.map((value) => value * factor),
      )
      expect(maxAbsoluteError(outputs, RECORDED.outputs)).toBeLessThan(1e-5)
      const next = describeFile(published)
      expect([next.descriptor, toBytes(next.parameters)]).toEqual([descriptor, trained])
    },
  )

  it('is rejected after a tool has removed its unused initializers', () => {
    const model = decodeModel(NET)
    model.graph!.initializer = model.graph!.initializer.filter(({ name }) => !name.startsWith('unused'))
    expect(() => describeFile(serializeModel(model))).toThrow(/not store \("unused.weight", "unused.bias"\)/)
  })
})

describe('an ONNX file without a record', () => {
  it.each([
    ['torch/lstm-optimized.onnx', /only 2 of the model's 6 tensors .* "layer.weight_ih_l0", .* and 1 more/],
    ['torch/shared-optimized.onnx', /only 12 of the model's 34 tensors .*tributary_fl\.torch\.export/],
    ['torch/lstm-fixed.onnx', /only 2 of the ONNX file's 5 weights .* "onnx::LSTM_117"/],
    ['torch/shared-merged.onnx', /only 12 of the ONNX file's 34 weights .*tributary_fl\.torch\.export/],
    ['tensorflow/lstm.onnx', /only 2 of the ONNX file's 5 weights .* "W0__277".*safetensors/],
    ['torch/mlp-default.onnx', /external data/],
    ['sklearn/linear.onnx', /no trainable tensor \(it has no named weights\)/],
  ])('is rejected: %s', (file, message) => {
    expect(() => describeFile(zooFile(file))).toThrow(message)
  })

  it('is rejected if the TorchScript exporter merged equal tensors', () => {
    const nodes = [node('Identity', ['a.bias'], 'b.bias'), node('Sum', ['x', 'a.bias', 'b.bias'], 'y')]
    const model = decodeModel(modelBytes({ nodes, initializers: { 'a.bias': weight(3) } }))
    const bytes = serializeModel({ ...model, producerName: 'pytorch' })
    expect(() => describeFile(bytes)).toThrow(/only 1 of the ONNX file's 2 weights .* merged "b.bias"/)
  })

  it('is rejected if a tensor keeps its name, but one use reads a folded copy', () => {
    const model = decodeModel(zooFile('torch/mlp-dynamo.onnx'))
    const { initializer, valueInfo } = model.graph!
    const [info] = valueInfo.filter(({ metadataProps }) => metadataProps.length > 0)
    const entry = {
      ...info!.metadataProps[0]!,
      key: 'pkg.onnxscript.optimizer.folded_from',
      value: "['0.weight']",
    }
    initializer.push({ ...initializer[0]!, name: 'val_9' })
    valueInfo.push({ ...info!, name: 'val_9', metadataProps: [entry] })
    expect(() => describeFile(serializeModel(model))).toThrow(
      /only 5 of the model's 6 tensors .* "0.weight",/,
    )
  })

  it.each(['torch/resnet-dynamo.onnx', 'torch/resnet-script.onnx', 'torch/lstm-dynamo.onnx'])(
    'offers every parameter of the framework, in no recorded order: %s',
    (file) => {
      const { descriptor, warnings } = describeFile(zooFile(file))
      expect(descriptor).toMatchObject({
        trainableCount: getGolden(file).learning,
        ordered: false,
        constants: [],
      })
      expect(warnings).toEqual([expect.stringContaining('tributary_fl.torch.export records the order')])
    },
  )

  it.each(['torch/resnet-script.onnx', 'torch/tokens-script.onnx'])(
    'is published in inference mode: %s',
    async (file) => {
      const published = publish(zooFile(file), toBytes(describeFile(zooFile(file)).parameters))
      const inTraining = (bytes: Uint8Array) =>
        readModel(bytes).nodes.filter(
          ({ op, inputs, attributes }) =>
            'training_mode' in attributes || (op === 'Dropout' && inputs.length > 2),
        )
      expect([inTraining(zooFile(file)).length > 0, inTraining(published)]).toEqual([true, []])
      expect((await predictions(published, getGolden(file))).every(Number.isFinite)).toBe(true)
    },
  )

  it("names the exporter's constants that the trainer does not get", () => {
    const { descriptor, warnings } = describeFile(zooFile('sklearn/binary.onnx'))
    expect(descriptor.names).toEqual(['coefficient', 'coefficient1', 'intercepts', 'intercepts1'])
    expect(warnings[0]).toMatch(/constants of the graph.*: "unity"$/)
  })

  it('does not offer the constants that scale its input', () => {
    const columns = ['a', 'b', 'c'].map((name) => ({ name, center: 1, width: 2 }))
    const scaled = prepareForServing(modelBytes(MLP), JSON.stringify({ columns }))
    expect(describeFile(scaled).descriptor).toEqual(describeFile(modelBytes(MLP)).descriptor)
  })
})

describe('the initializers of an ONNX file', () => {
  it('keep their types, also if typed fields hold the data', () => {
    const model = decodeModel(modelBytes({ nodes: [node('Relu', ['x'], 'y')] }))
    model.graph!.initializer = [
      { name: '0', dataType: DataType.FLOAT, floatData: [1] },
      { name: '1', dataType: DataType.DOUBLE, doubleData: [2] },
      { name: '2', dataType: DataType.FLOAT16, int32Data: [0x4200] },
      { name: '3', dataType: DataType.BFLOAT16, int32Data: [0x4080] },
      { name: '4', dataType: DataType.INT8, int32Data: [-1] },
    ].map((fields) => create(TensorProtoSchema, { ...fields, dims: [1n] }))
    const bytes = withRecord(serializeModel(model), { names: ['0', '1', '2', '3', '4'] })
    const { descriptor, parameters, constants } = describeFile(bytes)
    expect([...parameters]).toEqual([1, 2, 3, 4])
    expect(constants).toMatchObject([{ dtype: 'I8', data: Uint8Array.of(255) }])
    const published = publish(bytes, toBytes(Float32Array.of(5, 6, 7, 8)))
    expect(describeFile(published)).toMatchObject({ descriptor, parameters: Float32Array.of(5, 6, 7, 8) })
    const fields = decodeModel(published).graph!.initializer.map((each) => [
      ...each.floatData,
      ...each.doubleData,
      ...each.int32Data,
    ])
    expect(fields).toEqual([[], [], [], [], [-1]])
  })

  it('include those of a detached loss', () => {
    const whole = modelBytes({
      inputs: [x('batch', 3), { ...x('batch', 3), name: 'label' }],
      nodes: [node('Mul', ['x', 'w'], 'y'), node('Sum', ['y', 'label', 'margin'], 'loss')],
      initializers: { w: weight(3), margin: weight(1) },
      outputs: ['y', 'loss'],
    })
    const bytes = withNamedLossDetached(withRecord(whole, { names: ['w', 'margin'] }), { labels: ['label'] })
    expect(decodeModel(bytes).graph!.initializer).toHaveLength(1)
    const published = publish(bytes, toBytes(Float32Array.of(1, 2, 3, 4)))
    expect([...describeFile(published).parameters]).toEqual([1, 2, 3, 4])
  })
})
