/*
 * Model files that need far more memory or time than their size suggests, plus large and corrupt ones.
 * Usage: node e2e/faults/models/files.ts DIRECTORY [NAME …] (default: all models)
 */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { int, type Node, type TensorValue } from '#training/graph/graph.ts'
import { MLP, type ModelParts, modelBytes, node, weight } from '#training/testdata/models.ts'

const integers = (...values: number[]): TensorValue => ({
  type: 'int64',
  shape: [values.length],
  data: BigInt64Array.from(values, BigInt),
})

/** Builds a model that computes x·w + sum(constant), where `nodes` produce `constant`. */
function plusConstant(nodes: readonly Node[], initializers: ModelParts['initializers']): Uint8Array {
  const rest = [
    node('ReduceSum', ['constant'], 'sum', { keepdims: int(0) }),
    node('MatMul', ['x', 'w'], 'product'),
    node('Add', ['product', 'sum'], 'y'),
  ]
  return modelBytes({ nodes: [...nodes, ...rest], initializers: { ...initializers, w: weight(3, 2) } })
}

/** Builds a model that multiplies large constant matrices `products` times during compilation. */
function slowToCompileModel(products: number): Uint8Array {
  const nodes = [node('ConstantOfShape', ['sides'], 'product0')]
  for (let i = 1; i <= products; i++) {
    nodes.push(node('MatMul', [`product${i - 1}`, 'product0'], i === products ? 'constant' : `product${i}`))
  }
  return plusConstant(nodes, { sides: integers(3000, 3000) })
}

/** Builds a text model (an embedding and dense layers) with about `megabytes` of weights. */
export function textModel(megabytes: number): Uint8Array {
  const width = 512
  const layers = Math.max(1, Math.floor((megabytes * 0.6e6) / (4 * width * width)))
  const words = Math.ceil((megabytes * 0.4e6) / (4 * width))
  const numbers = (...shape: number[]): TensorValue => {
    const data = new Float32Array(shape.reduce((product, size) => product * size, 1))
    // Use xorshift values: patterned weights would make the activations overflow across layers.
    for (let i = 0, state = 1; i < data.length; i++) {
      state ^= state << 13
      state ^= state >>> 17
      state ^= state << 5
      data[i] = (0.08 * state) / 2 ** 31
    }
    return { type: 'float32', shape, data }
  }
  const initializers: Record<string, TensorValue> = { words: numbers(words, width), head: numbers(width, 2) }
  const nodes = [node('Gather', ['words', 'x'], 'hidden0')]
  for (let i = 0; i < layers; i++) {
    initializers[`w${i}`] = numbers(width, width)
    nodes.push(node('MatMul', [`hidden${i}`, `w${i}`], `dense${i}`))
    nodes.push(node('Relu', [`dense${i}`], `hidden${i + 1}`))
  }
  nodes.push(node('MatMul', [`hidden${layers}`, 'head'], 'y'))
  return modelBytes({ nodes, initializers, inputs: [{ name: 'x', type: 'int64', shape: ['batch'] }] })
}

function chainModel(length: number): Uint8Array {
  const nodes = Array.from({ length }, (_, i) => node('Relu', [`h${i}`], `h${i + 1}`))
  return modelBytes({
    nodes: [node('MatMul', ['x', 'w'], 'h0'), ...nodes],
    initializers: { w: weight(3, 2) },
    output: `h${length}`,
  })
}

const side = 22_000
export const MODEL_FILES: Readonly<Record<string, () => Uint8Array>> = {
  ordinary: () => modelBytes(MLP),
  'constant-of-shape': () =>
    plusConstant([node('ConstantOfShape', ['sides'], 'constant')], { sides: integers(side, side) }),
  'absurd-shape': () =>
    plusConstant([node('ConstantOfShape', ['sides'], 'constant')], { sides: integers(2 ** 30, 2 ** 30, 8) }),
  expand: () =>
    plusConstant([node('Expand', ['one', 'sides'], 'constant')], {
      one: weight(1),
      sides: integers(side, side),
    }),
  tile: () =>
    plusConstant([node('Tile', ['few', 'repeats'], 'constant')], {
      few: weight(2, 2),
      repeats: integers(side / 2, side / 2),
    }),
  pad: () =>
    plusConstant([node('Pad', ['few', 'pads'], 'constant')], {
      few: weight(2, 2),
      pads: integers(0, 0, side, side),
    }),
  'outer-product': () =>
    plusConstant(
      [
        node('ConstantOfShape', ['tall'], 'column'),
        node('ConstantOfShape', ['wide'], 'row'),
        node('MatMul', ['column', 'row'], 'constant'),
      ],
      { tall: integers(side, 1), wide: integers(1, side) },
    ),
  'widens-samples': () =>
    modelBytes({
      nodes: [
        node('MatMul', ['x', 'w'], 'h'),
        node('Tile', ['h', 'repeats'], 'wide'),
        node('ReduceSum', ['wide', 'axes'], 'sum', { keepdims: int(1) }),
        node('Add', ['h', 'sum'], 'y'),
      ],
      initializers: { w: weight(3, 2), repeats: integers(1, 5e7), axes: integers(1) },
    }),
  'busy-for-a-while': () => slowToCompileModel(5),
  circle: () =>
    modelBytes({
      nodes: [node('Add', ['x', 'b'], 'a'), node('Relu', ['a'], 'b'), node('MatMul', ['b', 'w'], 'y')],
      initializers: { w: weight(3, 2) },
    }),
  'long-chain': () => chainModel(3000),
  'very-long-chain': () => chainModel(100_000),
  'text-50-mb': () => textModel(50),
  'text-250-mb': () => textModel(250),
  'text-500-mb': () => textModel(500),
  'cut-short': () => textModel(10).subarray(0, 5_000_000),
  noise: () => randomBytes(20_000_000),
  zeros: () => new Uint8Array(100_000_000),
  nested: () => nestedModel(20_000),
  empty: () => new Uint8Array(),
}

/** Builds deeply nested protobuf fields: model.graph (7), graph.node (1), node.attribute (5), attribute.g (6). */
function nestedModel(depth: number): Uint8Array {
  const pieces: number[][] = []
  const fields = [6, 5, 1]
  for (let level = 0, size = 0; level <= depth; level++) {
    const tag = ((level === depth ? 7 : (fields[level % 3] ?? 1)) << 3) | 2
    const piece = [tag, ...varint(size)]
    pieces.push(piece)
    size += piece.length
  }
  return Uint8Array.from(pieces.reverse().flat())
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...varint(value >> 7)]
}

if (import.meta.main) {
  const [folder = '.', ...names] = process.argv.slice(2)
  for (const [name, make] of Object.entries(MODEL_FILES)) {
    if (names.length === 0 || names.includes(name)) writeFileSync(join(folder, `${name}.onnx`), make())
  }
}
