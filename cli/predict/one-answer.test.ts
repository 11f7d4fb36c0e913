// A version gives the same answer to the same row, whichever way the row reaches it.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { toProbabilities } from '#answers/outputs/probabilities.ts'
import { digestConversions } from '#answers/reading.ts'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { splitCells } from '#data-readers/table/parse-cell.ts'
import { toInputTensors } from '#edge-agent/collector/predictions/agent-client.ts'
import { Session } from '#edge-agent/model-server/runtime/session.ts'
import { ServedModels } from '#edge-agent/testing/served-models.ts'
import { mergeDatasets } from '#operator/federated-round/reading.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import { applyDataSettings, type PlannedData, withCampaignSettings } from '#training/data/data.ts'
import { withClassWeights } from '#training/data/stored-weights.ts'
import { modelBytes, type ModelParts, node, x } from '#training/testdata/models.ts'
import { linearModel, toCsv } from '../testing/job-folder.ts'
import { predict } from './predict.ts'

interface Answer {
  readonly prediction: unknown
  readonly probabilities?: Record<string, number>
  readonly reason?: string
  readonly missing?: string[]
}

const dir = mkdtempSync(join(tmpdir(), 'one-answer-'))
const agent = new ServedModels()
afterAll(async () => {
  await agent.close()
  rmSync(dir, { recursive: true })
})

function buildVersion(parts: ModelParts, data: PlannedData, ...datasets: object[]): Uint8Array {
  const featureColumns = data.columns?.map(({ name }) => name)
  const offered = datasets.map((own) => ({ labelColumns: [], featureColumns, window: data.window, ...own }))
  const reading = JSON.stringify(mergeDatasets(offered as unknown as NodeDataset[], false))
  return withCampaignSettings(applyDataSettings(modelBytes(parts), JSON.stringify(data)), { reading })
}

function write(name: string, content: string | Uint8Array): string {
  writeFileSync(join(dir, name), content)
  return join(dir, name)
}

async function predictRows(model: Uint8Array, csv: string): Promise<string[][]> {
  using _stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const out = join(dir, 'out.csv')
  await predict(write('model.onnx', model), write('new.csv', csv), { out })
  const [, ...lines] = readFileSync(out, 'utf8').trimEnd().split('\n')
  return lines.map((line) => splitCells(line) ?? [])
}

async function askRecords(name: string, instances: unknown[]): Promise<Answer[]> {
  const { status, body } = await agent.post(name, { instances })
  expect(status, JSON.stringify(body)).toBe(200)
  return (body as { predictions: Answer[] }).predictions
}

async function askTensors(name: string, inputs: readonly object[]): Promise<number[]> {
  const { status, body } = await agent.post(name, { inputs, outputs: [{ name: 'probabilities' }] })
  expect(status, JSON.stringify(body)).toBe(200)
  return (body as { outputs: [{ data: number[] }] }).outputs[0].data
}

const echo = (width: number): ModelParts => ({
  nodes: [node('Flatten', ['x'], 'y')],
  inputs: [x('batch', width)],
})

const SHIFTS = ['1', '2', '3']
const WEAR = {
  columns: [
    { name: 'load', center: 50, width: 20, optional: true, substitute: 40 },
    { name: 'shift', categories: SHIFTS, optional: true },
    { name: 'heat', center: 20, width: 10, optional: true, substitute: 25 },
  ],
  classes: ['ok', 'worn', 'broken'],
}
const HEAT = { name: 'heat', scale: 0.5, offset: -10, validRange: { minimum: 0, maximum: 200 } }
const PLANT = { missing: [-9999, 'ERR'], columns: [HEAT, { name: 'shift', whenUnknown: 'Missing' }] }
const WEIGHTS = [0.5, 2, 8]
const wear = withClassWeights(buildVersion(linearModel(5, 3), WEAR, PLANT), {
  trained: WEIGHTS,
  measured: WEIGHTS,
  continues: false,
})

