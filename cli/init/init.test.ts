import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { FORMATS } from '#data-readers/formats/testing/files.ts'
import { readFolderManifests } from '#local/folder/campaign-folder.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'
import { planWithoutManifests } from '../data/without-manifests.ts'
import { init } from './init.ts'
import { buildModel } from './model/build-model.ts'
import { nameSources } from './sources.ts'
import { readColumnTable } from '#data-readers/cells/read-cells.ts'

let dir: string
let folder: string
beforeEach(() => {
  dir = realpathSync(mkdtempSync(join(tmpdir(), 'tributary-init-')))
  folder = join(dir, 'new', 'My Churn')
})
afterEach(() => rmSync(dir, { recursive: true }))

function write(name: string, content: string | Uint8Array): string {
  mkdirSync(dirname(join(dir, name)), { recursive: true })
  writeFileSync(join(dir, name), content)
  return join(dir, name)
}

const ROWS = [...Array(60).keys()]
const toCsv = (header: string, line: (row: number) => string): string =>
  `${[header, ...ROWS.map(line)].join('\n')}\n`
const CHURN = toCsv(
  'site;fee;plan;churned',
  (row) =>
    `${row % 3 ? 'Köln' : 'No'};${(row * 7) % 31},5;${row % 4 ? 'on' : '"a;""b"'};${row % 5 ? 'No' : 'Yes'}`,
)
const readLines = (node: string): string[] =>
  readFileSync(join(folder, 'data', node, 'samples.csv'), 'utf8')
    .trim()
    .split('\n')

describe('reading', () => {
  const read = (path: string, kept: number, counted: number) =>
    readColumnTable(
      { path, isDirectory: path === dir },
      { files: '**/*.csv', label: 'y', expandsArrays: false, budget: { kept, counted } },
    )

  it.each(Object.entries(FORMATS).filter(([name]) => name !== 'npy'))(
    'keeps and counts cells of %s within a budget',
    async (_name, save) => {
      const path = join(dir, 'table')
      save(path, { x: ROWS, y: ROWS.map((row) => Number(row < 10)) })
      const { rows, isPartial, columns } = await read(path, 6, 80)
      expect([rows, isPartial, columns.get('x')?.first]).toEqual([40, true, ['0', '1', '2']])
      expect(Object.fromEntries(columns.get('y')?.counts ?? [])).toEqual({ 0: 30, 1: 10 })
      expect(await read(path, 6, 120)).toMatchObject({ rows: 60, isPartial: false })
    },
  )

  it('joins files and partitions, without titles, units, separators and repeated headers', async () => {
    write('site=a/1.csv', 'Report, March\nx,y,z\nkg,,\n1,a,0\n2,b,0\n3,a,0\nx,y,z\n--,--,--\n4,a,0\n')
    write('site=b/2.csv', 'y,x\nb,5\n')
    const { columns, notes } = await read(dir, 100, 100)
    expect([...columns].map(([name, { first }]) => `${name}: ${first.join('')}`)).toEqual([
      'x: 12345',
      'y: abaab',
      'site: aaaab',
    ])
    expect(notes).toEqual([
      ...['preamble', 'units', 'repeatedHeader', 'comment'].map(
        (reason) => expect.stringContaining(`skipped 1 ${reason}`) as string,
      ),
      expect.stringContaining('left out "z"'),
    ])
  })

  it('keeps a first row without numbers, if it has a label like the others', async () => {
    const path = write(
      'rows.csv',
      toCsv('x,y', (row) => `${row === 0 ? 'unknown' : row},${row % 2 ? 'a' : 'b'}`),
    )
    expect(await read(path, 200, 200)).toMatchObject({ rows: 60, notes: [] })
  })
})

it.each([
  [
    ['North Side.csv.gz', 'Süd.parquet', '東京.csv'],
    ['north-side', 'sud', 'node-3'],
  ],
  [
    ['a/data.csv', 'b/data.csv'],
    ['a', 'b'],
  ],
  [
    ['a_1.csv', 'A-1.csv'],
    ['a-1', 'a-1-2'],
  ],
])('names the nodes of %j', (paths, names) => {
  expect([...nameSources(paths.map((path) => ({ path, isDirectory: false }))).keys()]).toEqual(names)
})

it('links the data, and writes a folder that every node can train on', async () => {
  const data = [write('north.csv', CHURN), write('south.data', CHURN)]
  const test = write('held.csv', CHURN)
  const lines = await init(folder, { data, test, label: 'churned' })
  expect(lines.slice(0, 2)).toEqual([
    `${folder}: classification of churned (No, Yes)`,
    '  nodes   north (60), south (60)',
  ])
  expect(lines.slice(-4)).toEqual([
    expect.stringContaining(`: tributary predict '${folder}/trained/my-churn.onnx' FILE`),
    expect.stringContaining(`: tributary run '${folder}' --serve`),
    expect.stringMatching(/^Next, /),
    `  tributary simulate '${folder}' --out '${folder}/trained'`,
  ])
  const links = ['data/north/samples.csv', 'data/south/samples.csv', 'test.csv']
  expect(links.map((link) => realpathSync(join(folder, link)))).toEqual([...data, test])
  const { rounds, models } = (await readFolderManifests(folder)).found
  expect([rounds[0]?.metadata.name, models[0]?.spec.outputs?.[0]?.holds]).toEqual(['my-churn', 'Logits'])
  expect(readdirSync(folder)).toContain('tributary.schema.json')
})

