import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

import { describe, expect, it, onTestFinished, vi } from 'vitest'

import { CLASSIFIER } from '#training/compiler/backbone/testing/models.ts'
import { readModel } from '#training/index.ts'
import { MLP, modelBytes, node } from '#training/testdata/models.ts'

import { compileInto } from './compile.ts'
import { formatInspection } from './format.ts'
import { inspectModel } from './inspect.ts'
import { packFile } from './model.ts'
import { readModelFile } from './read-model.ts'

const fixture = (name: string): string =>
  fileURLToPath(new URL(`../../libraries/training/${name}.onnx`, import.meta.url))
const focal = fixture('testdata/exports/focal')

async function createDirectory(): Promise<string> {
  const directory = await mkdtemp(path.join(tmpdir(), 'model-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  return directory
}

describe('a model with frozen layers', () => {
  it.each([
    [['backbone.*'], /backbone, with an image or audio input: .* its 16 features take 4.0 KiB per sample/],
    [
      ['backbone.*.weight', 'backbone.*.bias'],
      /its running statistics are not; add them to frozenParameters/,
    ],
  ])('says whether nodes cache the features with %j', async (frozen, expected) => {
    const inspection = await inspectModel(readModel(modelBytes(CLASSIFIER)), { frozen })
    expect(formatInspection(inspection)).toMatch(expected)
  })
})

describe('a model with its own loss', () => {
  it.each([
    { name: 'focal', labels: ['label'], learns: 15 },
    { name: 'variational', labels: [], learns: 32 },
  ])('is inspected for loss Model: $name', async ({ name, labels, learns }) => {
    const inspection = await inspectModel(await readModelFile(fixture(`testdata/exports/${name}`)), {})
    expect(inspection).toMatchObject({ problems: [], loss: { output: 'loss', labels }, elements: { learns } })
  })

  it('is printed with its labels and its loss', async () => {
    expect(formatInspection(await inspectModel(await readModelFile(focal), {}))).toMatch(
      /\ninput {2}x .*\nlabel {2}label int64 \[batch\]\noutput y\nloss {3}loss\n[^]*training\.loss\.type: Model\n$/,
    )
  })

  it('is inspected without its loss if --output selects the prediction', async () => {
    const { problems, inputs, loss } = await inspectModel(await readModelFile(focal), { output: 'y' })
    expect({ problems, inputs, loss }).toMatchObject({
      problems: [],
      inputs: [{ name: 'x' }, { name: 'label' }],
      loss: undefined,
    })
  })

  it('is packed so that it is served without labels, and can be packed again and compiled', async () => {
    const directory = await createDirectory()
    const first = path.join(directory, 'first.onnx')
    const second = path.join(directory, 'second.onnx')
    const output = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
    onTestFinished(() => output.mockRestore())
    await packFile(focal, { out: first, labels: ['label'] })
    await packFile(first, { out: second })
    const model = await readModelFile(second)
    expect(model).toMatchObject({ inputs: [{ name: 'x' }], storedLoss: { labels: ['label'] } })
    const flags = { out: directory, lossOutput: 'loss', optimizer: 'SGD', batchSize: '2' }
    expect((await compileInto(directory, model, { ...flags, loss: 'Model' })).elements.trained).toBe(15)
    await expect(compileInto(directory, model, { ...flags, loss: 'Huber' })).rejects.toThrow(
      'need --loss Model',
    )
  })
})

describe('inspectModel', () => {
  it.each([
    { frozen: [], notes: [expect.stringContaining('requires_grad=False')] },
    { frozen: ['0.*'], notes: [] },
  ])('notes that requires_grad is lost unless something is frozen: $frozen', async ({ frozen, notes }) => {
    const model = await readModelFile(fixture('testdata/exports/mlp'))
    expect((await inspectModel(model, { frozen })).notes).toEqual(notes)
  })
})

it('describes a tree ensemble by its trees and leaves', async () => {
  const trees = node('ai.onnx.ml.TreeEnsembleRegressor', ['x'], 'y', {
    nodes_treeids: { kind: 'ints', value: [0, 0, 0, 1] },
    nodes_modes: { kind: 'strings', value: ['BRANCH_LT', 'LEAF', 'LEAF', 'LEAF'] },
  })
  const text = formatInspection(await inspectModel(readModel(modelBytes({ ...MLP, nodes: [trees] })), {}))
  expect(text).toContain('tree ensemble: 2 trees with 3 leaves')
  expect(text).not.toMatch(/parameter|cannot be trained/)
})
