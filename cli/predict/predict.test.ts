import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { FORMATS } from '#data-readers/formats/testing/files.ts'
import { splitCells } from '#data-readers/table/parse-cell.ts'
import { PIP_OPTIONS } from '#e2e/clients/python.ts'
import { ensureVenv, readRequirements } from '#e2e/clients/python-venv.ts'
import { colorModel, maskModel, plainPng } from '#edge-agent/testing/media-models.ts'
import { ServedModels } from '#edge-agent/testing/served-models.ts'
import { withAnomalyThreshold } from '#training/data/anomaly-score.ts'
import { applyDataSettings, type PlannedData } from '#training/data/data.ts'
import { withClassWeights } from '#training/data/stored-weights.ts'
import { modelBytes, type ModelParts, node, weight, x } from '#training/testdata/models.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'
import { linearModel, train, writeJob } from '../testing/job-folder.ts'
import { predict, type PredictFlags } from './predict.ts'

const python = await ensureVenv([
  ...PIP_OPTIONS,
  ...(await readRequirements(new URL('requirements.txt', import.meta.url))),
])
const agent = new ServedModels()
afterAll(() => agent.close())

let dir: string
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'tributary-predict-'))
})
afterEach(() => rmSync(dir, { recursive: true }))

const describeModel = (parts: ModelParts, data: PlannedData): Uint8Array =>
  applyDataSettings(modelBytes(parts), JSON.stringify(data))
const named = (...names: string[]) => names.map((name) => ({ name }))

const CHURN = describeModel(linearModel(5, 3), {
  columns: [
    { name: 'age', center: 40, width: 10 },
    { name: 'plan', categories: ['basic', 'plus', 'pro'] },
    { name: 'calls', optional: true, substitute: 2 },
  ],
  classes: ['stays', 'leaves', 'upgrades'],
})
const CUSTOMERS = {
  id: ['a', '=b', 'c', 'd', 'e', 'f'],
  calls: [1, null, 3, 4, -9, 0],
  plan: ['pro', 'Basic', 'gold', 'plus', 'plus', 'basic'],
  age: [-31.5, 52, 40, null, 80, 18],
}
/** Returns its input, so that a prediction shows the sample. */
const echo = (...shape: number[]): ModelParts => ({
  nodes: [node('Flatten', ['x'], 'y')],
  initializers: {},
  inputs: [x('batch', ...shape)],
})
const PAIR = describeModel(echo(2), { columns: named('p', 'q') })
const WINDOW = describeModel(echo(2), { columns: named('p'), window: { rows: 2, order: 'RowsFirst' } })

