import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Comparison } from '#federation/coordinator/compiler.ts'
import { descriptionIn, withDescription } from '#training/data/data-description.ts'
import { prepareForServing, withLearnedScales } from '#training/data/data.ts'
import { withDetachedLoss } from '#training/onnx/transforms/detached-loss.ts'
import { readStoredScales } from '#training/data/stored-scales.ts'
import { int, ints } from '#training/graph/graph.ts'
import { writeModel } from '#training/onnx/write.ts'
import { MLP, modelBytes, node, weight, x } from '#training/testdata/models.ts'
import { createOutputWriter } from '../output.ts'
import { compare } from './compare.ts'
import { listDifferences } from './differences.ts'
import type { Signature, TensorSignature } from './signature.ts'

const tensor = (name: string, shape?: number[], type = 'float32'): TensorSignature => ({ name, type, shape })
const CURRENT = {
  format: 'ONNX',
  inputs: [tensor('x', [-1, 3])],
  outputs: [tensor('y', [-1, 2]), tensor('z', [1])],
  description: { classes: ['free', 'jammed'], threshold: 0.5 },
} satisfies Signature

describe('the differences from the current version', () => {
  it.each<[Partial<typeof CURRENT> | Signature, string[]]>([
    [{ inputs: [tensor('x', [-1, -1])] }, []],
    [{ inputs: [tensor('x')] }, []],
    [{ outputs: [{ ...tensor('y'), type: undefined }, tensor('z', [1])] }, []],
    [{ outputs: [tensor('y', [1, 2]), tensor('z', [-1])] }, []],
    [{ description: { ...CURRENT.description, threshold: 0.7 } }, []],
    [{ inputs: [tensor('x', [1, 3])] }, ['input "x" is float32 [1, 3] instead of float32 [any, 3]']],
    [{ inputs: [tensor('x', [-1, 3, 1])] }, ['input "x" is float32 [any, 3, 1] instead of float32 [any, 3]']],
    [
      { inputs: [tensor('x', [-1, 3], 'int64')] },
      ['input "x" is int64 [any, 3] instead of float32 [any, 3]'],
    ],
    [{ inputs: [tensor('input', [-1, 3])] }, ['input "x" is missing', 'input "input" is new']],
    [
      { outputs: [tensor('y', [-1, 5])] },
      ['output "y" is float32 [any, 5] instead of float32 [any, 2]', 'output "z" is missing'],
    ],
    [
      { outputs: CURRENT.outputs.toReversed() },
      ['the outputs are in the order ["z","y"] instead of ["y","z"]'],
    ],
    [
      { ...CURRENT, description: { classes: ['free', 'full'] } },
      ['classes[1] is "full" instead of "jammed"'],
    ],
    [{ ...CURRENT, description: {} }, ['classes is absent instead of ["free","jammed"]']],
    [{ format: 'safetensors', tensors: [] }, ['the format is safetensors instead of ONNX']],
  ])('of %j are %j', (changes, expected) => {
    expect(listDifferences(CURRENT, { ...CURRENT, ...changes })).toEqual(expected)
  })

  it('of a safetensors file are those of its tensors', () => {
    const weights = (rows: number): Signature => ({
      format: 'safetensors',
      tensors: [tensor('w', [rows], 'F32')],
    })
    expect(listDifferences(weights(2), weights(2))).toEqual([])
    expect(listDifferences(weights(2), weights(3))).toEqual(['tensor "w" is F32 [3] instead of F32 [2]'])
  })
})

async function run(current: Uint8Array, next: Uint8Array, data = ''): Promise<Comparison> {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'compare-'))
  const parts = { current: join(directory.path, 'current'), next: join(directory.path, 'next'), data }
  await Promise.all([writeFile(parts.current, current), writeFile(parts.next, next)])
  const { adapted, ...result } = await compare(parts, createOutputWriter(join(directory.path, 'result')))
  return { ...result, ...(adapted && 'path' in adapted && { adapted: await readFile(adapted.path) }) }
}

describe('a file for a model with learned scales', () => {
  const columns = ['a', 'b', 'c'].map((name) => ({ name, learnt: { scale: true } }))
  const data = JSON.stringify({ columns })
  const untrained = prepareForServing(modelBytes(MLP), data)
  const survey = (mean: number) => columns.map(() => ({ count: 50, mean, deviation: 2, missing: 0 }))
  const trained = withLearnedScales(untrained, data, survey(4))

  it('fits with a warning if it has no scales', async () => {
    const warning =
      'the file has no learned scale for column "a", column "b", column "c" until a campaign trains it'
    expect(await run(trained, untrained, data)).toEqual({ warning })
  })

  it('keeps the scales that it has, through admission and a later survey', async () => {
    const admitted = prepareForServing(trained, data)
    expect(Buffer.compare(admitted, trained)).toBe(0)
    expect(await run(untrained, admitted, data)).toEqual({})
    const surveyed = withLearnedScales(admitted, data, survey(9))
    expect(readStoredScales(surveyed).input(0)).toMatchObject({ center: 4, width: 2 })
  })

  it('does not fit if it names other columns', async () => {
    const renamed = withDescription(trained, { ...descriptionIn(trained), columns: columns.toReversed() })
    expect(await run(trained, renamed)).toEqual({
      differences: 'columns[0] is {"name":"c"} instead of {"name":"a"}',
    })
  })
})

it('detaches the loss of a file if the trained current version has none', async () => {
  const value = (name: string, ...shape: number[]) => ({ ...x('batch', ...shape), name })
  const nodes = [
    node('MatMul', ['x', 'w'], 'y'),
    node('Sub', ['y', 'label'], 'error'),
    node('ReduceSumSquare', ['error'], 'loss', { axes: ints([1]), keepdims: int(0) }),
  ]
  const ends = { inputs: [value('x', 3), value('label', 2)], outputs: [value('y', 2), value('loss')] }
  const source = writeModel({ ...ends, nodes, initializers: new Map([['w', weight(3, 2)]]) }, 'test', 17)
  const detached = withDetachedLoss(source)
  expect(detached).not.toBe(source)
  expect(await run(source, source)).toEqual({})
  expect(await run(detached, source)).toEqual({ adapted: Buffer.from(detached) })
})
