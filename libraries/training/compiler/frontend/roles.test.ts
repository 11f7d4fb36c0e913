// Scalar module parameters are trainable and formula constants are not. Only exporter metadata distinguishes them.
import { describe, expect, it } from 'vitest'

import { type ExporterMetadata, EMPTY_METADATA } from '../../onnx/exporter-metadata.ts'
import type { Node } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { listParameters } from './prepare.ts'
import { filled, modelBytes, node, weight } from '../../testdata/models.ts'

/**
 * Builds a model whose formula uses a single-element tensor of the given shape. Returns its trainable parameters except
 * `w`.
 */
function listTrainable(
  name: string,
  shape: number[],
  notes: Partial<ExporterMetadata> = {},
  last?: Node,
): string[] {
  const bytes = modelBytes({
    nodes: [
      node('MatMul', ['x', 'w'], 'h'),
      node('Relu', ['h'], 'r'),
      last ?? node('Mul', ['r', name], 'y'),
      ...(last ? [node('Mul', ['r', 'made'], 'y')] : []),
    ],
    initializers: { w: weight(3, 2), [name]: filled(0.25, ...shape) },
  })
  const model = { ...readModel(bytes), metadata: { ...EMPTY_METADATA, ...notes } }
  return listParameters(model)
    .parameters.map((parameter) => parameter.name)
    .filter((found) => found !== 'w')
}

describe('single-element initializers', () => {
  it.each([[[]], [[1]], [[1, 1]]])('trains a module parameter of shape %j', (shape) => {
    const notes = { parameters: new Set(['logit_scale']) }
    expect(listTrainable('logit_scale', shape, notes)).toEqual(['logit_scale'])
    expect(listTrainable('logit_scale', shape, notes, node('Exp', ['logit_scale'], 'made'))).toEqual([
      'logit_scale',
    ])
    expect(listTrainable('logit_scale', shape, notes, node('Pow', ['r', 'logit_scale'], 'made'))).toEqual([
      'logit_scale',
    ])
  })

  it.each(['val_47', 'onnx::Mul_12', '/attention/Constant_3_output_0'])(
    'never trains an exporter-generated constant, whatever its shape: %s',
    (name) => {
      for (const shape of [[], [1], [1, 1]]) expect(listTrainable(name, shape)).toEqual([])
    },
  )

  it('trains a value that the exporter computed from a parameter', () => {
    expect(
      listTrainable('val_3', [1], { foldedFrom: new Map([['val_3', ['block.scale', 'val_2']]]) }),
    ).toEqual(['val_3'])
    expect(listTrainable('val_3', [1], { foldedFrom: new Map([['val_3', ['val_1', 'val_2']]]) })).toEqual([])
  })

  it('trains a value of unknown origin only if it has rank 1', () => {
    expect(listTrainable('alpha', [1])).toEqual(['alpha'])
    expect(listTrainable('alpha', [])).toEqual([])
    expect(listTrainable('alpha', [1, 1])).toEqual([])
  })
})
