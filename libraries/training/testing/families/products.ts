/* Gradient test cases for MatMul, Gemm, Einsum and Attention. */
import * as fc from 'fast-check'

import { float, int, type TensorValue } from '../../graph/graph.ts'
import { type Family, type NodeCase, seeds, tensors } from '../node-case.ts'

const size = fc.integer({ min: 1, max: 3 })

/** Leading dimensions that broadcast. */
const leading = fc.array(fc.tuple(fc.constantFrom(1, 2), fc.constantFrom('both', 'left', 'right')), {
  maxLength: 2,
})

const matMul = fc
  .tuple(leading, size, size, size, fc.constantFrom('matrices', 'row', 'column', 'vectors'), seeds)
  .map(([dimensions, rows, inner, columns, kind, seed]): NodeCase => {
    const side = (name: string): number[] =>
      dimensions.map(([count, on]) => (on === 'both' || on === name ? count : 1))
    const left = kind === 'row' || kind === 'vectors' ? [inner] : [...side('left'), rows, inner]
    const right = kind === 'column' || kind === 'vectors' ? [inner] : [...side('right'), inner, columns]
    return { op: 'MatMul', inputs: tensors([left, right], seed), learning: [0, 1] }
  })

const gemm = fc
  .tuple(size, size, size, fc.boolean(), fc.boolean(), fc.nat(4), seeds)
  .map(([rows, inner, columns, transA, transB, bias, seed]): NodeCase => {
    const a = transA ? [inner, rows] : [rows, inner]
    const b = transB ? [columns, inner] : [inner, columns]
    const c = [undefined, [columns], [], [rows, 1], [rows, columns]][bias]
    const inputs = tensors(c ? [a, b, c] : [a, b], seed)
    return {
      op: 'Gemm',
      inputs,
      learning: inputs.map((_, index) => index),
      attributes: {
        transA: int(transA ? 1 : 0),
        transB: int(transB ? 1 : 0),
        alpha: float(0.5),
        beta: float(1.5),
      },
    }
  })

const LABELS = ['a', 'b', 'c', 'd']

const einsum = fc
  .tuple(
    fc.array(size, { minLength: 4, maxLength: 4 }),
    fc.array(fc.shuffledSubarray(LABELS, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 2 }),
    fc.shuffledSubarray(LABELS),
    seeds,
  )
  .map(([sizes, operands, wanted, seed]): NodeCase => {
    const output = wanted.filter((label) => operands.flat().includes(label)).join('')
    const shapes = operands.map((labels) => labels.map((label) => sizes[LABELS.indexOf(label)] ?? 1))
    const inputs: TensorValue[] = tensors(shapes, seed)
    const value = `${operands.map((labels) => labels.join('')).join(',')}->${output}`
    return {
      op: 'Einsum',
      inputs,
      learning: inputs.map((_, index) => index),
      attributes: { equation: { kind: 'string', value } },
    }
  })

/** Covers 4D and packed 3D head layouts, grouped-query attention, and an optional additive mask. */
const attention = fc
  .record({
    sizes: fc.record({ batch: size, queries: size, keys: size, head: size, valueHead: size }),
    heads: fc.record({ keys: fc.integer({ min: 1, max: 2 }), sharing: fc.integer({ min: 1, max: 2 }) }),
    isApart: fc.boolean(),
    isCausal: fc.boolean(),
    isMasked: fc.boolean(),
    cap: fc.constantFrom(0, 1.5),
    seed: seeds,
  })
  .map(({ sizes, heads, isApart: hasHeadAxis, isCausal, isMasked, cap, seed }): NodeCase => {
    const { batch, queries, keys, head, valueHead } = sizes
    const all = heads.keys * heads.sharing
    const shape = (count: number, rows: number, width: number): number[] =>
      hasHeadAxis ? [batch, count, rows, width] : [batch, rows, count * width]
    const inputShapes = [
      shape(all, queries, head),
      shape(heads.keys, keys, head),
      shape(heads.keys, keys, valueHead),
      ...(isMasked ? [[all, queries, keys]] : []),
    ]
    return {
      op: 'Attention',
      inputs: tensors(inputShapes, seed),
      learning: inputShapes.map((_, index) => index),
      attributes: {
        is_causal: int(isCausal ? 1 : 0),
        softcap: float(cap),
        ...(!hasHeadAxis && { q_num_heads: int(all), kv_num_heads: int(heads.keys) }),
      },
    }
  })

export const products: readonly Family[] = [
  { name: 'matrix products', cases: fc.oneof(matMul, gemm) },
  { name: 'Einsum', cases: einsum },
  { name: 'Attention', cases: attention },
]
