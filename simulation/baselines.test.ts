import { readFileSync } from 'node:fs'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Table } from '#datasets/read.ts'
import { simulateBaselines } from './baselines.ts'
import { compileCampaign } from './compile.ts'
import { readColumns } from './fleet/tables.ts'

const model = readFileSync(new URL('../examples/traffic/model.onnx', import.meta.url))
const spec = FederatedRoundSpec.parse({
  modelRef: { name: 'model' },
  dataset: 'data',
  rounds: 2,
  participants: { profiles: ['gateway'] },
  training: { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD', learningRate: 10 } },
})

async function makeTable(columns: number, scale: number): Promise<Table> {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'baselines-'))
  const names = Array.from({ length: columns }, (_, column) => `x${column}`)
  const rows = Array.from({ length: 60 }, (_, row) => [...names.map(() => (1 + (row % 2)) * scale), row % 2])
  const file = join(dir.path, 'rows.csv')
  await writeFile(file, [[...names, 'label'], ...rows].map((cells) => `${cells.join()}\n`).join(''))
  return await readColumns(file, { labelColumns: ['label'], hostPath: file })
}

it('reports a baseline that diverges, and still runs the others', async () => {
  const compiled = await compileCampaign(spec, model)
  const columns = compiled.manifest.input.shape.slice(1).reduce((a, b) => a * b)
  const test = await makeTable(columns, 1)
  const tables = new Map([
    ['huge', await makeTable(columns, 1e18)],
    ['plain', test],
  ])
  const baselines = [...tables.keys()].map((name) => ({ name, devices: [name] }))
  const input = { spec, model, compiled, tables, test, signal: new AbortController().signal }
  const results = []
  for await (const result of simulateBaselines(baselines, input)) results.push(result)
  expect(results).toMatchObject([
    { name: 'huge', error: expect.stringMatching(/NaN|finite|diverged/) as string },
    { name: 'plain', metrics: { length: 2 } },
  ])
})

it("honors the campaign's schedule and class weights", async () => {
  const compiled = await compileCampaign(spec, model)
  const table = await makeTable(
    compiled.manifest.input.shape.slice(1).reduce((a, b) => a * b),
    0.01,
  )
  const test = { ...table, labels: table.labels.map((_, row) => Number(row % 5 === 0)) }
  const input = {
    model,
    compiled,
    tables: new Map([['a', test]]),
    test,
    signal: new AbortController().signal,
  }
  const losses = new Set<number | undefined>()
  for (const changes of [{}, { schedule: { warmupRounds: 2 } }, { classWeights: 'Balanced' }]) {
    const training = { loss: { type: 'SoftmaxCrossEntropy' }, ...changes }
    const changed = FederatedRoundSpec.parse({ ...spec, training })
    for await (const result of simulateBaselines([{ name: 'a', devices: ['a'] }], {
      ...input,
      spec: changed,
    }))
      if ('test' in result) losses.add(result.test['loss'])
  }
  expect(losses.size).toBe(3)
})
