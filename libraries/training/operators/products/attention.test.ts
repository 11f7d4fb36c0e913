/*
 * Tests unsupported Attention variants, and edge cases in which training must match the serving kernel. Supported
 * variants are covered by the golden cases, ONNX's node tests and the random cases.
 */
import { InferenceSession, Tensor } from '../../onnx/onnx-runtime.ts'
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import { float, floatTensor, int, MAX_FLOAT32 } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { filled, modelBytes, node, weight, x } from '../../testdata/models.ts'
import { runGraph } from '../../testing/graph-run.ts'

interface Given {
  /** The inputs from the mask onward. */
  inputs?: string[]
  precision?: number
  cap?: number
  mask?: [number, number]
  /** Whether shape discovery must run the model. */
  runs?: boolean
}

const masked = (...mask: [number, number]): Given => ({ inputs: ['mask'], mask })

/** Self-attention over three positions with one head of size 2. */
function model(given: Given): Uint8Array {
  const { inputs = [], precision = 1, cap = 0, mask = [3, 3], runs = false } = given
  const made = runs ? 'attention' : 'y'
  return modelBytes({
    opset: 24,
    inputs: [x('batch', 1, 3, 2)],
    nodes: [
      node('MatMul', ['x', 'w'], 'q'),
      node('Attention', ['q', 'q', 'q', ...inputs], made, {
        softmax_precision: int(precision),
        softcap: float(cap),
      }),
      ...(runs ? [node('Shape', [made], 'shape'), node('Reshape', [made, 'shape'], 'y')] : []),
    ],
    initializers: { w: weight(2, 2), past: filled(1, 1, 1, 3, 2), mask: filled(0.5, ...mask) },
  })
}

describe('unsupported Attention nodes', () => {
  it.each([
    { name: 'with a KV cache', given: { inputs: ['', 'past', 'past'] }, want: /it has the input past_key/ },
    {
      name: 'with an external KV cache',
      given: { inputs: ['', '', '', 'past'] },
      want: /the input nonpad_kv_seqlen/,
    },
    {
      name: 'in half precision',
      given: { precision: 10 },
      want: /softmax_precision is 10; supported is 1, float32/,
    },
    {
      name: 'with a negative softcap',
      given: { cap: -2 },
      want: /its softcap is -2; supported are 0 \(disabled\) and positive/,
    },
    {
      name: 'with a mask for fewer keys',
      given: masked(3, 2),
      want: /its mask has shape \[3, 2\]; .* end in \[3, 3\]/,
    },
    {
      name: 'with one mask row for all queries',
      given: masked(1, 3),
      want: /its mask has shape \[1, 3\]; .* end in \[3, 3\]/,
    },
    {
      name: "that ONNX Runtime fails on, with the runtime's message",
      given: { ...masked(1, 3), runs: true },
      want: /\(Attention\): .*inconsistent q_sequence_length \(between attn_mask and Q\)/,
    },
  ])('rejects an unsupported node: $name', async ({ given, want }) => {
    const configuration = {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 2,
    } as const
    await expect(
      compileTraining(readModel(model({ inputs: ['mask'] })), configuration),
    ).resolves.toBeDefined()
    await expect(compileTraining(readModel(model(given)), configuration)).rejects.toThrow(want)
  })
})

describe('Attention masks with the lowest float32', () => {
  const lowest = -MAX_FLOAT32
  it.each([
    { name: 'masks a row of only the lowest value', row: [lowest, lowest], causal: 0 },
    { name: 'masks a row of the lowest value and -Infinity', row: [lowest, -Infinity], causal: 0 },
    { name: 'masks the only key that a causal mask allows', row: [lowest, 0], causal: 1 },
    { name: 'leaves the other keys of the row unmasked', row: [lowest, 0], causal: 0 },
    { name: 'does not mask values just above the lowest', row: [-3.4e38, -3.4e38], causal: 0 },
  ])('matches the serving kernel: $name', async ({ row, causal }) => {
    const nodes = [node('Attention', ['x', 'x', 'x', 'mask'], 'y', { is_causal: int(causal) })]
    const mask = floatTensor([...row, 0, 0], [2, 2])
    const value = weight(1, 1, 2, 2)
    const served = await InferenceSession.create(
      modelBytes({ opset: 24, inputs: [x(1, 1, 2, 2)], nodes, initializers: { mask } }),
    )
    const data = value.data as Float32Array
    const { y: want } = await served.run({ x: new Tensor('float32', data, [1, 1, 2, 2]) })
    const parts = { nodes, opset: 24, parameters: { x: value }, constants: { mask } }
    const got = (await runGraph({ ...parts, outputs: [{ name: 'y' }] })).outputs.get('y')
    const numbers = (tensor: Tensor | undefined): number[] => Array.from(tensor?.data ?? [], Number)
    expect(numbers(got)).toEqual(numbers(want).map((number) => expect.closeTo(number, 5) as number))
  })
})
