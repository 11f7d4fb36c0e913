import { describe, expect, it } from 'vitest'

import type { PlannedData } from '../../data/data.ts'
import { readModel } from '../../onnx/read.ts'
import { filled, modelBytes, node, x } from '../../testdata/models.ts'
import { compileEvaluation } from '../evaluation/compile.ts'
import { admit, compile } from './testing/cases.ts'

const THREE_LOGITS = modelBytes({
  inputs: [x('batch', 4)],
  nodes: [node('Gemm', ['x', 'w', 'b'], 'y')],
  initializers: { w: filled(0, 4, 3), b: filled(0, 3) },
})
const SETTINGS = { loss: { type: 'SoftmaxCrossEntropy' } } as const
const audio = { sampleRate: 8000 }

describe.each([
  ['training', (model: Uint8Array) => compile(model, SETTINGS)],
  ['an evaluation', (model: Uint8Array) => compileEvaluation(readModel(model), SETTINGS)],
])('%s of a model with three logits', (_, run) => {
  const listWarnings = async (data: PlannedData) => (await run(admit(THREE_LOGITS, data))).warnings

  it('accepts three classes', async () => {
    expect(await listWarnings({ audio, classes: ['a', 'b', 'c'] })).toEqual([])
  })

  it('warns about two classes in a table', async () => {
    expect(await listWarnings({ classes: ['a', 'b'] })).toEqual([
      expect.stringContaining('has 2 names, but the model scores 3 classes'),
    ])
  })

  it.each(['ab', 'abcd'])('rejects the classes %s for recordings', async (names) => {
    await expect(listWarnings({ audio, classes: names.split('') })).rejects.toThrow(
      `has ${names.length} names, but the model scores 3 classes`,
    )
  })
})