function write(name: string, content: string | Uint8Array): string {
  const path = join(dir, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  return path
}

async function run(model: Uint8Array, path: string, flags: PredictFlags = {}) {
  const out = join(dir, 'out.csv')
  let summary = ''
  using _stderr = vi
    .spyOn(process.stderr, 'write')
    .mockImplementation((text) => Boolean((summary += String(text))))
  await predict(write('trained/churn.onnx', model), path, { out, ...flags })
  const lines = readFileSync(out, 'utf8').trimEnd().split('\n')
  const [header = [], ...rows] = lines.map((line) => splitCells(line) ?? [])
  return { lines, header, rows, summary }
}

/** Returns the data of each requested output. */
async function askAgent(
  name: string,
  model: Uint8Array,
  columns: Record<string, unknown[]>,
  outputs: string[],
) {
  await agent.add(name, model)
  const inputs = Object.entries(columns).map(([column, data]) => ({
    name: column,
    data,
    shape: [data.length],
    datatype: typeof data[0] === 'string' ? 'BYTES' : 'FP32',
  }))
  const { status, body } = await agent.post(name, { inputs, outputs: named(...outputs) })
  expect(status, JSON.stringify(body)).toBe(200)
  return (body as { outputs: { data: number[] }[] }).outputs.map(({ data }) => data)
}

function writeFolder(dataset: object, input: object, loss = 'MeanSquaredError'): string {
  const folder = join(dir, 'campaign')
  writeJob(folder, {
    model: echo(2),
    modelSpec: { inputs: [input] },
    dataset,
    rounds: { first: train(loss, 0.1) },
    row: () => ({ label: 0 }),
  })
  return folder
}

const softmax = (logits: number[]) =>
  logits.map(
    (logit) =>
      expect.closeTo(1 / logits.reduce((sum, other) => sum + Math.exp(other - logit), 0), 6) as number,
  )
const toFloats = (cells: readonly string[]) => cells.map((cell) => Math.fround(Number(cell)))

describe('a table', () => {
  it.each(Object.keys(FORMATS).filter((name) => !name.startsWith('np')))(
    "gets the agent's predictions from %s, and a reason for each row that the agent would reject",
    async (format) => {
      const path = join(dir, 'table')
      FORMATS[format]?.(path, CUSTOMERS)
      const { header, rows, summary } = await run(CHURN, path, { keep: ['id', 'age'] })
      const { id: _id, ...columns } = CUSTOMERS
      const usable = Object.entries(columns).map(
        ([name, cells]) => [name, (cells as unknown[]).toSpliced(2, 2)] as const,
      )
      const [names = [], scores = []] = await askAgent('churn', CHURN, Object.fromEntries(usable), [
        'predict',
        'y',
      ])
      expect(header.join()).toBe(
        'id,age,prediction,probability_stays,probability_leaves,probability_upgrades,reason',
      )
      expect(rows.map((row) => row.slice(0, 2).join(' '))).toEqual([
        'a -31.5',
        "'=b 52",
        'c 40',
        'd ',
        'e 80',
        'f 18',
      ])
      expect(rows.toSpliced(2, 2).map((row) => [row[2], ...toFloats(row.slice(3, 6)), row[6]])).toEqual(
        names.map((name, at) => [name, ...softmax(scores.slice(3 * at, 3 * at + 3)), '']),
      )
      expect(rows.slice(2, 4).map((row) => row.slice(2))).toEqual([
        ['', '', '', '', 'column "plan" has "gold", which is not one of its categories'],
        ['', '', '', '', 'column "age" is missing'],
      ])
      expect(summary).toContain('1 row got a prediction despite a missing value: 1 in "calls"')
      expect(summary).toMatch(
        /Predicted 4 of 6 rows into .*; no prediction for 2: .*column "plan" has "gold"/,
      )
    },
  )

  it.each([
    [
      'too few cells',
      'id,p,q\na,1,2\nb,3\nc,5,6\n',
      'b,,,"the line has 2 cells, expected 3 as in the header"',
    ],
    [
      'too many cells',
      'id,p,q\na,1,2\nb,3,4,5\nc,5,6\n',
      'b,,,"the line has 4 cells, expected 3 as in the header"',
    ],
    ['no values', 'id,p,q\na,1,2\n,,\nc,5,6\n', ',,,the line has no values'],
    [
      'a stray quote',
      'id,p,q\na,1,2\nb,"3"x,4\nc,5,6\n',
      'b,,,the line has a double quote that does not enclose a whole cell',
    ],
    [
      'text for a number',
      'id,p,q\na,1,2\nb,many,4\nc,5,6\n',
      'b,,,"column ""p"" has ""many"", which is not a number"',
    ],
    [
      'broken JSON',
      '{"id":"a","p":1,"q":2}\n{"id":\n{"id":"c","p":5,"q":6}\n',
      ',,,the line is not a JSON object',
    ],
    [
      'only an id',
      '{"id":"a","p":1,"q":2}\n{"id":"b"}\n{"id":"c","p":5,"q":6}',
      'b,,,"column ""p"" is missing"',
    ],
  ])('keeps the place of a line with %s', async (_, content, line) => {
    const { lines } = await run(PAIR, write('table', content), { keep: ['id'] })
    expect(lines.slice(1)).toEqual(['a,1,2,', line, 'c,5,6,'])
  })

  it('takes no row for a total or a note, and renames a kept column that is also an output', async () => {
    const file = write('names.csv', 'reason,p,q\nAnn Lee,1,2\nBob Ray,,\nAverage,3,4\nTotal,4,6\n')
    const { lines } = await run(PAIR, file, { keep: ['reason'] })
    expect(lines).toEqual([
      'reason_input,prediction_1,prediction_2,reason',
      'Ann Lee,1,2,',
      'Bob Ray,,,"column ""p"" is missing"',
      'Average,3,4,',
      'Total,4,6,',
    ])
  })

  it("numbers the classes of a folder's classifier, and needs --profile if its profiles differ", async () => {
    const folder = writeFolder({}, { columns: named('p', 'q') }, 'SoftmaxCrossEntropy')
    const file = write('west.csv', 'p,q\n60,2\n')
    expect((await run(PAIR, file)).summary).toContain('the model names no classes')
    expect((await run(PAIR, file, { folder })).lines.map((line) => line.split(',')[0])).toEqual([
      'prediction',
      '0',
    ])
    const west = {
      name: 'digits',
      hostPath: '/srv/samples.csv',
      labelColumns: ['label'],
      columns: [{ name: 'p', scale: 1 / 60 }],
    }
    write(
      'campaign/west.json',
      JSON.stringify({ ...minimalProfile({ datasets: [west] }), metadata: { name: 'west' } }),
    )
    write(
      'campaign/2.json',
      JSON.stringify(minimalRound({ participants: { profiles: ['gateway', 'west'] } }, 'first')),
    )
    await expect(run(PAIR, file, { folder })).rejects.toThrow(
      /read their files differently; add --profile .*west$/,
    )
    await expect(run(PAIR, file, { folder, profile: 'east' })).rejects.toThrow(/^--profile east: .* use only/)
    expect((await run(PAIR, file, { folder, profile: 'west' })).rows[0]?.[0]).toBe('1')
  })

  it("quotes the value that a folder's filter rejects, and says when no data set applies", async () => {
    const folder = writeFolder({ where: { state: ['Good'] } }, { columns: named('p', 'q') })
    const file = write('states.csv', 'p,q,state\n1,2,Good\n3,4,Bad\n')
    const { rows, summary } = await run(PAIR, file, { folder })
    expect(rows[1]?.at(-1)).toContain('has "Bad"')
    expect(summary).not.toContain('taken as written')
    expect((await run(PAIR, file)).summary).toContain('they are taken as written')
  })

  it('counts the rows that get a prediction despite an empty cell or a new category', async () => {
    const plan = { name: 'plan', categories: ['basic', 'plus'] }
    const columns = [
      { ...plan, optional: true as const },
      { name: 'p', optional: true as const, substitute: 2 },
      { name: 'q' },
    ]
    const folder = writeFolder(
      { columns: [{ name: 'plan', whenUnknown: 'Missing' }] },
      { columns: [plan, ...named('p', 'q')] },
    )
    // The last two rows have no prediction, because q is required.
    const file = write('new.csv', 'plan,p,q\nplus,1,1\n,,1\nplus,,1\ngold,,1\ngold,1,1\nplus,,\ngold,,\n')
    const { summary } = await run(describeModel(linearModel(4, 1), { columns }), file, { folder })
    expect(summary.split('\n').filter((line) => line.includes('despite'))).toEqual([
      'note: 3 rows got a prediction despite a missing value: 3 in "p", 1 in "plan"',
      'note: 2 rows got a prediction despite a value that is not among the categories: 2 in "plan"',
    ])
  })

  it('counts every row whose window has a missing value', async () => {
    const columns = [{ name: 'p', optional: true as const, substitute: 0 }]
    const model = describeModel(echo(2), { columns, window: { rows: 2, order: 'RowsFirst' } })
    const { summary } = await run(model, write('table', 'p,q\n,0\n1,0\n2,0\n,0\n3,0\n4,0\n'))
    expect(summary).toContain('3 rows got a prediction despite a missing value: 3 in "p"')
  })

  it('keeps the order across batches and the files of a directory, even if the first batch has no prediction', async () => {
    write('in/site=north/1.csv', `p,q\n${'1,x\n'.repeat(20_000)}2,3\n`)
    write('in/site=south/2.csv', 'q;p\n4,5;"6"\n7;8\n')
    const { lines, summary } = await run(PAIR, join(dir, 'in'), { keep: ['site', 'p'] })
    expect([lines.length, lines[0], ...lines.slice(-3)]).toEqual([
      20_004,
      'site,p,prediction_1,prediction_2,reason',
      'north,2,2,3,',
      'south,6,6,4.5,',
      'south,8,8,7,',
    ])
    expect(summary).toContain('Predicted 3 of 20003 rows')
  })

  it('finds the rows for which the model fails, also with a fixed batch size', async () => {
    const model = describeModel(
      { nodes: [node('Log', ['x'], 'y')], initializers: {}, inputs: [x(4, 1)] },
      { columns: named('p') },
    )
    const { lines } = await run(model, write('table', 'p\n1\n-1\n1\n1\n1\n'))
    expect(lines).toEqual([
      'prediction,reason',
      '0,',
      ',the output of the model is not finite',
      '0,',
      '0,',
      '0,',
    ])
  })

  it('gives a model with several inputs its columns, in their types', async () => {
    const model = describeModel(
      {
        nodes: [
          node('Gather', ['table', 'token'], 'rows'),
          node('Flatten', ['rows'], 'flat'),
          node('Add', ['flat', 'x'], 'y'),
        ],
        initializers: { table: weight(3, 1) },
        inputs: [x('batch', 1), { name: 'token', type: 'int64', shape: ['batch', 1] }],
      },
      {
        inputs: [
          { name: 'token', columns: named('word') },
          { name: 'x', columns: named('p') },
        ],
      },
    )
    const { rows } = await run(model, write('table', 'p,word\n1,0\n2,7\n3,1.5\n4,2\n'))
    const [scores] = await askAgent('words', model, { p: [1, 4], word: [0, 2] }, ['y'])
    expect(toFloats(rows.toSpliced(1, 2).map(([cell = '']) => cell))).toEqual(scores)
    expect(rows.map(([, reason]) => reason !== '')).toEqual([false, true, true, false])
  })

  it.each([
    [
      'one logit',
      { ...linearModel(2, 1) },
      { classes: ['no', 'yes'], holds: 'Logits' },
      'prediction,probability_no,probability_yes',
    ],
    ['a forecast', linearModel(2, 2), { steps: 2 }, 'forecast_1,forecast_2'],
    [
      'a forecast of classes',
      linearModel(2, 2),
      { steps: 2, classes: ['no', 'yes'], holds: 'Logits' },
      'prediction_1,probability_no_1,probability_yes_1,prediction_2,probability_no_2,probability_yes_2',
    ],
    ['an autoencoder without a threshold', linearModel(2, 2), { reconstruct: true }, 'anomaly_score'],
  ] satisfies [string, ModelParts, PlannedData, string][])(
    'names the columns of %s',
    async (_, parts, data, names) => {
      const { header, rows } = await run(
        describeModel(parts, { columns: named('p', 'q'), ...data }),
        write('table', 'p,q\n1,2\n'),
      )
      expect(header.join()).toBe(`${names},reason`)
      expect(rows.map((row) => row.map(Boolean))).toEqual([header.map((name) => name !== 'reason')])
    },
  )

  it("gets the agent's anomaly scores and classes", async () => {
    const model = withAnomalyThreshold(
      describeModel(linearModel(2, 2), { columns: named('p', 'q'), reconstruct: true }),
      10,
    )
    const { lines, rows } = await run(model, write('table', 'p,q\n0,0\n90,-90\n'))
    const [names, scores] = await askAgent('anomalies', model, { p: [0, 90], q: [0, -90] }, ['predict'])
    expect([lines[0], names]).toEqual(['prediction,anomaly_score,reason', ['normal', 'anomaly']])
    expect([rows.map(([name]) => name), toFloats(rows.map(([, score = '']) => score))]).toEqual([
      names,
      scores,
    ])
  })
})

describe('a time series', () => {
  const TWO_ROWS = { columns: named('p'), window: { rows: 2, order: 'RowsFirst', maximumGapSeconds: 60 } }

  it.each(['RowsFirst', 'ColumnsFirst'] as const)(
    "gets the agent's prediction for each window in the order %s",
    async (order) => {
      const model = describeModel(linearModel(6, 1), { columns: named('p', 'q'), window: { rows: 3, order } })
      const { rows, summary } = await run(model, write('table', 'q,p\n5,1\n6,2\n7,3\n8,4\n'))
      const [values] = await askAgent('windows', model, { p: [1, 2, 3, 2, 3, 4], q: [5, 6, 7, 6, 7, 8] }, [
        'y',
      ])
      expect(rows.slice(0, 2)).toEqual(Array(2).fill(['', 'fewer than the 3 rows of a window end here']))
      expect(toFloats(rows.slice(2).map(([cell = '']) => cell))).toEqual(values)
      expect(summary).toContain('one series in file order')
    },
  )

  it("follows the times and groups of a folder's data set, and answers in the order of the file", async () => {
    const folder = writeFolder({ time: { column: 'at' }, groupBy: ['unit'], missing: [-1] }, TWO_ROWS)
    const cases = [
      ['10:01,a,2', '1,2,'],
      ['10:00,b,11', ',,fewer than the 2 rows of a window end here'],
      ['10:00,a,1', ',,fewer than the 2 rows of a window end here'],
      ['never,a,0', expect.stringContaining('column ""at"" has')],
      ['10:01,b,12', '11,12,'],
      ['10:01,b,12', ',,"it repeats another row, or its local time is ambiguous"'],
      ['10:09,a,3', ',,its window spans a gap or a repeated time'],
      ['10:02,b,-1', ',,"column ""p"" is missing"'],
      ['10:03,b,14', ',,an earlier row of its window is unusable'],
      ['10:04,b,15', '14,15,'],
    ] as [string, string][]
    const path = write('table', `at,unit,p\n${cases.map(([line]) => `2026-01-05 ${line}\n`).join('')}`)
    const { lines } = await run(WINDOW, path, { folder })
    expect(lines.slice(1)).toEqual(cases.map(([, line]) => line))
  })

  it('gives each step of a long table a row', async () => {
    const longForm = { tagColumn: 'tag', valueColumn: 'value' }
    const folder = writeFolder(
      { time: { column: 'at' }, groupBy: ['unit'], longForm },
      { columns: named('p', 'q') },
    )
    const readings = ['10:00,a,p,1', '10:00,a,q,2', '10:01,a,q,4', '10:00,b,q,6', '10:00,b,p,5']
    const path = write(
      'table',
      `at,unit,tag,value\n${readings.map((line) => `2026-01-05 ${line}\n`).join('')}`,
    )
    expect((await run(PAIR, path, { folder })).lines).toEqual([
      'at,unit,prediction_1,prediction_2,reason',
      '2026-01-05T10:00:00.000Z,a,1,2,',
      '2026-01-05T10:01:00.000Z,a,,,"column ""p"" is missing"',
      '2026-01-05T10:00:00.000Z,b,5,6,',
    ])
    await expect(run(PAIR, path, { folder, keep: ['unit'] })).rejects.toThrow(
      '--keep: the rows are combined into steps',
    )
  })
})

describe('images', () => {
  it("get the agent's classes, and a reason if they are broken", async () => {
    const colors = ['blue', 'green', 'red']
    for (const color of colors) write(`in/${color}/1.png`, plainPng(color))
    write('in/green/2.png', plainPng('green').subarray(0, 40))
    write('in/green/3.png', '')
    write('in/notes.txt', 'taken on Monday')
    const { rows, summary } = await run(colorModel(), join(dir, 'in'))
    expect(rows.map((row) => [row[0], row[1], row[5]])).toEqual([
      ['blue/1.png', 'blue', ''],
      ['green/1.png', 'green', ''],
      ['green/2.png', '', 'truncated or corrupt PNG'],
      ['green/3.png', '', 'the file is empty'],
      ['red/1.png', 'red', ''],
    ])
    expect(summary).toContain('neither images nor recordings: notes.txt')
    await agent.add('colors', colorModel())
    const response = await agent.app.request('/v2/models/colors/infer?outputs=predict,probabilities', {
      method: 'POST',
      headers: { 'content-type': 'image/png' },
      body: new Uint8Array(plainPng('red')),
    })
    const { outputs } = (await response.json()) as { outputs: { data: unknown[] }[] }
    const [[, name, ...scores] = []] = (await run(colorModel(), join(dir, 'in/red/1.png'))).rows
    expect([[name], toFloats(scores.slice(0, 3))]).toEqual(outputs.map(({ data }) => data))
  })

  it.each([
    ['a segmentation model', maskModel(), {}, 'a class for each pixel'],
    ['--keep', colorModel(), { keep: ['id'] }, '--keep: the model takes files'],
  ])('are rejected with %s', async (_, model, flags, message) => {
    await expect(run(model, write('red.png', plainPng('red')), flags)).rejects.toThrow(message)
  })
})

describe('the command', () => {
  it.each([
    ['a missing column', 'p,r\n1,2\n', {}, /no column "q", but "p", "r"/],
    [
      'an unknown column to keep',
      'id,p,q\na,1,2\n',
      { keep: ['key'] },
      /no column "key", but "id", "p", "q"/,
    ],
    ['a table without rows', 'p,q\n', {}, /no rows/],
    ['a table without a usable row', 'p,q\n1,x\n2,x\n', {}, /no row has a prediction: column "q" has "x"/],
  ])('fails for %s, and leaves an earlier output as it was', async (_, content, flags, message) => {
    write('out.csv', 'earlier')
    await expect(run(PAIR, write('table', content), flags)).rejects.toThrow(message)
    expect([readdirSync(dir).sort(), readFileSync(join(dir, 'out.csv'), 'utf8')]).toEqual([
      ['out.csv', 'table', 'trained'],
      'earlier',
    ])
  })

  it.each([
    ['in/table.csv', 'in/table.csv', 'it is the input'],
    ['in/table.csv', 'link.csv', 'it is the input'],
    ['in/table.csv', 'trained/churn.onnx', 'it is the input'],
    ['in', 'in/new.csv', 'it is inside the input'],
    ['in/table.csv', 'in', 'it is not a regular file'],
    ['in/table.csv', 'absent/new.csv', 'no such file or directory'],
  ])('does not write the predictions for %s to %s', async (input, out, message) => {
    symlinkSync(write('in/table.csv', 'p,q\n1,2\n'), join(dir, 'link.csv'))
    await expect(run(PAIR, join(dir, input), { out: join(dir, out) })).rejects.toThrow(message)
  })

  it('gives a model without named columns all columns but the kept ones', async () => {
    const model = modelBytes(echo(2))
    const path = write('table', 'id,p,q\n7,1,2\n')
    await expect(run(model, path)).rejects.toThrow('name the other columns with --keep')
    expect((await run(model, path, { keep: ['id'] })).lines[1]).toBe('7,1,2,')
  })

  it('rejects a folder that trained another model', async () => {
    const folder = writeFolder({}, { columns: named('r', 's') })
    await expect(run(PAIR, write('table', 'p,q\n1,2\n'), { folder })).rejects.toThrow('none of its campaigns')
  })

  it('ends quietly when the reader closes the pipe', async () => {
    const args = [
      CLI_PROGRAM,
      'predict',
      write('model.onnx', PAIR),
      write('table', `p,q\n${'1.5,2.5\n'.repeat(200_000)}`),
    ]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    const errors = readText(child.stderr)
    const exit = once(child, 'exit')
    const [start] = (await once(child.stdout, 'data')) as [Buffer]
    child.stdout.destroy()
    expect([start.toString('utf8', 0, 13), await errors, await exit]).toEqual([
      'prediction_1,',
      '',
      [0, null],
    ])
  })

  it("agrees with the manual's Python program", async () => {
    const guide = readFileSync(new URL('../../docs/guides/predictions.md', import.meta.url), 'utf8')
    const [, program = ''] = /### In Python.*?```python\n(.*?)```/s.exec(guide) ?? []
    const path = write('new.csv', 'plan,age,calls\nbasic,52,\n')
    const weighted = withClassWeights(CHURN, { trained: [1, 1, 1], measured: [0.5, 9, 2], continues: true })
    const { rows } = await run(weighted, path)
    const { stdout } = await promisify(execFile)(python, ['-c', program], { cwd: dir })
    const printed = stdout
      .trimEnd()
      .split('\n')
      .map((line) => line.split(' '))
    expect(printed.map(([name, ...shares]) => [name, ...shares.map(Number)])).toEqual(
      rows.map(([name, ...cells]) => [
        name,
        ...cells.slice(0, 3).map((cell) => expect.closeTo(Number(cell), 3) as number),
      ]),
    )
    await agent.add('weighted', weighted)
    expect(await (await agent.app.request('/v2/models/weighted')).json()).toMatchObject({
      parameters: { class_weights: [0.5, 9, 2] },
    })
  })
})
