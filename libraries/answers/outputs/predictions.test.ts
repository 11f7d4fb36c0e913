import { expect, it } from 'vitest'

import { selectOutputs } from './class-names.ts'
import type { ModelDescription } from '#edge-agent/model-server/runtime/messages.ts'
import type { TensorValue } from '../tensors.ts'
import { countDifferences, toPredictions } from './predictions.ts'

const floats = (shape: number[], ...data: number[]): TensorValue => ({
  name: 'y',
  type: 'float32',
  shape,
  data: Float32Array.from(data),
})
const integers = (...data: bigint[]): TensorValue => ({
  name: 'y',
  type: 'int64',
  shape: [data.length],
  data: BigInt64Array.from(data),
})
const texts = (shape: number[], ...data: string[]): TensorValue => ({
  name: 'y',
  type: 'string',
  shape,
  data,
})

it.each([
  { name: 'the same top class', a: floats([1, 2], 0.4, 0.6), b: floats([1, 2], 0.1, 0.9), bad: 0, total: 1 },
  {
    name: 'a different top class in one sample',
    a: floats([2, 2], 1, 0, 0, 1),
    b: floats([2, 2], 1, 0, 1, 0),
    bad: 1,
    total: 2,
  },
  { name: 'numbers within 5 %', a: floats([1, 1], 100), b: floats([1, 1], 95.1), bad: 0, total: 1 },
  {
    name: 'numbers more than 5 % apart',
    a: floats([1, 1], -100),
    b: floats([1, 1], -94.9),
    bad: 1,
    total: 1,
  },
  { name: 'two zeros', a: floats([1], 0), b: floats([1], 0), bad: 0, total: 1 },
  { name: 'integers that differ by one', a: integers(100n, 7n), b: integers(101n, 7n), bad: 1, total: 2 },
  { name: 'texts', a: texts([2], 'a', 'b'), b: texts([2], 'a', 'c'), bad: 1, total: 2 },
  {
    name: 'several strings per sample',
    a: texts([1, 2], 'a', 'b'),
    b: texts([1, 2], 'a', 'b'),
    bad: 0,
    total: 1,
  },
  { name: 'NaN on both sides', a: floats([1, 2], NaN, 1), b: floats([1, 2], NaN, 1), bad: 1, total: 1 },
  { name: 'NaN as the only value', a: floats([1], NaN), b: floats([1], NaN), bad: 1, total: 1 },
  { name: 'different sample counts', a: floats([2], 1, 2), b: floats([1], 1), bad: 1, total: 2 },
  { name: 'no samples', a: floats([0, 2]), b: floats([0, 2]), bad: 0, total: 0 },
])('counts the samples that differ: $name ($bad of $total)', ({ a, b, bad, total }) => {
  expect(countDifferences(toPredictions([a]), toPredictions([b]))).toEqual({ bad, total })
})

it.each([
  { a: 0.51, b: 0.99, bad: 0 },
  { a: 0.49, b: 0.51, bad: 1 },
])('compares probabilities $a and $b as classes, using the threshold', ({ a, b, bad }) => {
  const predictions = [a, b].map((value) => toPredictions([floats([1, 1], value)], { threshold: 0.5 }))
  expect(countDifferences(predictions[0] ?? [], predictions[1] ?? [])).toEqual({ bad, total: 1 })
})

it('counts a sample as different if any output differs', () => {
  const both = (second: number) =>
    toPredictions([floats([2], 1, 2), { ...floats([2], 1, second), name: 'z' }])
  expect(countDifferences(both(2), both(3))).toEqual({ bad: 1, total: 2 })
})

it('compares each of several declared values, instead of the position of the largest', () => {
  const count = (data: Parameters<typeof toPredictions>[1]) =>
    countDifferences(toPredictions([floats([1, 2], 1, 5)], data), toPredictions([floats([1, 2], 1, 9)], data))
  expect([count({}), count({ holds: 'Values' })]).toEqual([
    { bad: 0, total: 1 },
    { bad: 1, total: 2 },
  ])
})

it('classifies a single logit by its sign, in predict and for gates', () => {
  const data = { classes: ['no', 'yes'], holds: 'Logits' as const, threshold: 0 }
  const outputs = [floats([2, 1], -0.2, 0.2)]
  const description = { inputs: [], outputs: [], data } as unknown as ModelDescription
  expect(selectOutputs(outputs, ['predict'], description)).toMatchObject([{ data: ['no', 'yes'] }])
  expect(toPredictions(outputs, data)).toMatchObject([{ kind: 'class', values: Float64Array.of(0, 1) }])
})
