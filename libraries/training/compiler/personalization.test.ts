// Tests Ditto's personal model, and how local parameters are selected by name.
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { Personalization, type TrainingConfigurationInput } from '../configuration.ts'
import { readManifest, type TrainingManifest } from '../manifest.ts'
import { readModel } from '../onnx/read.ts'
import { clearRanges, localRanges } from '../local-ranges.ts'
import { compilePersonalized } from './personalization.ts'

const model = readModel(readFileSync(new URL('../testdata/regression.onnx', import.meta.url)))
const configuration: TrainingConfigurationInput = {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD' },
  batchSize: 8,
}

async function manifestWith(...names: string[]): Promise<TrainingManifest> {
  const personalization: Personalization = { type: 'LocalParameters', names }
  const { shared } = await compilePersonalized(model, configuration, personalization)
  return readManifest(JSON.parse(JSON.stringify(shared.manifest)))
}

describe('local parameters', () => {
  it.each([
    { name: 'one parameter by name', names: ['0.bias'], want: [{ start: 40, end: 50 }] },
    {
      name: 'a layer by pattern',
      names: ['2.*'],
      want: [
        { start: 50, end: 70 },
        { start: 70, end: 72 },
      ],
    },
    {
      name: 'several parameters in any order',
      names: ['2.bias', '0.b*'],
      want: [
        { start: 40, end: 50 },
        { start: 70, end: 72 },
      ],
    },
  ])('selects $name', async ({ names, want }) => {
    expect(localRanges(await manifestWith(...names))).toEqual(want)
  })

  it('has no local ranges without personalization', async () => {
    const { shared, personal } = await compilePersonalized(model, configuration)
    expect(localRanges(shared.manifest)).toEqual([])
    expect(personal).toBeUndefined()
  })

  it.each([
    {
      name: 'match nothing',
      names: ['2.*', 'head.*'],
      says: 'localParameters: "head.*" matches no parameter; training changes "0.weight", "0.bias", "2.weight", "2.bias"',
    },
    {
      name: 'would leave nothing to merge',
      names: ['*'],
      says: 'every trainable parameter would stay on the node; none is left to merge',
    },
  ])('rejects invalid patterns: $name', async ({ names, says }) => {
    await expect(manifestWith(...names)).rejects.toThrow(says)
  })

  it('rejects the name of a frozen parameter', async () => {
    const frozen = { ...configuration, frozen: ['2.*'] }
    const attempt = compilePersonalized(model, frozen, { type: 'LocalParameters', names: ['2.bias'] })
    await expect(attempt).rejects.toThrow(
      '"2.bias" matches no parameter; training changes "0.weight", "0.bias"',
    )
  })
})

describe('Ditto', () => {
  it("gives the personal model the global model's layout and a proximal objective", async () => {
    const withObjective = { ...configuration, objective: { type: 'Scaffold' as const } }
    const { shared, personal } = await compilePersonalized(model, withObjective, {
      type: 'Ditto',
      lambda: 0.5,
    })
    expect(shared.manifest.objective).toEqual({ type: 'Scaffold' })
    expect(personal?.manifest.objective).toEqual({ type: 'Proximal', mu: 0.5 })
    const getLayout = ({ parameters }: TrainingManifest) =>
      parameters.map(({ name, offset, shape }) => ({ name, offset, shape }))
    expect(personal && getLayout(personal.manifest)).toEqual(getLayout(shared.manifest))
    expect(personal?.evaluation).toEqual(shared.evaluation)
  })
})

describe('Personalization schema', () => {
  it.each([
    { name: 'Ditto without lambda', value: { type: 'Ditto' }, at: ['lambda'] },
    { name: 'Ditto with lambda 0', value: { type: 'Ditto', lambda: 0 }, at: ['lambda'] },
    { name: 'an empty list of names', value: { type: 'LocalParameters', names: [] }, at: ['names'] },
    { name: 'an unknown field', value: { type: 'Ditto', lambda: 1, mu: 1 }, at: [] },
  ])('rejects $name', ({ value, at }) => {
    const { error } = Personalization.safeParse(value)
    expect(error?.issues.map(({ path }) => path)).toEqual([at])
  })
})

describe('clearRanges', () => {
  const ranges = [
    { start: 1, end: 3 },
    { start: 5, end: 6 },
  ]
  it.each([
    { name: 'a whole vector', start: 0, length: 7, want: [1, 0, 0, 1, 1, 0, 1] },
    { name: 'a slice that begins within a range', start: 2, length: 3, want: [0, 1, 1] },
    { name: 'a slice that ends within a range', start: 0, length: 2, want: [1, 0] },
    { name: 'a slice between ranges', start: 3, length: 2, want: [1, 1] },
    { name: 'a slice within a range', start: 5, length: 1, want: [0] },
  ])('zeroes only the given ranges: $name', ({ start, length, want }) => {
    const values = new Float32Array(length).fill(1)
    clearRanges(values, ranges, start)
    expect([...values]).toEqual(want)
  })
})