it("answers rows with gaps, codes and new categories alike, by every way from training's reader on", async () => {
  await agent.add('wear', wear, {}, digestConversions({ columns: [HEAT] }))
  const session = await Session.load(wear.slice())
  const value = (usual: fc.Arbitrary<number>) => fc.oneof(usual, usual, fc.constantFrom(null, -9999, 'ERR'))
  const row = fc.record({
    heat: value(fc.integer({ min: -40, max: 260 })),
    shift: value(fc.integer({ min: 1, max: 5 })),
    load: value(fc.integer({ min: 0, max: 9999 }).map((hundredths) => hundredths / 100)),
  })
  const check = async (rows: Record<'heat' | 'shift' | 'load', number | string | null>[]) => {
    const csv = toCsv(
      rows.map(({ heat, shift, load }) => ({ heat: heat ?? '', shift: shift ?? '', load: load ?? '', y: 0 })),
    )
    const featureColumns = ['load', 'shift', 'heat']
    const settings = {
      ...PLANT,
      featureColumns,
      optionalColumns: featureColumns,
      featureCategories: { shift: SHIFTS },
    }
    const path = write('training.csv', csv)
    const { features } = await readDataset(
      DatasetConfiguration.parse({ ...settings, path, labelColumns: ['y'] }),
    )
    const shape = [rows.length, 3]
    const [scores] = await session.run([{ name: 'x', type: 'float32', shape, data: features }], [])
    const trained = [...toProbabilities(scores?.data as Float32Array, 3, { classWeights: WEIGHTS })]

    // Clients of tensors and collectors convert a reading themselves, and pass a code on.
    const toNumber = (cell: unknown) => (typeof cell === 'number' ? cell : null)
    const convert = (heat: number | null) =>
      heat === null || heat === -9999 ? heat : heat >= 0 && heat <= 200 ? heat / 2 - 10 : null
    const values = rows.map(({ load, shift, heat }) => [
      toNumber(load),
      toNumber(shift),
      convert(toNumber(heat)),
    ])
    const indexed = values.map((each) =>
      each.with(1, (each[1] ?? 0) > 0 ? (each[1] as number) - 1 : (each[1] ?? null)),
    )
    const sample = values.map((each) => ({ timeMs: 0, values: each }))
    const texts = rows.map(({ shift }) => (shift === null ? null : String(shift)))
    const [load = {}, , heat = {}] = toInputTensors(featureColumns, sample)
    const answers = {
      predict: (await predictRows(wear, csv)).flatMap((cells) => cells.slice(1, 4).map(Number)),
      records: (await askRecords('wear', rows)).flatMap(({ probabilities = {} }) =>
        Object.values(probabilities),
      ),
      tensor: await askTensors('wear', [{ name: 'x', datatype: 'FP32', shape, data: indexed }]),
      columns: await askTensors('wear', [
        load,
        heat,
        { name: 'shift', datatype: 'BYTES', shape: [rows.length], data: texts },
      ]),
      collector: await askTensors('wear', toInputTensors(featureColumns, sample)),
    }
    for (const [way, numbers] of Object.entries(answers))
      expect(numbers.map(Math.fround), way).toEqual(trained)
  }
  await fc.assert(fc.property(fc.array(row, { minLength: 1, maxLength: 12 }), check), { numRuns: 40 })
})

