import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { admit, compile } from '#training/compiler/labels/testing/cases.ts'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'

import { OnnxTrainer } from './onnx-trainer.ts'

it.each([
  [1, 1, 0],
  [9, 1, 0],
  [10, 1, 40],
  [12, 1e-6, 0],
])(
  'an Evaluation whose second output has %i labels, most of weight %d, reports %i samples',
  async (labeled, weight, samples) => {
    await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-evaluation-'))
    const write = async (name: string, content: Uint8Array | string): Promise<string> => {
      await writeFile(join(dir.path, name), content)
      return join(dir.path, name)
    }
    const initializers = { w: filled(0, 1, 2), b: filled(0, 2) }
    const model = modelBytes({
      inputs: [x('batch', 1)],
      nodes: [node('Gemm', ['x', 'w', 'b'], 'y')],
      initializers,
    })
    const compiled = await compile(admit(model, { ignore: [-1] }), { loss: { type: 'MeanSquaredError' } })
    const rows = Array.from(
      { length: 40 },
      (_, row) =>
        `${row},${1 + (row % 7)},${row < labeled ? 7731.5 : -1},${row > 0 && row < labeled ? weight : 1}`,
    )
    const path = await write('rows.csv', ['id,dose,marker,w', ...rows].join('\n'))
    const settings = DatasetConfiguration.parse({
      path,
      labelColumns: ['dose', 'marker'],
      ignoredLabels: [-1],
      weightColumn: 'w',
    })
    const result = await new OnnxTrainer({ readData: () => readDataset(settings) }).evaluate(
      {
        kind: 'evaluate',
        graphs: {
          manifest: await write('manifest', JSON.stringify(compiled.manifest)),
          trainingStep: await write('step', compiled.trainingStep),
          evaluation: await write('evaluation', compiled.evaluation),
        },
        parameters: await write('parameters', compiled.initialParameters),
        state: {},
        holdoutFraction: 1,
        holdoutSplit: HoldoutSplit.TAIL,
        campaignSeed: 0,
        evaluation: { minimumSamples: 10 },
      },
      new AbortController().signal,
    )
    expect(result.samples).toBe(samples)
    expect('meanAbsoluteError' in result.metrics).toBe(samples > 0)
  },
)
