import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import * as fc from 'fast-check'
import {
  AttributeProto_AttributeType,
  AttributeProtoSchema,
  FunctionProtoSchema,
  GraphProtoSchema,
  type ModelProto,
  ModelProtoSchema,
  SparseTensorProtoSchema,
  StringStringEntryProtoSchema,
  TensorProto_DataType,
  TensorProtoSchema,
} from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { ModelError } from '../errors.ts'
import { readModel } from './read.ts'
import { findProblems } from '../compiler/frontend/prepare.ts'
import { MLP, modelBytes, node, weight, x } from '../testdata/models.ts'

/** Returns the MLP after applying `change` to its protobuf. */
function mutateModel(
  change: (model: ModelProto, graph: NonNullable<ModelProto['graph']>) => void,
): Uint8Array {
  const model = fromBinary(ModelProtoSchema, modelBytes(MLP))
  if (model.graph) change(model, model.graph)
  return toBinary(ModelProtoSchema, model)
}

describe('readModel', () => {
  it('reads the opset, inputs, nodes and initializers', () => {
    const model = readModel(modelBytes(MLP))
    expect(model.opset).toBe(17)
    expect(model.inputs).toEqual([{ name: 'x', type: 'float32', shape: ['batch', 3] }])
    expect(model.nodes.map(({ op }) => op)).toEqual(['Gemm', 'Relu', 'Gemm'])
    expect(model.initializers.get('w1')).toEqual(weight(3, 4))
  })

  it('accepts float_data instead of raw_data', () => {
    const bytes = mutateModel((_, graph) => {
      graph.initializer[0] = create(TensorProtoSchema, {
        name: 'w1',
        dims: [3n, 4n],
        dataType: TensorProto_DataType.FLOAT,
        floatData: Array<number>(12).fill(0.5),
      })
    })
    expect(readModel(bytes).initializers.get('w1')?.data).toEqual(new Float32Array(12).fill(0.5))
  })

  it('clamps integer attributes to the safe integer range', () => {
    const bytes = mutateModel((_, graph) => {
      const ends = create(AttributeProtoSchema, {
        name: 'ends',
        type: AttributeProto_AttributeType.INTS,
        ints: [2n ** 63n - 1n, -(2n ** 63n), -7n],
      })
      graph.node[1]?.attribute.push(ends)
    })
    const [, relu] = readModel(bytes).nodes
    const value = [Number.MAX_SAFE_INTEGER, -Number.MAX_SAFE_INTEGER, -7]
    expect(relu?.attributes['ends']).toEqual({ kind: 'ints', value })
  })

  it('ignores initializers that old exporters list as inputs', () => {
    const model = readModel(modelBytes({ ...MLP, inputs: [x('batch', 3), { ...x(4), name: 'b1' }] }))
    expect(model.inputs.map(({ name }) => name)).toEqual(['x'])
  })

  it('treats a batch size of -1 as dynamic', () => {
    const model = readModel(modelBytes({ ...MLP, inputs: [x(-1, 3)] }))
    expect(model.inputs).toEqual([x('', 3)])
    expect(findProblems(model)).toEqual([])
  })
})

describe('model validation', () => {
  const table: { name: string; bytes: Uint8Array; want: RegExp }[] = [
    { name: 'that is empty', bytes: new Uint8Array(), want: /0 bytes; expected an ONNX file/ },
    {
      name: 'that is not ONNX',
      bytes: new TextEncoder().encode('<html><body>not found</body></html>'),
      want: /not an ONNX model/,
    },
    {
      name: 'that is truncated',
      bytes: modelBytes(MLP).subarray(0, 100),
      want: /not an ONNX model.*truncated/,
    },
    {
      name: 'with an opset that is too old',
      bytes: modelBytes({ ...MLP, opset: 10 }),
      want: /opset is 10; supported are opsets 11 to 24.*onnx.version_converter/,
    },
    { name: 'with an opset that is too new', bytes: modelBytes({ ...MLP, opset: 25 }), want: /opset is 25/ },
    {
      name: 'with an unknown ir_version',
      bytes: mutateModel((model) => (model.irVersion = 99n)),
      want: /ir_version is 99; supported are 3 to 13/,
    },
    {
      name: 'without a graph',
      bytes: mutateModel((model) => delete model.graph),
      want: /has no graph/,
    },
    {
      name: 'with external data',
      bytes: mutateModel((_, graph) => {
        graph.initializer[0]?.externalData.push(
          create(StringStringEntryProtoSchema, { key: 'location', value: '../../etc/passwd' }),
        )
      }),
      want: /"w1" is external data stored in the file "..\/..\/etc\/passwd".*external_data=False.*tributary model pack/,
    },
    {
      name: 'with functions',
      bytes: mutateModel((model) => model.functions.push(create(FunctionProtoSchema, { name: 'f' }))),
      want: /functions/,
    },
    {
      name: 'with sparse initializers',
      bytes: mutateModel((_, graph) => graph.sparseInitializer.push(create(SparseTensorProtoSchema, {}))),
      want: /sparse/,
    },
    {
      name: 'with a duplicate value name',
      bytes: modelBytes({ ...MLP, nodes: [...MLP.nodes, node('Relu', ['h'], 'r')] }),
      want: /value "r" is defined twice/,
    },
    {
      name: 'with a value that is named like a buffer',
      bytes: modelBytes({ nodes: [node('Relu', ['x'], 'y')], initializers: { y: weight(3) } }),
      want: /value "y" is defined twice .*; rename the buffer or parameter/,
    },
    {
      name: 'with a duplicate initializer name',
      bytes: mutateModel((_, graph) => graph.initializer.push(...graph.initializer.slice(0, 1))),
      want: /initializer "w1" occurs twice/,
    },
    {
      name: 'with an undefined node input',
      bytes: modelBytes({ nodes: [node('Relu', ['missing'], 'y')] }),
      want: /node "y" \(Relu\) uses "missing", which no earlier node defines/,
    },
    {
      name: 'with a cycle',
      bytes: modelBytes({ nodes: [node('Add', ['x', 'b'], 'a'), node('Relu', ['a'], 'b')], output: 'b' }),
      want: /uses "b", which no earlier node defines; .* acyclic/,
    },
    {
      name: 'with an undefined output',
      bytes: modelBytes({ ...MLP, output: 'z' }),
      want: /graph output "z" is not defined by any node/,
    },
    {
      name: 'with half-precision weights',
      bytes: mutateModel((_, graph) => {
        const [first] = graph.initializer
        if (first) first.dataType = TensorProto_DataType.FLOAT16
      }),
      want: /initializer "w1" has element type float16; supported are float \(float32\)/,
    },
    {
      name: 'with a tensor whose data does not match its shape',
      bytes: mutateModel((_, graph) => {
        const [first] = graph.initializer
        if (first) first.dims = [3n, 5n]
      }),
      want: /initializer "w1" holds 12 elements, but its shape \[3, 5\] has 15/,
    },
    {
      name: 'with a negative dimension',
      bytes: mutateModel((_, graph) => {
        const [first] = graph.initializer
        if (first) first.dims = [-3n, -4n]
      }),
      want: /dimension of -3/,
    },
  ]

  it.each(table)('rejects an invalid file: $name', ({ bytes, want }) => {
    expect(() => readModel(bytes)).toThrow(ModelError)
    expect(() => readModel(bytes)).toThrow(want)
  })

  it.each([
    { limits: { bytes: 10 }, want: /the limit is 10/ },
    { limits: { nodes: 2 }, want: /3 nodes; the limit is 2/ },
    { limits: { initializers: 3 }, want: /4 initializers; the limit is 3/ },
    { limits: { rank: 1 }, want: /2 dimensions; the limit is 1/ },
    { limits: { elements: 11 }, want: /more than 11 elements/ },
    { limits: { nameLength: 1 }, want: /name of 2 characters; the limit is 1/ },
    { limits: { tokens: 20 }, want: /more than 20 fields and integers/ },
  ])('rejects a file that exceeds the limits $limits', ({ limits, want }) => {
    expect(() => readModel(modelBytes(MLP), limits)).toThrow(want)
  })
})

