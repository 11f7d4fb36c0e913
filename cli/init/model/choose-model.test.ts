import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import { readFolderManifests } from '#local/folder/campaign-folder.ts'
import { readModel } from '#training/onnx/read.ts'
import type { InitFlags } from '../flags.ts'
import { init } from '../init.ts'
import { chooseModel } from './choose-model.ts'
import { getQuorum } from '#crds/federated-round/quorum.ts'

const ROWS = Array.from({ length: 360 }, (_, row) =>
  [(row * 7) % 31, ((row * 11) % 37) / 2, row % 2 ? 'a' : 'b', row % 17 ? 'ok' : 'worn'].join(),
)

async function write(flags: Partial<InitFlags>, rows = ROWS) {
  const root = createFolder({ 'rows.csv': ['x,load,side,state', ...rows].join('\n') })
  const folder = join(root, 'job')
  const lines = await init(folder, { data: [join(root, 'rows.csv')], label: 'side', nodes: 3, ...flags })
  const { rounds, models } = (await readFolderManifests(folder)).found
  const read = (path: string) => readFileSync(join(folder, path))
  return { text: lines.join('\n'), spec: rounds[0]?.spec, model: models[0]?.spec, read }
}

describe('--model trees', () => {
  it.each([
    [2, 'Plain', 2, /^warning: .*the hub can rebuild/m],
    [3, undefined, 3, /^note: .*all 3 nodes must be online/m],
    [6, undefined, 4, /^(?!.*(online|rebuild))/s],
  ])('protects the histograms of %i nodes as well as it can', async (nodes, histograms, minUpdates, said) => {
    const { text, spec } = await write({ model: 'trees', nodes })
    expect(spec).toMatchObject({ trainer: { type: 'Trees' }, rounds: 100 })
    expect(spec && getQuorum(spec, nodes)).toBe(minUpdates)
    expect(spec?.trainer?.trees?.histograms).toBe(histograms)
    expect(text).toMatch(said)
  })

  it('describes the data as for the network, whose output recommends trees', async () => {
    const trees = await write({ model: 'trees' })
    const network = await write({})
    expect(trees.model).toMatchObject(network.model ?? {})
    expect([trees, network].map(({ text }) => text.includes('with --model trees'))).toEqual([false, true])
    expect(readModel(trees.read('model.onnx')).nodes.map(({ op }) => op)).toEqual(['Gemm', 'Identity'])
  })

  it('gives every input a rule for gaps, and tolerates new categories of inputs but no new class', async () => {
    const { model, read } = await write({ model: 'trees' })
    expect(model?.inputs?.[0]?.columns?.map(({ missing }) => missing?.type)).toEqual([
      'Mean',
      'Mean',
      'NoCategory',
    ])
    expect(String(read('manifests/device-profile.yaml'))).toMatch(
      /columns:\n +- \{name: state, whenUnknown: Missing\}\n$/,
    )
  })

  it('writes no rule for new categories if --set removes the columns', async () => {
    const { read } = await write({ model: 'trees', set: ['columns=null'] })
    expect(String(read('manifests/device-profile.yaml'))).not.toContain('whenUnknown')
  })

  it('balances a rare class, and stores the weights for real probabilities', async () => {
    const { spec } = await write({ model: 'trees', label: 'state' })
    expect(spec?.training).toMatchObject({ classWeights: 'Balanced' })
  })

  it('holds out only a tenth of the rows of large nodes, with the same split', async () => {
    const many = Array.from({ length: 1700 }, (_, row) =>
      [(row * 7) % 997, row % 89, row % 2 ? 'a' : 'b', 'ok'].join(),
    )
    const large = await write({ model: 'trees', nodes: 2 }, many)
    const small = await write({ model: 'trees' })
    expect(small.spec?.evaluation.holdoutFraction).toBe(0.2)
    expect(large.spec?.evaluation).toEqual({ ...small.spec?.evaluation, holdoutFraction: 0.1 })
  })

  it('warns that a forecast of numbers cannot follow a trend', async () => {
    const { text } = await write({ model: 'trees', label: 'load', horizon: 1 })
    expect(text).toMatch(/^warning: trees cannot follow a trend/m)
  })
})

it.each(['trees', 'linear'])('does not find anomalies with --model %s', async (model) => {
  await expect(write({ model, task: 'anomalies' })).rejects.toThrow('remove --model')
})

it('prefers a file to the model of the same name, but not a directory', () => {
  const before = process.cwd()
  process.chdir(createFolder({ trees: '', 'linear/rows.csv': '' }))
  try {
    expect(['trees', 'linear'].map(chooseModel)).toEqual(['file', 'linear'])
  } finally {
    process.chdir(before)
  }
})
