/* The built-in engine on files with the metadata tributary.tensors. */
import { describe, expect, it } from 'vitest'

import { prepareForServing } from '../../data/data.ts'
import type { Attributes, Graph } from '../../graph/graph.ts'
import { publishModel } from '../../onnx/publish.ts'
import { type Model, readModel } from '../../onnx/read.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { filled, MLP, modelBytes, node, weight } from '../../testdata/models.ts'
import {
  predictRecorded,
  RECORDED,
  recordedFile,
  toTrainedVector,
  withRecord,
} from '../../testing/recorded.ts'
import { maxAbsoluteError } from '../../testing/zoo.ts'
import { compileTraining } from '../compile.ts'
import { findProblems, listParameters } from './prepare.ts'

const NET = recordedFile('net.onnx')
const SETTINGS = { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD' }, batchSize: 4 } as const
const TRAINABLE = [
  'conv.bias',
  'conv.weight',
  'head.bias',
  'mix.bias',
  'mix.weight',
  'norm.bias',
  'norm.weight',
]
const STATE = ['norm.running_mean', 'norm.running_var']

function listNames(model: Model, frozen: string[] = []): string[] {
  return listParameters(model, frozen)
    .parameters.map(({ name }) => name)
    .toSorted()
}

describe('a file that records its tensors', () => {
  it("takes PyTorch's steps, without frozen layers and buffers, and with one tensor for tied weights", async () => {
    const model = readModel(NET)
    const nodes = model.nodes.map((each) =>
      each.op === 'Dropout' ? node('Identity', each.inputs.slice(0, 1), each.outputs[0]!) : each,
    )
    const compiled = await compileTraining({ ...model, nodes }, SETTINGS)
    expect(compiled.manifest.parameters.map(({ name }) => name).toSorted()).toEqual(
      [...TRAINABLE, ...STATE].toSorted(),
    )
    expect(compiled.warnings).toEqual([])
    const trainer = await LocalTrainer.load(compiled)
    const losses: number[] = []
    await trainer.trainEpochs({
      parameters: new Float32Array(compiled.initialParameters.buffer),
      samples: { x: Float32Array.from(RECORDED.x), y: Int32Array.from(RECORDED.y), count: 4 },
      epochs: 5,
      learningRate: 0.5,
      seed: 1,
      onProgress: ({ loss }) => losses.push(loss),
    })
    await trainer.close()
    expect(maxAbsoluteError(losses, RECORDED.losses)).toBeLessThan(2e-6)
  })

  it.each([
    ['as exported', '', 1],
    ['with an image input', '{"image":{"divideBy":4}}', 4],
  ])("%s, publishes PyTorch's outputs and a true record", async (_, data, factor) => {
    const served = prepareForServing(NET, data)
    const { manifest } = await compileTraining(readModel(served), SETTINGS)
    const published = await publishModel(served, manifest, toTrainedVector(manifest.parameters))
    const outputs = await predictRecorded(
      published,
      RECORDED.x.map((value) => value * factor),
    )
    expect(maxAbsoluteError(outputs, RECORDED.outputs)).toBeLessThan(1e-5)
    expect(readModel(published).metadata.record?.names).toEqual(Object.keys(RECORDED.trained))
    expect(listNames(readModel(published))).toEqual(listNames(readModel(NET)))
  })

  it.each([
    [['head.weight'], ['mix.weight']],
    [['norm.*'], ['norm.bias', 'norm.weight', ...STATE]],
    [['stem.*'], []],
  ])('also freezes %j', (patterns, names) => {
    const model = readModel(NET)
    expect(listNames(model, patterns)).toEqual(listNames(model).filter((name) => !names.includes(name)))
  })

  it('keeps the running statistics that it freezes', () => {
    const record = { names: [...TRAINABLE, ...STATE], buffers: STATE, frozen: STATE }
    expect(listNames(readModel(withRecord(NET, record)))).toEqual(TRAINABLE)
  })

  it('never splits a recorded tensor, and trains no other initializer', () => {
    const nodes = [
      node('Add', ['x', 'b'], 'h'),
      node('MatMul', ['h', 'w'], 'p'),
      node('Add', ['p', 'b'], 'y'),
    ]
    const bytes = modelBytes({ nodes, initializers: { b: filled(0, 3), w: weight(3, 3) } })
    expect(listNames(readModel(bytes))).toEqual(['b.0.1', 'b.2.1', 'w'])
    expect(listNames(readModel(withRecord(bytes, { names: ['b'] })))).toEqual(['b'])
  })

  it('keeps its unused tensors when a branch is resolved', async () => {
    const branch = (op: string): Attributes[string] => {
      const value: Graph = {
        inputs: [],
        outputs: [{ name: op }],
        initializers: new Map(),
        nodes: [node(op, ['h'], op)],
      }
      return { kind: 'graph', value }
    }
    const bytes = modelBytes({
      nodes: [
        node('MatMul', ['x', 'w'], 'h'),
        node('If', ['yes'], 'y', { then_branch: branch('Relu'), else_branch: branch('Tanh') }),
      ],
      initializers: {
        w: weight(3, 2),
        unused: weight(0),
        yes: { type: 'bool', shape: [], data: Uint8Array.of(1) },
      },
    })
    const recorded = withRecord(bytes, { names: ['w', 'unused'] })
    const { manifest, initialParameters } = await compileTraining(readModel(recorded), SETTINGS)
    const published = readModel(await publishModel(recorded, manifest, initialParameters))
    expect([...published.initializers.keys()]).toEqual(['w', 'unused'])
  })

  it.each([
    [{ names: ['w1', 'folded'] }, 'does not store ("folded")'],
    [{ version: 2 }, 'upgrade Tributary'],
    [{ names: ['w1', 'b1'], frozen: ['w1', 'b1'] }, 'requires_grad=False when it was exported'],
  ])('with the record %j can be read for serving, but not trained', (record, message) => {
    const model = readModel(withRecord(modelBytes(MLP), record))
    expect(findProblems(model)).toEqual([expect.stringContaining(message)])
  })
})