describe('unsupported nodes', () => {
  it('reports every unsupported node, not only the first', () => {
    const bytes = mutateModel((_, graph) => {
      const [first, second, third] = graph.node
      first?.attribute.push(
        create(AttributeProtoSchema, {
          name: 'then_branch',
          type: AttributeProto_AttributeType.GRAPH,
          g: create(GraphProtoSchema, {}),
        }),
      )
      Object.assign(second ?? {}, { domain: 'com.microsoft', name: 'fused' })
      if (third) third.opType = 'Det'
    })
    expect(findProblems(readModel(bytes))).toEqual([
      'Gemm "h" (output "h"): its attribute "then_branch" is a subgraph',
      'com.microsoft.Relu "fused" (output "r"): its domain "com.microsoft" is not a standard ONNX domain; use the file ' +
        'from before ONNX Runtime optimized it',
      expect.stringMatching(/^operator without a gradient: Det "y"/),
    ])
  })
})

describe('untrusted input', () => {
  it('throws only ModelError for arbitrary bytes', async () => {
    const bytes = modelBytes(MLP)
    const flips = fc.array(fc.tuple(fc.nat(bytes.length - 1), fc.nat(255)), { minLength: 1, maxLength: 8 })
    const broken = flips.map((changes) => {
      const copy = Uint8Array.from(bytes)
      for (const [at, value] of changes) copy[at] = value
      return copy
    })
    await fc.assert(
      fc.property(fc.oneof(broken, fc.uint8Array({ maxLength: 200 })), (garbage) => {
        try {
          readModel(garbage)
        } catch (error) {
          expect(error).toBeInstanceOf(ModelError)
        }
      }),
      { numRuns: 500 },
    )
  })

  it('rejects a file that would decode into millions of objects', () => {
    // 4 million empty nodes in 8 MB: each would become an object.
    const nodes = new Uint8Array(8_000_000)
    for (let at = 0; at < nodes.length; at += 2) nodes[at] = 0x0a
    const header = [0x3a, 0x80, 0xa4, 0xe8, 0x03]
    expect(() => readModel(Uint8Array.from([...header, ...nodes]))).toThrow(/more than 2097152 fields/)
  })

  it('rejects a file that would decode into millions of bigints', () => {
    const bytes = mutateModel((_, graph) => {
      const int64Data = Array<bigint>(3_000_000).fill(1n)
      const dataType = TensorProto_DataType.INT64
      graph.initializer.push(
        create(TensorProtoSchema, { name: 'many', dims: [3_000_000n], dataType, int64Data }),
      )
    })
    expect(() => readModel(bytes)).toThrow(/more than 2097152 fields and integers/)
  })

  it('rejects deep nesting without overflowing the stack', () => {
    // A sequence type nested 200 levels deep.
    let type: number[] = []
    for (let depth = 0; depth < 200; depth++)
      type = [
        0x22,
        ...length(type.length + 1 + length(type.length).length),
        0x0a,
        ...length(type.length),
        ...type,
      ]
    const valueInfo = [0x12, ...length(type.length), ...type]
    const graph = [0x5a, ...length(valueInfo.length), ...valueInfo]
    expect(() => readModel(Uint8Array.from([0x3a, ...length(graph.length), ...graph]))).toThrow(ModelError)
  })
})

function length(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...length(value >> 7)]
}
