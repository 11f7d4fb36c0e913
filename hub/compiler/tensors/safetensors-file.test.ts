// From a safetensors file to the descriptor, the vector and the constants, and back.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { DEFAULT_RUNNING_STATE } from '#federation/trainer/settings.ts'
import { decodeSafetensors, encodeSafetensors, type Tensor } from '#util/safetensors/file.ts'
import { FloatDtype, writeFloats } from '#util/safetensors/floats.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { ModelError } from '#training/errors.ts'
import { RECORDED, recordedFile } from '#training/testing/recorded.ts'
import { type DescribedTensors, describeTensors } from './describe.ts'
import { readTensorFile } from './read.ts'
import { writeParameters } from './write.ts'

function floats(name: string, values = [1], dtype: FloatDtype = 'F32', shape = [values.length]): Tensor {
  return { name, dtype, shape, data: writeFloats(dtype, Float32Array.from(values)) }
}

const named = (...names: string[]): Tensor[] => names.map((name) => floats(name))
const record = (fields: object) => ({ 'tributary.tensors': JSON.stringify({ version: 1, ...fields }) })

function describeFile(bytes: Uint8Array, runningState = DEFAULT_RUNNING_STATE): DescribedTensors {
  const described = describeTensors(readTensorFile(bytes), runningState)
  return { ...described, descriptor: TensorDescriptor.parse(described.descriptor) }
}

function publish(bytes: Uint8Array, values: ArrayLike<number>): Buffer {
  const { descriptor } = describeFile(bytes)
  return Buffer.concat(writeParameters(readTensorFile(bytes), descriptor, toBytes(Float32Array.from(values))))
}

