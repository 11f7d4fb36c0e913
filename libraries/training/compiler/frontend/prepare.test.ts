import { describe, expect, it } from 'vitest'

import { int } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { filled, MLP, modelBytes, node, weight } from '../../testdata/models.ts'
import { prepareModel } from './prepare.ts'

describe('prepareModel', () => {
  it('computes further values from the trained parameters, without making new ones', () => {
    const nodes = [
      node('Sub', ['x', 'center'], 'y'),
      node('Sub', ['x', 'center'], 'again'),
      node('MatMul', ['again', 'other'], 'scores'),
      node('Hardmax', ['scores'], 'best'),
      node('ArgMax', ['best'], 'class', { axis: int(1) }),
    ]
    const model = readModel(
      modelBytes({ nodes, initializers: { center: filled(0, 3), other: weight(3, 3) } }),
    )
    const prepared = prepareModel(model, [], { alsoCompute: ['class'] })
    expect(prepared.model.outputs).toEqual([{ name: 'y' }, { name: 'class' }])
    expect(prepared.parameters.map(({ name }) => name)).toEqual(['center'])
    expect(prepared.nodes.filter(({ forwardOnly }) => forwardOnly).map(({ op }) => op)).toEqual(['Hardmax'])
  })

  it('makes every weight a constant if the model is only evaluated', () => {
    const model = readModel(
      modelBytes({ ...MLP, nodes: [...MLP.nodes, node('Hardmax', ['y'], 'z')], output: 'z' }),
    )
    const { parameters, constants } = prepareModel(model, [], { forwardOnly: true })
    expect({ parameters, constants }).toEqual({
      parameters: [],
      constants: new Set(['w1', 'b1', 'w2', 'b2']),
    })
  })
})