describe('a record', () => {
  const pair = buildVersion(
    echo(2),
    { columns: [{ name: 'air.temp' }, { name: 'flow rate', optional: true, substitute: 7 }] },
    { missing: [-999], rename: { q: 'flow rate' } },
  )

  it('gets its own answer or reason, whatever the other records hold', async () => {
    await agent.add('pair', pair)
    const reason = (text: string) => ({ prediction: null, reason: expect.stringContaining(text) as string })
    const cases: [unknown, object][] = [
      [{ 'air.temp': 1, 'flow rate': 2, note: { any: [] } }, { prediction: [1, 2] }],
      [{ air: { temp: '1.5' }, Flow_Rate: true }, { prediction: [1.5, 1] }],
      [{ 'air.temp': 1, q: 3 }, { prediction: [1, 3] }],
      [[4, 5], { prediction: [4, 5] }],
      [
        { 'air.temp': 1, flwo: 2 },
        { prediction: [1, 7], missing: ['flow rate'] },
      ],
      [
        { 'air.temp': 1, q: -999 },
        { prediction: [1, 7], missing: ['flow rate'] },
      ],
      [{ 'air.temp': -999 }, reason('"air.temp" has "-999"')],
      [{ 'air.temp': 'warm' }, reason('"air.temp" has "warm"')],
      [{ 'air.temp': [1] }, reason('"air.temp"')],
      [{ q: 1 }, reason('"air.temp" is missing')],
      [{ other: 1 }, reason('send an object with the fields "air.temp", "flow rate"')],
      [[1], reason('a list of these 2 values')],
      [null, reason('send an object')],
    ]
    expect(
      await askRecords(
        'pair',
        cases.map(([record]) => record),
      ),
    ).toEqual(cases.map(([, answer]) => answer))
  })

  it("may have NaN, use KServe's first protocol, and get feedback", async () => {
    await agent.add('open', buildVersion(linearModel(5, 3), WEAR, {}))
    const body = '{"id": "7", "instances": [{"load": NaN, "shift": 1, "heat": 3}, {"shift": "9"}]}'
    const response = await agent.app.request('/v1/models/open:predict', { method: 'POST', body })
    const { predictions } = (await response.json()) as { predictions: Answer[] }
    expect(predictions).toMatchObject([{ missing: ['load'] }, { prediction: null }])
    const label = { name: 'predict', shape: [1], datatype: 'BYTES', data: [predictions[0]?.prediction] }
    expect((await agent.post('open', { id: '7', outputs: [label] }, 'feedback')).body).toMatchObject({
      bad: 0,
      total: 1,
    })
    expect(await (await agent.app.request('/v1/models/open')).json()).toEqual({ name: 'open', ready: true })
  })

  it('is scored by a model that takes batches of a fixed size', async () => {
    await agent.add(
      'fixed',
      buildVersion({ ...echo(1), inputs: [x(2, 1)] }, { columns: [{ name: 'p' }] }, {}),
    )
    const answers = await askRecords('fixed', [{ p: 1 }, { p: 'x' }, { p: 3 }, { p: 4 }])
    expect(answers.map(({ prediction }) => prediction)).toEqual([1, null, 3, 4])
  })

  it.each([
    {
      node: 'has no conversions',
      model: wear,
      conversions: '',
      text: 'no DeviceProfile of this node converts',
    },
    {
      node: 'has others',
      model: wear,
      conversions: digestConversions({ columns: [{ ...HEAT, scale: 2 }] }),
      text: 'converts heat',
    },
    {
      node: 'is in one of two profiles that differ',
      model: buildVersion(linearModel(5, 3), WEAR, PLANT, {}),
      conversions: digestConversions({ columns: [HEAT] }),
      text: 'differ in the conversion of heat',
    },
  ])('is refused if the node $node, but a tensor is not', async ({ model, conversions, text }) => {
    await agent.add('elsewhere', model, {}, conversions)
    expect(await agent.post('elsewhere', { instances: [{ heat: 1 }] })).toMatchObject({
      status: 400,
      body: { error: expect.stringContaining(text) as string },
    })
    expect(
      await askTensors('elsewhere', [{ name: 'x', datatype: 'FP32', shape: [1, 3], data: [1, 1, 1] }]),
    ).toHaveLength(3)
  })

  it.each([[[{ load: 1 }]], [{ load: 1 }], [{ inputs: [], instances: [] }]])(
    'is not found in %j',
    async (body) => {
      await agent.add('forms', pair)
      expect((await agent.post('forms', body)).body).toEqual({
        error: expect.stringContaining('{"instances": [') as string,
      })
    },
  )
})