describe('a safetensors model', () => {
  const tensors: Tensor[] = [
    floats('bn.running_var', [7]),
    floats('__proto__', [1, 2], 'BF16'),
    floats('scale', [3], 'F16', []),
    floats('anchors', [8]),
    floats('base', [0.5], 'F16'),
    floats('mask', [0, -Infinity]),
    floats('nothing', [], 'F32', [0, 3]),
    { name: 'steps', dtype: 'I64', shape: [], data: toBytes(BigInt64Array.of(2n ** 60n + 1n)) },
    { name: 'flags', dtype: 'BOOL', shape: [1], data: Uint8Array.of(1) },
  ]
  const names = [...tensors.map(({ name }) => name), 'head']
  const metadata = {
    license: 'MIT',
    ...record({
      names,
      tied: { head: '__proto__' },
      frozen: ['base'],
      buffers: ['anchors', 'steps', 'flags'],
    }),
  }
  const mixed = encodeSafetensors(tensors, metadata)

  it('splits into trainable tensors, running state and constants', () => {
    const { descriptor, parameters, constants, warnings } = describeFile(mixed)
    expect(descriptor).toEqual({
      format: 'tributary.tensor-descriptor',
      version: 1,
      source: 'safetensors',
      names,
      ordered: true,
      parameters: [
        { name: '__proto__', shape: [2], offset: 0, trainable: true, dtype: 'BF16' },
        { name: 'scale', shape: [], offset: 2, trainable: true, dtype: 'F16' },
        { name: 'bn.running_var', shape: [1], offset: 3, trainable: false, dtype: 'F32' },
        { name: 'anchors', shape: [1], offset: 4, trainable: false, dtype: 'F32' },
      ],
      parameterCount: 5,
      trainableCount: 3,
      tied: [{ name: 'head', to: '__proto__' }],
      constants: [
        { name: 'base', shape: [1], dtype: 'F32', frozen: true },
        { name: 'mask', shape: [2], dtype: 'F32', frozen: false },
        { name: 'nothing', shape: [0, 3], dtype: 'F32', frozen: false },
        { name: 'steps', shape: [], dtype: 'I64', frozen: false },
        { name: 'flags', shape: [1], dtype: 'BOOL', frozen: false },
      ],
    })
    expect([...parameters]).toEqual([1, 2, 3, 7, 8])
    expect(constants.map(({ data }) => [...data])).toEqual(
      [floats('base', [0.5]), ...tensors.slice(5)].map(({ data }) => [...data]),
    )
    expect(warnings).toEqual([expect.stringMatching(/not finite.*: "mask"; /)])
  })

  it("is published with the source's types, constants and metadata", () => {
    const trained = [floats('bn.running_var', [70]), floats('__proto__', [10, 20], 'BF16')]
    const want = [...trained, floats('scale', [30], 'F16', []), floats('anchors', [80]), ...tensors.slice(4)]
    expect(publish(mixed, [10, 20, 30, 70, 80])).toEqual(encodeSafetensors(want, metadata))
  })

  it.each([
    [[1, 2, 65_520, 7, 8], /"scale" has grown beyond the range of F16.*save the model in float32/],
    [[3.4e38, 2, 3, 7, 8], /"__proto__" has grown beyond the range of BF16/],
    [[1, 2, 3, NaN, 8], /element 3 is NaN/],
    [[1, 2, 3], /parameters have 12 bytes/],
  ])('is not published with the parameters %j', (values, message) => {
    expect(() => publish(mixed, values)).toThrow(message)
  })

  it("is not published with another model's descriptor", () => {
    const { descriptor } = describeFile(encodeSafetensors([floats('w', [1, 2])]))
    const other = readTensorFile(encodeSafetensors([floats('w', [1, 2], 'F32', [2, 1])]))
    expect(() => writeParameters(other, descriptor, new Uint8Array(8))).toThrow(/"w" .* is not in this model/)
  })

  it.each([
    [['l.10', 'l.2', 'l.1'], {}, ['l.1', 'l.2', 'l.10'], false],
    [['10', '2', '0'], { epoch: '2' }, ['0', '2', '10'], true],
    [['arr_10', 'arr_9'], {}, ['arr_9', 'arr_10'], true],
    [['arr_0', '1'], {}, ['1', 'arr_0'], false],
    [['w'], {}, ['w'], true],
    [['a', 'b'], { names: '["b","a"]' }, ['b', 'a'], true],
    [['a', 'b'], { names: '["c","b","a"]', c: 'a' }, ['c', 'b', 'a'], true],
    [['a', 'pt'], { names: '["cat","dog"]', format: 'pt' }, ['a', 'pt'], false],
    [['a', 'b'], { names: "{0: 'cat'}" }, ['a', 'b'], false],
  ])('with the tensors %j and the metadata %j has the order %j', (stored, entries, order, ordered) => {
    const { descriptor, warnings } = describeFile(encodeSafetensors(named(...stored), entries))
    expect(descriptor).toMatchObject({ names: order, ordered })
    expect(warnings.some((text) => text.includes('records no order'))).toBe(!ordered)
  })

  it('has the order, ties and frozen layers that tributary_fl.torch.save recorded', () => {
    const { descriptor, warnings } = describeFile(recordedFile('net.safetensors'))
    expect(descriptor).toMatchObject({
      names: Object.keys(RECORDED.trained),
      tied: [{ name: 'head.weight', to: 'mix.weight' }],
      constants: [
        { name: 'stem.weight', frozen: true },
        { name: 'stem.bias' },
        { dtype: 'I64', frozen: false },
      ],
    })
    expect(warnings).toEqual([])
  })

  it('has the ties and bfloat16 values of safetensors.torch.save_model', () => {
    const { descriptor, parameters, warnings } = describeFile(recordedFile('save-model-bf16.safetensors'))
    expect(descriptor.tied).toEqual([{ name: 'mix.weight', to: 'head.weight' }])
    expect(warnings[0]).toMatch(/"mix.weight".*treated as tied/)
    const want = descriptor.parameters.flatMap(({ name }) => RECORDED.trained[name]!)
    expect(want).toHaveLength(parameters.length)
    expect(want.filter((value, at) => !(Math.abs(parameters[at]! - value) <= Math.abs(value) / 256))).toEqual(
      [],
    )
  })

  it('takes running state from the patterns, also by an alias, and reports those that match nothing', () => {
    const bytes = encodeSafetensors(named('a', 'b', 'x.running_mean'), {
      ema: 'a',
      names: '["a","b","ema","x.running_mean"]',
    })
    const { descriptor, warnings } = describeFile(bytes, ['em*', 'typo.*', '*.running_var'])
    expect(descriptor.parameters.filter(({ trainable }) => !trainable)).toMatchObject([{ name: 'a' }])
    expect(warnings[0]).toContain('runningState match no tensor: "typo.*";')
  })

  it.each<[Tensor, RegExp]>([
    [floats('1', [0.1], 'F64'), /precision of float32: "1"/],
    [
      { name: '1', dtype: 'F64', shape: [], data: toBytes(Float64Array.of(1e300)) },
      /not finite in float32.*"1"/,
    ],
    [floats('1', [...Array<number>(40_000).fill(0), NaN], 'F16'), /not finite in float32.*"1"/],
    [{ name: '1', dtype: 'I8', shape: [], data: Uint8Array.of(1) }, /keep their initial values: "1"/],
    [{ name: '1', dtype: 'F8_E4M3', shape: [], data: Uint8Array.of(1) }, /keep their initial values: "1"/],
  ])('warns of tensor %#', (tensor, message) => {
    const { warnings } = describeFile(encodeSafetensors([floats('0'), tensor]))
    expect(warnings).toEqual([expect.stringMatching(message)])
  })

  it.each([
    ['no tensors', encodeSafetensors([]), 'has no tensors'],
    ['a missing byte', mixed.subarray(0, -1), 'the safetensors file is invalid: the file is truncated'],
    ['an empty name', encodeSafetensors(named('')), 'rename ""'],
    [
      'too many tensors',
      encodeSafetensors(named(...Array.from({ length: 20_001 }, (_, at) => `${at}`))),
      'limit is 20000',
    ],
    [
      'an unlisted tensor',
      encodeSafetensors(named('a', 'b'), record({ names: ['a'] })),
      'not in names ("b")',
    ],
    [
      'a listed tensor missing',
      encodeSafetensors(named('a'), record({ names: ['a', 'b'] })),
      'not store ("b")',
    ],
    ['a short list', encodeSafetensors(named('a', 'b'), { names: '["a"]' }), 'but lacks "b"'],
    ['a long list', encodeSafetensors(named('a'), { names: '["a","b"]' }), 'the unknown names "b"'],
    ['a repeated name', encodeSafetensors(named('a'), { names: '["a","a"]' }), 'but repeats "a"'],
    [
      'nothing to train',
      encodeSafetensors([floats('a.running_mean'), floats('b', [NaN])]),
      'no trainable tensor (running state: 1, not finite: 1)',
    ],
  ])('is rejected with %s', (_, bytes, message) => {
    expect(() => describeFile(bytes)).toThrow(message)
  })

  it('comes back unchanged from its own initial parameters', async () => {
    const tensor = fc.record({
      name: fc.oneof(
        fc.string({ minLength: 1, unit: 'grapheme' }),
        fc.constantFrom('__proto__', 'toString', '7'),
      ),
      dtype: fc.constantFrom(...FloatDtype.options),
      values: fc.array(fc.float(), { maxLength: 5 }),
    })
    await fc.assert(
      fc.property(fc.uniqueArray(tensor, { selector: ({ name }) => name }), (found) => {
        const all = [
          floats('the trainable one'),
          ...found.map(({ name, values, dtype }) => floats(name, values, dtype)),
        ]
        const bytes = encodeSafetensors(all)
        const { descriptor, parameters } = describeFile(bytes)
        expect(descriptor.parameters.length + descriptor.constants.length).toBe(all.length)
        const toData = (file: Uint8Array) =>
          new Map(decodeSafetensors(file).tensors.map((each) => [each.name, each]))
        expect(toData(publish(bytes, parameters))).toEqual(toData(bytes))
      }),
    )
  })
})

