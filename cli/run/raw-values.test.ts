// Checks that a raw row gives the model bit-identical inputs in training and in an inference request.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { ServedModels } from '#edge-agent/testing/served-models.ts'
import { readTable } from '#data-readers/read.ts'
import { toSamples } from '#data-readers/dataset.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { compileTraining, LocalTrainer, publishModel, readModel } from '#training/index.ts'
import { modelBytes, node, weight, x } from '#training/testdata/models.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { getModelDataConfig } from '#operator/federated-round/training-pod/dataset-config.ts'

const fixed = (members: object) => ({ type: 'Fixed', fixed: members })
const { inputs } = EdgeModelSpec.parse({
  source: { storageUri: 'configmap://model/model.onnx' },
  inputs: [
    {
      columns: [
        { name: 'temperature', scale: fixed({ center: 19.7, width: 3.3 }), missing: fixed({ value: 18.9 }) },
        { name: 'wind', categories: ['N', 'E', 'S', 'W'], missing: { type: 'NoCategory' } },
        { name: 'wet', categories: ['False', 'True'] },
        { name: 'counter' },
      ],
    },
  ],
})
const TABLE = {
  wind: ['S', 'N', null, 'W'],
  counter: [0.1, 1e-7, 123456.789, -3],
  temperature: [21.37, null, 0.3, 1 / 3],
  wet: [true, false, false, true],
}
const ROWS = 4

/** This model takes 8 input values. Only its metadata records which of them are one-hot encoded. */
const plain = modelBytes({
  nodes: [node('Gemm', ['x', 'w1', 'b1'], 'h'), node('Tanh', ['h'], 't'), node('MatMul', ['t', 'w2'], 'y')],
  initializers: { w1: weight(8, 5), b1: weight(5), w2: weight(5, 2) },
  inputs: [x('batch', 8)],
})

/** Formats the table as pandas would write it. */
function toCsv(): string {
  const cell = (value: string | number | boolean | null | undefined): string =>
    typeof value === 'boolean' ? (value ? 'True' : 'False') : String(value ?? '')
  const rows = Array.from({ length: ROWS }, (_, row) =>
    Object.values(TABLE).map((column) => cell(column[row])),
  )
  return [Object.keys(TABLE), ...rows]
    .map((cells) => `${cells.join(',')},0,0`)
    .join('\n')
    .replace('0,0', 'a,b')
}

/** The table as MLServer's client would send it. */
const columns = Object.entries(TABLE).map(([name, data]) => {
  const datatype = { string: 'BYTES', number: 'FP64', boolean: 'BOOL' }[typeof data[0] as string]
  return { name, shape: [ROWS, 1], datatype, data }
})

it('computes identical outputs for the same raw values in training and in serving', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'raw-values-'))
  const served = new ServedModels()
  try {
    const path = join(folder, 'rows.csv')
    await writeFile(path, toCsv())
    const model = applyDataSettings(plain, serializeDataSpec({ inputs }))
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' } } as const
    const compiled = await compileTraining(readModel(model), { ...settings, batchSize: ROWS })
    const { manifest, initialParameters } = compiled
    await served.add('weather', await publishModel(model, manifest, initialParameters))
    const limits = { maximumBytes: 1e6, maximumRows: 100 }
    const table = await readTable(path, ['a', 'b'], { ...limits, ...getModelDataConfig({ inputs }) })
    const samples = toSamples(table, manifest)

    const row = { name: 'x', shape: [ROWS, 4], datatype: 'FP32', data: [...samples.x] }
    const responses = [
      await served.post('weather', { inputs: [row] }),
      await served.post('weather', { inputs: columns }),
    ]
    const [fromTensor, fromColumns] = responses.map(
      ({ body }) => (body as { outputs: { data: number[] }[] }).outputs[0]?.data,
    )
    expect(fromTensor).toHaveLength(2 * ROWS)
    expect(fromColumns).toEqual(fromTensor)

    const trainer = await LocalTrainer.load(compiled)
    const parameters = new Float32Array(Uint8Array.from(initialParameters).buffer)
    const computeLoss = async (targets: readonly number[]): Promise<number | undefined> => {
      const y = Float32Array.from(targets)
      return (await trainer.evaluate({ parameters, samples: { ...samples, y } })).metrics.loss
    }
    expect(await computeLoss(fromTensor ?? [])).toBe(0)
    expect(await computeLoss((fromTensor ?? []).map((value) => value * (1 + 2 ** -22)))).toBeGreaterThan(0)
  } finally {
    await served.close()
    await rm(folder, { recursive: true })
  }
})