describe('a series', () => {
  const time = { column: 'time', format: 'Auto', timeZone: 'Europe/Berlin' }
  const window = { rows: 2, order: 'RowsFirst', maximumGapSeconds: 3600 } as const
  const meters = buildVersion(
    echo(4),
    { columns: [{ name: 'kwh' }, { name: 'hour' }], window },
    { time, groupBy: ['meter'], calendar: { hour: 'hour' } },
  )
  const rows = [
    { time: '2024-07-01T09:00Z', meter: 'a', kwh: 21 },
    { time: '2024-07-01T08:00Z', meter: 'b', kwh: 60 },
    { time: '2024-07-01T08:00Z', meter: 'a', kwh: 20 },
    { time: '2024-07-01T09:00Z', meter: 'b', kwh: 61 },
    { time: '2024-07-01T12:00Z', meter: 'a', kwh: 22 },
    { time: '2024-07-01T10:00Z', meter: 'b', kwh: 'none' },
    { time: 'soon', meter: 'b', kwh: 62 },
  ]

  it('is cut into the windows of each group, for records and for predict', async () => {
    await agent.add('meters', meters)
    const answers = await askRecords('meters', rows)
    expect(answers.map(({ prediction }) => prediction)).toEqual([
      [20, 10, 21, 11],
      null,
      null,
      [60, 10, 61, 11],
      null,
      null,
      null,
    ])
    expect(await predictRows(meters, toCsv(rows))).toEqual(
      answers.map(({ prediction, reason = '' }) => [
        ...((prediction as number[] | null)?.map(String) ?? ['', '', '', '']),
        reason,
      ]),
    )
  })

  it('needs its times and its group', async () => {
    await agent.add('times', meters)
    const misspelled = rows.map(({ meter, ...row }) => ({ ...row, meter_id: meter }))
    expect(JSON.stringify(await agent.post('times', { instances: misspelled }))).toContain(
      'no record has the field \\"meter',
    )
    await expect(predictRows(meters, toCsv(misspelled))).rejects.toThrow('it has no column "meter"')
    expect((await agent.post('times', { instances: [{ kwh: 1 }] })).body).toEqual({
      error: 'instances: no record has the field "time"; send each row with "time" and "meter"',
    })
    await expect(predictRows(meters, 'kwh,meter\n1,a\n2,b\n')).rejects.toThrow('it has no column "time"')
  })

  it('has an answer for each step if the data set combines rows, and a limit on empty steps', async () => {
    const columns = [{ name: 'kwh', aggregate: 'Sum' }]
    await agent.add(
      'steps',
      buildVersion(echo(1), { columns: [{ name: 'kwh' }] }, { time, stepSeconds: 60, columns }),
    )
    const at = (text: string) => ({ time: text, kwh: 2 })
    expect(await askRecords('steps', [at('2024-01-01T00:00:10Z'), at('2024-01-01T00:00:50Z')])).toEqual([
      { time: '2024-01-01T00:00:00.000Z', prediction: 4 },
    ])
    const { body } = await agent.post('steps', {
      instances: [at('2004-01-01T00:00Z'), at('2024-01-01T00:00Z')],
    })
    expect(body).toEqual({ error: expect.stringContaining('send records that are closer in time') as string })
  })

  it('holds a value in any order of the records, and reports those that are in no step', async () => {
    const columns = [{ name: 'kwh', carryForwardSeconds: 600 }]
    const settings = { time, stepSeconds: 60, columns }
    await agent.add(
      'held',
      buildVersion(echo(2), { columns: [{ name: 'kwh' }, { name: 'volts' }] }, settings),
    )
    const answers = await askRecords('held', [
      { time: '2024-01-01T00:01Z', volts: 2 },
      { time: '2024-01-01T00:00Z', kwh: 5, volts: 1 },
      { time: '2024-01-01T00:01Z', kwh: '1,250', volts: 9 },
      { time: 'soon', kwh: 7, volts: 3 },
    ])
    expect(answers.map(({ prediction, reason }) => prediction ?? reason)).toEqual([
      [5, 1],
      [5, 2],
      expect.stringMatching(/^instances\[2]: column "kwh" has "1,250", whose comma/),
      expect.stringMatching(/^instances\[3]: .*"soon"/),
    ])
  })

  it('keeps groups apart whose IDs are longer than a JavaScript number', async () => {
    await agent.add('long', meters)
    const raw = (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON
    const instances = rows.slice(2, 4).map((row, at) => ({ ...row, meter: raw(`154181560360603648${at}`) }))
    expect((await askRecords('long', instances)).map(({ prediction }) => prediction)).toEqual([null, null])
  })

  it('is no series for a model of single rows, which needs neither time nor group', async () => {
    const single = buildVersion(echo(1), { columns: [{ name: 'kwh' }] }, { time, groupBy: ['meter'] })
    expect(await predictRows(single, 'id,kwh\na,3\n')).toEqual([['3', '']])
  })
})

it('says in the metadata what each output holds', async () => {
  await agent.add('described', wear)
  const { outputs } = (await (await agent.app.request('/v2/models/described')).json()) as {
    outputs: { name: string; parameters: { holds: string } }[]
  }
  expect(outputs.map(({ name, parameters }) => `${name} ${parameters.holds}`)).toEqual([
    'y WeightedLogits',
    'predict Classes',
    'probabilities Probabilities',
  ])
})

it('takes logits for logits, even if those of one row add up to 1', async () => {
  await agent.add(
    'logits',
    buildVersion(echo(2), { columns: [{ name: 'p' }, { name: 'q' }], classes: ['a', 'b'] }, {}),
  )
  const [answer] = await askRecords('logits', [[0, 1]])
  expect(answer?.probabilities?.['b']).toBeCloseTo(Math.E / (1 + Math.E), 6)
})
