import { expect, it } from 'vitest'

import { constantTensor, type Operator } from './file/model.ts'
import { nameLayers } from './layer-names.ts'

/** Takes the operator, and then the names of its output and its constants, without the model's own scope. */
function toOperator(text: string): Operator {
  const [name = '', ...names] = text.split(' ')
  const tensors = names.map((each) =>
    constantTensor(each.replaceAll(/^|;/g, '$&net/'), [1], Float32Array.of(1)),
  )
  return { name, version: 1, outputs: tensors.slice(0, 1), inputs: tensors.slice(1) }
}

it.each([
  {
    title: 'an unrelated layer comes first',
    operators: ['CONV_2D relu/Relu;b/Conv2D;a/Conv2D1 a/Conv2D', 'CONV_2D b/BiasAdd;b/Conv2D1 b/Conv2D'],
    layers: 'a b',
  },
  {
    title: 'an unrelated layer is in the names of kernels too, before or after the right one',
    operators: [
      'DEPTHWISE_CONV_2D bn/Norm;a/depthwise;c/depthwise1 bn/Norm;a/depthwise;c/depthwise',
      'DEPTHWISE_CONV_2D bn/Norm;c/depthwise;b/depthwise1 bn/Norm;c/depthwise;b/depthwise',
      'DEPTHWISE_CONV_2D bn/Norm;c/depthwise1 bn/Norm;c/depthwise',
    ],
    layers: 'a b c',
  },
  {
    title: 'two layers are unrelated',
    operators: [
      'CONV_2D b/depthwise;c/Conv2D;a/Conv2D1 a/Conv2D',
      'DEPTHWISE_CONV_2D b/depthwise;c/Conv2D2 b/depthwise;c/Conv2D',
      'CONV_2D Identity c/Conv2D',
    ],
    layers: 'a b c',
  },
  {
    title: "a layer shares another layer's kernel or bias",
    operators: ['FULLY_CONNECTED a/MatMul;a/Relu b/MatMul', 'FULLY_CONNECTED Identity b/MatMul a/MatMul'],
    layers: 'a b',
  },
  {
    title: 'an activation is fused into a normalization',
    operators: ['MUL bn/Norm2 bn/Norm1', 'ADD relu/Relu6;bn/Norm bn/Norm'],
    layers: 'bn bn',
  },
  { title: 'the names have no layer', operators: ['ADD sum c', 'CONV_2D out w'], layers: 'layer_0 layer_1' },
])('finds the layers if $title', ({ operators, layers }) => {
  const named = nameLayers(operators.map(toOperator), ({ name }) => !['ADD', 'MUL'].includes(name))
  expect(named.map(({ name }) => name).join(' ')).toBe(layers)
})