it('asks what it cannot know, and splits a table by a column', async () => {
  const answers = ['site', 'churned']
  const lines = await init(folder, { data: [write('all.csv', CHURN)] }, () =>
    Promise.resolve(answers.shift() ?? ''),
  )
  expect(lines).toContainEqual(expect.stringContaining('named after the values of "site"'))
  expect(readLines('no').slice(0, 3)).toEqual(['fee;plan;churned', '0,5;"a;""b";Yes', '21,5;on;No'])
  expect([readLines('no').length, readLines('koln').length]).toEqual([21, 41])
})

it('forecasts a file that has only the label', async () => {
  const data = [
    write(
      'load.csv',
      toCsv('load', (row) => `${((row * 7) % 31) / 2}`),
    ),
  ]
  expect(await init(folder, { data, label: 'load', horizon: 1, nodes: 1 })).toContain('  inputs  load')
})

it.each([1, 7])('cuts a series into periods, if its rows are %i hours apart', async (step) => {
  const getTime = (row: number): number => 1_700_000_000 + ((row * step) % 60) * 3600
  const data = [
    write(
      'load.csv',
      toCsv('time,load', (row) => `${getTime(row)},${(row * 7) % 31}`),
    ),
  ]
  await init(folder, { data, label: 'load', horizon: 1, nodes: 2 })
  const times = ['node-1', 'node-2'].map((node) =>
    readLines(node)
      .slice(1)
      .map((line) => Number(line.split(',')[0])),
  )
  const all = ROWS.map(getTime)
  const middle = 1_700_000_000 + 30 * 3600
  expect(times).toEqual([all.filter((time) => time < middle), all.filter((time) => time >= middle)])
})

it('keeps each group on one node', async () => {
  const data = [
    write(
      'visits.csv',
      toCsv('patient,x,y', (row) => `p${row % 20},${(row * 7) % 31},${row % 7}.5`),
    ),
  ]
  const lines = await init(folder, { data, label: 'y', nodes: 2 })
  expect(lines).toContainEqual(expect.stringContaining('survey.minSamples is lowered to 15'))
  const [one, other] = ['node-1', 'node-2'].map(
    (node) =>
      new Set(
        readLines(node)
          .slice(1)
          .map((line) => line.split(',')[0]),
      ),
  )
  expect([one?.size, other?.size, one?.isDisjointFrom(other ?? one)]).toEqual([10, 10, true])
})

it("matches the user's model, and proposes the same manifests as data inspect", async () => {
  const data = ['a', 'b'].map((node) => dirname(write(`mine/data/${node}/rows.csv`, CHURN)))
  const request = { task: 'classification', inputs: 5, rows: 1 } as const
  const wrong = write('wrong.onnx', buildModel({ ...request, outputs: 3 }))
  await expect(init(folder, { data, label: 'churned', model: wrong })).rejects.toThrow(
    'returns "output" [batch, 3]',
  )
  const model = write('mine/model.onnx', buildModel({ ...request, outputs: 2 }))
  await init(join(dir, 'samples'), { data, label: 'churned', model })
  const written = ['device-profile', 'edge-model'].map((name) =>
    readFileSync(join(dir, 'samples', 'manifests', `${name}.yaml`), 'utf8').replace(/^.*\n/, ''),
  )
  expect((await planWithoutManifests(join(dir, 'mine'), undefined))?.suggestion).toBe(written.join('---\n'))
})

it('does not call a .tflite file damaged', async () => {
  const flags = { data: [write('all.csv', CHURN)], model: write('model.tflite', readFixture('int8')) }
  await expect(init(folder, flags)).rejects.toThrow('init takes only ONNX files')
})

it('names the flag if it cannot ask', async () => {
  await expect(init(folder, { data: [write('all.csv', CHURN)], label: 'churned' })).rejects.toThrow(
    'Pass --nodes COUNT, --split-by COLUMN',
  )
})

it('leaves nothing behind if a node cannot train, unless a draft is wanted', async () => {
  const data = [write('north.csv', CHURN), write('tiny.csv', CHURN.split('\n').slice(0, 2).join('\n'))]
  await expect(init(folder, { data, label: 'churned' })).rejects.toThrow(
    /tiny.*leaves none to train on.*add --draft/,
  )
  expect(readdirSync(dir).sort()).toEqual(['north.csv', 'tiny.csv'])
  const lines = await init(folder, { data, label: 'churned', draft: true })
  expect(lines).toContainEqual(expect.stringMatching(/^warning: cannot train yet: .*tiny/))
  expect(lines).toContainEqual(expect.stringContaining(`: ${join(folder, 'data/tiny/samples.csv')}: `))
  expect(readdirSync(folder)).toContain('manifests')
})

it('never writes into a folder that has files', async () => {
  const data = [write('north.csv', CHURN), write('south.csv', CHURN)]
  await expect(init(dir, { data, label: 'churned' })).rejects.toThrow('is not an empty directory')
  expect(readdirSync(dir)).toEqual(['north.csv', 'south.csv'])
})
