import { fromBinary, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compiler/compile.ts'
import { int, int64Tensor, ints, type ValueInfo } from '../graph/graph.ts'
import { node, weight, x } from '../testdata/models.ts'
import { loadSession } from './load-session.ts'
import { publishModel } from './publish.ts'
import { readModel } from './read.ts'
import { withDetachedLoss, withNamedLossDetached } from './transforms/detached-loss.ts'
import { writeModel } from './write.ts'

const value = (name: string, ...shape: number[]): ValueInfo => ({
  name,
  type: 'float32',
  shape: ['batch', ...shape],
})

/** `own` is a weight that only the loss uses. The prediction reads the batch size from the label, as exports do. */
function build(outputs: ValueInfo[] = [value('y', 2), value('loss')]): Uint8Array {
  const nodes = [
    node('Shape', ['label'], 'rows', { end: int(1) }),
    node('Concat', ['rows', 'two'], 'sizes', { axis: int(0) }),
    node('MatMul', ['x', 'w'], 'h'),
    node('MatMul', ['h', 'own'], 'guess'),
    node('Reshape', ['h', 'sizes'], 'y'),
    node('Sub', ['guess', 'label'], 'error'),
    node('ReduceSumSquare', ['error'], 'loss', { axes: ints([1]), keepdims: int(0) }),
  ]
  const initializers = new Map(Object.entries({ w: weight(3, 2), own: weight(2, 2), two: int64Tensor([2]) }))
  return writeModel({ inputs: [value('label', 2), x('batch', 3)], outputs, nodes, initializers }, 'test', 17)
}

async function listServed(file: Uint8Array): Promise<(readonly string[])[]> {
  const session = await loadSession(file)
  const names = [session.inputNames, session.outputNames]
  await session.release()
  return names
}

describe('withDetachedLoss', () => {
  it('makes the model servable without labels', async () => {
    const file = withDetachedLoss(build())
    expect(await listServed(file)).toEqual([['x'], ['y']])
    expect([...readModel(file).initializers.keys()]).toEqual(['w', 'two'])
  })

  it('stores the loss so that it can be read again', () => {
    const { storedLoss } = readModel(withDetachedLoss(build()))
    expect(storedLoss).toMatchObject({ output: 'loss', labels: ['label'] })
    expect(storedLoss?.read().nodes.map(({ name }) => name)).toEqual(
      'rows sizes h y guess error loss'.split(' '),
    )
  })

  it.each([
    { name: 'no output named loss', file: build([value('y', 2), value('error', 2)]) },
    { name: 'no other output', file: build([value('loss')]) },
    { name: 'a loss that is not one number per sample', file: build([value('y', 2), value('loss', 2)]) },
    { name: 'a label that another output needs', file: build([value('error', 2), value('loss')]) },
    { name: 'a stored loss', file: withDetachedLoss(build()) },
  ])('returns the same bytes for a file with $name', ({ file }) => {
    expect(withDetachedLoss(file)).toBe(file)
  })
})

describe('withNamedLossDetached', () => {
  it('also stores other outputs that need a label', async () => {
    const file = build([value('error', 2), value('y', 2), value('loss')])
    const detached = withNamedLossDetached(file, { labels: ['label'] })
    expect(await listServed(detached)).toEqual([['x'], ['y']])
    expect(readModel(detached).storedLoss?.output).toBe('loss')
  })

  it.each([
    { names: { output: 'cost' }, want: 'the model has no output "cost"; it has "y", "loss"' },
    { names: { labels: ['target'] }, want: 'the model has no input "target"; it has "label", "x"' },
    { names: { labels: ['label', 'x'] }, want: 'the model has no output to serve' },
  ])('rejects $names', ({ names, want }) => {
    expect(() => withNamedLossDetached(build(), names)).toThrow(want)
  })
})

describe('a stored loss', () => {
  it.each([
    { name: 'tributary.loss.v2', want: /which a newer release wrote/ },
    { name: 'adam', want: /the model has training_info: provide the inference model/ },
  ])('is rejected under the name $name', ({ name, want }) => {
    const model = fromBinary(ModelProtoSchema, withDetachedLoss(build()))
    Object.assign(model.trainingInfo[0]?.algorithm ?? {}, { name })
    expect(() => readModel(toBinary(ModelProtoSchema, model))).toThrow(want)
  })

  async function publishWithOnes(file: Uint8Array, type: 'Model' | 'MeanSquaredError'): Promise<Uint8Array> {
    const { manifest } = await compileTraining(readModel(file), {
      loss: { type },
      optimizer: { type: 'SGD' },
      batchSize: 2,
    })
    return publishModel(
      file,
      manifest,
      new Uint8Array(new Float32Array(manifest.parameterCount).fill(1).buffer),
    )
  }

  it.each([
    { type: 'Model', own: [1, 1, 1, 1] },
    { type: 'MeanSquaredError', own: [...weight(2, 2).data] },
  ] as const)('stays trainable after a campaign with loss $type', async ({ type, own }) => {
    const published = await publishWithOnes(withDetachedLoss(build()), type)
    expect(await listServed(published)).toEqual([['x'], ['y']])
    expect([...(readModel(published).storedLoss?.read().initializers.get('own')?.data ?? [])]).toEqual(own)
    expect(await listServed(await publishWithOnes(published, 'Model'))).toEqual([['x'], ['y']])
  })
})