describe('a file in another format', () => {
  const zip = (entry: string): string => `PK\x03\x04${'\0'.repeat(26)}${entry}`

  it.each([
    [zip('arr_0.npy'), /a NumPy \.npz archive; expected an ONNX or safetensors file: .*tributary_fl\.save/],
    [zip('model/data.pkl'), /PyTorch checkpoint.*tributary_fl\.torch\.export/],
    ['\x80\x04\x95', /a Python pickle/],
    ['\x93NUMPY\x01', /a NumPy \.npy array/],
    ['\x89HDF\r\n', /Keras/],
    ['text', /not an ONNX model/],
    ['', /0 bytes/],
  ])('is named in the error: %#', (text, message) => {
    expect(() => readTensorFile(Buffer.from(text, 'latin1'))).toThrow(message)
  })
})

describe('a damaged file', () => {
  it.each(['net.safetensors', 'net.onnx'])(
    'is either described or rejected with a ModelError: %s',
    async (name) => {
      const original = recordedFile(name)
      const change = fc.tuple(
        fc.nat(original.length - 1),
        fc.oneof(fc.nat(255), fc.constantFrom(...Buffer.from('019"a'))),
      )
      await fc.assert(
        fc.property(fc.array(change, { minLength: 1, maxLength: 3 }), (changes) => {
          const bytes = Buffer.from(original)
          for (const [at, byte] of changes) bytes[at] = byte
          expect(findError(() => publish(bytes, describeFile(bytes).parameters))).toBeOneOf([
            undefined,
            expect.any(ModelError),
          ])
        }),
      )
    },
  )
})

function findError(work: () => unknown): unknown {
  try {
    work()
    return undefined
  } catch (error) {
    return error
  }
}
