// Compares what nodes compute for a quantized form with what LiteRT computes from the published file.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { beforeAll, describe, expect, it } from 'vitest'

import { run } from '#build/common/run.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'

import { ensureRuntimesPython } from './python.ts'
import { type RoundResult, runRound } from './quantized.ts'

const CASES = [
  ...['int8', 'int8-mlp', 'int8-resnet', 'int8-unet', 'uint8-ds-cnn', 'dynamic-range', 'float16'].map(
    (file) => ({ file, configuration: {} }),
  ),
  { file: 'int8-resnet', configuration: { frozen: ['conv2d.*'] } },
  { file: 'int8-mlp', configuration: { adapters: { type: 'LoRA' as const, rank: 2 } } },
].map((each, index) => ({ ...each, index }))

const rounds: RoundResult[] = []
let answers: number[][][]

beforeAll(async () => {
  const python = await ensureRuntimesPython()
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-forms-'))
  for (const { file, configuration, index } of CASES) {
    const training = {
      configuration,
      ...(file === 'int8' && { toInput: (value: number) => 0.4 + 0.3 * value }),
    }
    rounds.push(await runRound(readFixture(file), training, join(folder.path, `${index}-`)))
  }
  const input = JSON.stringify(
    rounds.map(({ form, x }) => ({ file: Buffer.from(form).toString('base64'), x })),
  )
  const printed = await run(python, ['-B', join(import.meta.dirname, 'quantized.py')], {
    input,
    timeoutMs: 300_000,
  })
  answers = JSON.parse(printed) as typeof answers
}, 900_000)

function getRelativeError(actual: readonly number[], expected: readonly number[]): number {
  return Math.hypot(...expected.map((value, at) => value - (actual[at] ?? NaN))) / Math.hypot(...expected)
}

describe.each(CASES)('$file with $configuration, after its weights have grown by half', ({ index }) => {
  it('is the same form on the node and on the hub', () => {
    expect(rounds[index]?.verdict).toMatchObject({ state: 'Passed', nodes: 1 })
  })

  it('gives the outputs in LiteRT that the node computed, which are close to float32', () => {
    const { quantized, float32 } = rounds[index] ?? expect.fail()
    const [optimized = [], reference = []] = answers[index] ?? []
    expect(quantized).not.toEqual(float32)
    expect(getRelativeError(optimized, quantized)).toBeLessThan(0.01)
    expect(getRelativeError(reference, quantized)).toBeLessThan(0.02)
    expect(getRelativeError(optimized, float32)).toBeLessThan(0.04)
  })
})

it.each([
  [0, 0.5, undefined],
  [0, 2, "nodes whose inputs exceed the file's fixed range: 1"],
  [1, 0.9, "nodes whose predictions exceed the file's fixed output range: 1"],
])('reports clipping after a growth of %d, with inputs up to %d', async (growth, reach, note) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-forms-'))
  const training = { growth: growth + 0.01, toInput: (value: number) => reach * value }
  const { verdict } = await runRound(readFixture('int8-autoencoder'), training, join(folder.path, 'file'))
  expect([verdict?.nodes, verdict?.note]).toEqual([1, note])
})

it.each([
  [1, { samples: 1, note: 'nodes with too few samples to calibrate it: 1' }],
  [1_025, { samples: 512 }],
])('describes no single one of %d samples by a histogram or a difference', async (count, expected) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-forms-'))
  const { verdict } = await runRound(readFixture('int8-mlp'), { count }, join(folder.path, 'file'))
  expect(verdict).toMatchObject(expected)
})
