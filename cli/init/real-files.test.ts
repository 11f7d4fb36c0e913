// Tests that init gives ordinary but awkward files the samples that their author meant.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import { toSheet, workbook } from '#data-readers/formats/testing/workbook.ts'
import { readFolderManifests } from '#local/folder/campaign-folder.ts'
import { resolveDataset } from '#local/folder/dataset.ts'
import { checkFolder } from '../check/folder.ts'
import type { InitFlags } from './flags.ts'
import { init } from './init.ts'

const ROWS = [...Array(96).keys()]
const wave = (row: number, speed = 1.1): number => Number((50 + 9 * Math.sin(row * row * speed)).toFixed(2))
const cells = (row: number): number[] => [wave(row), wave(row, 2.3), wave(row, 0.7)]
const lines = (toLine: (row: number) => unknown): string => `${ROWS.map(toLine).join('\n')}\n`
const minute = (row: number): string => new Date(Date.UTC(2026, 2, 13, 0, row)).toISOString()
const PLAIN = `a,b,y\n${lines(cells)}`
const TAGS = ['a', 'b', 'y']
const log = (toLine: (row: number, tag: string, value: number) => string): string =>
  lines((row) =>
    cells(row)
      .map((value, at) => toLine(row, TAGS[at] ?? '', value))
      .join('\n'),
  )

async function run(
  name: string,
  content: string | Uint8Array,
  flags: Partial<InitFlags> = {},
  ask?: (question: string) => Promise<string>,
) {
  const dir = createFolder({ [`north.${name}`]: content, [`south.${name}`]: content })
  const data = (flags.nodes ? ['north'] : ['north', 'south']).map((node) => join(dir, `${node}.${name}`))
  const folder = join(dir, 'job')
  const output = await init(
    folder,
    { data, label: 'y', ...flags, ...(flags.test && { test: data[0] as string }) },
    ask,
  )
  const { spec } = parse(readFileSync(join(folder, 'manifests/device-profile.yaml'), 'utf8')) as {
    spec: { datasets: object[] }
  }
  // Both nodes have the same rows.
  const warnings = output.filter((line) => line.startsWith('warning') && !line.includes('repeat a'))
  return {
    output,
    folder,
    warnings,
    dataset: spec.datasets[0],
    summary: output
      .slice(1, 3)
      .map((line) => line.trim())
      .join('; '),
  }
}

function toHours(hourStyle: (hour: number) => number, error = 0): Buffer {
  const rows = ROWS.map((row) => {
    const hour = 1 + (row % 24)
    const values = cells(row).map((value) => `<c><v>${value}</v></c>`)
    return `<row><c s="1"><v>${46_000 + Math.floor(row / 24)}</v></c><c s="${hourStyle(hour)}"><v>${hour / 24 - error}</v></c>${values.join('')}</row>`
  })
  const styles = `<styleSheet><cellXfs>${[0, 14, 20, 46].map((id) => `<xf numFmtId="${id}"/>`).join('')}</cellXfs></styleSheet>`
  return workbook({ Data: toSheet([['day', 'end', ...TAGS]]) + rows.join('') }, { 'xl/styles.xml': styles })
}

const HOURLY = { time: { column: 'day', timeOfDayColumn: 'end' } }
const ALL = 'nodes   north (96), south (96); inputs  a, b'
const NOTES = [['Source: the plant'], ['Note:', 'b is estimated']]

it.each<[string, string, string | Uint8Array, Partial<InitFlags>, string, object?]>([
  ['no header', 'csv', lines(cells), { set: ['csv.header=a,b,y'] }, ALL],
  ['a header far down', 'csv', 'setting,1\n'.repeat(120) + PLAIN, { set: ['csv.skipLines=1-120'] }, ALL],
  [
    'no header, split and tested',
    'csv',
    lines(cells),
    { set: ['csv.header=a,b,y'], nodes: 2, test: 'own' },
    'node-1 (48)',
  ],
  [
    'notes below a label in the first column',
    'xlsx',
    workbook({
      Data: toSheet([
        ['y', 'a', 'b', 'one'],
        ...ROWS.map((row) => [wave(row, 3) > 50 ? 'up' : 'down', wave(row), wave(row, 2), 1]),
        ...NOTES,
      ]),
    }),
    {},
    ALL,
  ],
  [
    'a header of two rows',
    'csv',
    `Flow,,Yield,\nmin,max,plan,real\n${lines((row) => [...cells(row), wave(row, 3)])}`,
    { label: 'Yield real' },
    'inputs  Flow min, Flow max, Yield plan',
  ],
  [
    'a label in the lower row',
    'csv',
    `Flow,,Out,\nmin,max,min,y\n${lines((row) => [...cells(row), wave(row, 3)])}`,
    {},
    'north (96), south (96); inputs  Flow min, Flow max, Out min',
  ],
  ['a sparse column', 'csv', `a,b,y,lab\n${lines((row) => [...cells(row), row % 10 ? '' : row])}`, {}, ALL],
  [
    'a marker',
    'csv',
    `a,b,y\n${lines((row) => (row % 4 ? cells(row) : cells(row).with(0, -9)))}`,
    { set: ['missing=-9'] },
    ALL,
  ],
  ['24:00 as a time', 'xlsx', toHours(() => 2), { horizon: 1 }, 'north (77)', HOURLY],
  [
    '24:00 as a duration',
    'xlsx',
    toHours((hour) => (hour === 24 ? 3 : 2)),
    { horizon: 1 },
    'north (77)',
    HOURLY,
  ],
  [
    'hours that a formula has added up',
    'xlsx',
    toHours(() => 3, 4e-16),
    { horizon: 1 },
    'north (77)',
    HOURLY,
  ],
  [
    'times that a formula has added up',
    'xlsx',
    toHours(() => 2, 4e-16),
    { horizon: 1 },
    'north (77)',
    HOURLY,
  ],
  ['hours as durations', 'xlsx', toHours(() => 3), { horizon: 1 }, 'north (77)', HOURLY],
  [
    'a log with dates and times',
    'csv',
    `Date,Time,Tag,Value\n${log(
      (row, tag, value) =>
        `${minute(10 * row)
          .slice(0, 19)
          .replace('T', ',')},${tag},${value}`,
    )}`,
    {},
    ALL,
    { stepSeconds: 600 },
  ],
  [
    'a log of two devices, split',
    'csv',
    `at,dev,name,x\n${log((row, tag, value) => `${minute(row >> 1)},d${row % 2},${tag},${value}`)}`,
    { nodes: 2 },
    'node-1 (48), node-2 (48)',
    { groupBy: ['dev'] },
  ],
])('reads %s', async (...[, name, content, flags, expected, fields = {}]) => {
  const { summary, warnings, dataset } = await run(name, content, flags)
  expect([summary, warnings]).toEqual([expect.stringContaining(expected), []])
  expect(dataset).toMatchObject(fields)
})

it('reads a chosen table of a database, and lists the tables otherwise', async () => {
  const path = join(createFolder(), 'all.db')
  using database = new DatabaseSync(path)
  database.exec(
    `CREATE TABLE old (y); CREATE TABLE log (a, b, y); INSERT INTO log VALUES (${ROWS.map(cells).join('),(')})`,
  )
  await expect(run('db', readFileSync(path))).rejects.toThrow(
    '(log, old); choose one with --set sqlite.table',
  )
  expect((await run('db', readFileSync(path), { set: ['sqlite.table=log'] })).summary).toBe(ALL)
})

it('takes no part of a label that spans two columns', async () => {
  await expect(
    run('csv', `Flow,,y,\nmin,max,plan,real\n${lines((row) => [...cells(row), row])}`),
  ).rejects.toThrow('y plan, y real')
})

it('keeps the good readings of a log, unless the user wants all', async () => {
  const text = `at,Tag,Value,Quality\n${log((row, tag, value) => `${minute(row)},${tag},${tag === 'y' && row % 8 === 3 ? '0,Bad' : `${value},Good`}`)}`
  expect(await run('csv', text)).toMatchObject({
    summary: expect.stringContaining('north (84)') as string,
    dataset: { where: { Quality: ['Good'] } },
    warnings: [expect.stringContaining('"Quality" seems to rate')],
  })
  expect(await run('csv', text, { set: ['where=null'] })).toMatchObject({
    summary: ALL,
    warnings: [expect.stringContaining('0 recurs in column "y"')],
  })
})

it('reads dates that begin with a short year', async () => {
  const text = `at,a,b,y\n${lines((row) => [
    minute(720 * row)
      .slice(2, 16)
      .replaceAll('-', '.')
      .replace('T', ' '),
    ...cells(row),
  ])}`
  expect((await run('csv', text)).dataset).toMatchObject({ time: { pattern: '%y.%m.%d %H:%M' } })
})

it('warns of a total before it deals the rows', async () => {
  const { warnings } = await run(
    'csv',
    `${PLAIN}${[0, 1, 2].map((at) => ROWS.reduce((sum, row) => sum + (cells(row)[at] ?? 0), 0)).join()}\n`,
    { nodes: 2 },
  )
  expect(warnings).toContainEqual(expect.stringContaining('row 97 is the sum'))
})

it('lowers no floor for the few samples of a doubtful step', async () => {
  const text = `at,a,b,y\n${lines((row) => [minute(row), ...cells(row)])}`
  await expect(run('csv', text, { set: ['stepSeconds=720'] })).rejects.toThrow(
    /no node has 20 samples.*Warning: .*96 readings became only 8/,
  )
})

it.each([
  ['', 'patient'],
  ['ward_id', 'ward_id'],
])('asks which column names the subjects, and gets %j', async (answer, group) => {
  const text = `patient,ward_id,a,b,y\n${lines((row) => [row >> 3, (row * 5) % 12, ...cells(row)])}`
  expect((await run('csv', text, {}, () => Promise.resolve(answer))).dataset).toMatchObject({
    groupBy: [group],
  })
})

it('writes a folder for kubectl apply -k, whose check compares the table with the memory of a pod', async () => {
  const { folder } = await run('csv', PLAIN)
  expect(parse(readFileSync(join(folder, 'kustomization.yaml'), 'utf8'))).toEqual({
    resources: ['device-profile', 'edge-model', 'federated-round'].map((name) => `manifests/${name}.yaml`),
    configMapGenerator: [
      { name: 'job-model', files: ['model.onnx'], options: { disableNameSuffixHash: true } },
    ],
  })
  writeFileSync(
    join(folder, 'manifests/federated-round.yaml'),
    '  template: { resources: { limits: { memory: 2Ki }, requests: { memory: 1Ki } } }\n',
    { flag: 'a' },
  )
  const { wouldStart, findings } = await checkFolder(folder, 0)
  expect([wouldStart, findings.filter(({ kind }) => kind === 'Blocker')]).toMatchObject([
    true,
    [
      {
        message: expect.stringMatching(
          /north, south: on a cluster, a pod needs up to \d+Mi with the rows/,
        ) as string,
      },
    ],
  ])
})

it('warns of a node in another unit until a second profile converts it, which leaves the test set alone', async () => {
  const west = `a,b,y\n${lines((row) => cells(row).with(0, wave(row) * 1.8 + 32))}`
  const dir = createFolder({ 'north.csv': PLAIN, 'south.csv': PLAIN, 'west.csv': west })
  const folder = join(dir, 'job')
  const data = ['north', 'south', 'west'].map((node) => join(dir, `${node}.csv`))
  expect(await init(folder, { data, label: 'y' })).toContainEqual(
    expect.stringMatching(/^warning: west: .*column "a"/),
  )
  const [profile = '', round = ''] = ['device-profile', 'federated-round'].map((name) =>
    readFileSync(join(folder, `manifests/${name}.yaml`), 'utf8'),
  )
  const { spec, ...manifest } = parse(profile) as { spec: { datasets: object[] } }
  const datasets = [{ ...spec.datasets[0], columns: [{ name: 'a', scale: 0.5556, offset: -17.78 }] }]
  const repair = { nodeSelector: { matchLabels: { 'kubernetes.io/hostname': 'west' } }, datasets }
  writeFileSync(
    join(folder, 'manifests/west.yaml'),
    JSON.stringify({ ...manifest, metadata: { name: 'west' }, spec: repair }),
  )
  writeFileSync(
    join(folder, 'manifests/federated-round.yaml'),
    round.replace('profiles: [job]', 'profiles: [west, job]'),
  )
  expect((await checkFolder(folder, 0)).findings).toEqual([])
  const { found } = await readFolderManifests(folder)
  expect(found.rounds.map((each) => resolveDataset(found, each).columns)).toEqual([undefined])
})

it.each([
  ['Quality', [192, 216, 0], { Quality: ['192', '216'] }],
  ['Quality', [192, 192, 500], { Quality: ['192'] }],
  ['StatusCode', [0, 0, 2_147_483_648], { StatusCode: ['0'] }],
  ['StatusCode', [0, 0, -2_147_483_648], { StatusCode: ['0'] }],
  ['StatusCode', ['0x00000000', '0x00000000', '0x80000000'], { StatusCode: ['0x00000000'] }],
  ['Status', ['A', 'A', 'E'], undefined],
])('rates the readings of a log by %s %j', async (name, [one, other, bad], where) => {
  const text = `at,Tag,Value,${name}\n${log((row, tag, value) => `${minute(row)},${tag},${value},${row % 9 ? (row % 2 ? one : other) : bad}`)}`
  const { dataset, warnings } = await run('csv', text)
  expect([
    Reflect.get(dataset ?? {}, 'where'),
    warnings.filter((line) => line.includes(name)).length,
  ]).toEqual([where, 1])
})

it.each([
  [['Bad', 'Comm Failure'], 'may rate the readings, but all of them are used'],
  [['Bad', ''], 'the 6 rows with "Bad" and the 6 rows without a value are not used'],
])('says what becomes of the qualities %j in a wide table', async (others, expected) => {
  const text = `at,a,b,y,Quality\n${lines((row) => [minute(row), ...cells(row), others[row % 32] ?? 'Good'])}`
  expect((await run('csv', text)).warnings).toContainEqual(expect.stringContaining(expected))
})

it.each<[string, string, Partial<InitFlags>, string]>([
  [
    'a quality that is a measurement',
    `at,sleep_quality,y\n${lines((row) => [minute(row), wave(row, 3) > 45 ? 'good' : 'bad', wave(row)])}`,
    {},
    'north (96), south (96); inputs  sleep_quality',
  ],
  [
    'spaces and decimal commas in a split',
    `a b y\n${lines((row) => cells(row).join(' ').replaceAll('.', ','))}`,
    { nodes: 2, set: ['csv.delimiter= ', 'csv.decimal=,'] },
    'node-1 (48)',
  ],
  [
    'a forecast without times, whose label has a gap',
    `a,b,y\n${lines((row) => (row === 50 ? [1, 1, 'NA'] : cells(row)))}`,
    { horizon: 1 },
    'north (76)',
  ],
  [
    'a registry whose first visit has no label',
    `age,a,y\n${lines((row) => (row % 2 ? ['', wave(row), wave(row, 2)] : [row, '', '']))}`,
    {},
    'north (48), south (48); inputs  a',
  ],
])('keeps %s', async (...[, content, flags, expected]) => {
  expect((await run('csv', content, flags)).summary).toContain(expected)
})

it("renames a log's numbered tags, fills in its bad inputs, and takes no pace from its events", async () => {
  const readings = log(
    (row, tag, value) =>
      `${minute(row)},${TAGS.indexOf(tag) + 1},${value},${tag === 'a' && row % 9 === 4 ? 0 : 1}`,
  )
  const text = `at,tag,value,ok\n${readings}${[0, 7, 90].map((row) => `${minute(row)},9,0,2\n`).join('')}`
  const { summary, dataset, output } = await run('csv', text, {
    nodes: 2,
    set: ['where.ok=1', 'rename={"1": a, "2": b, "3": y}'],
  })
  expect([summary, dataset]).toMatchObject([
    'nodes   node-1 (48), node-2 (48); inputs  a, b',
    { columns: [{ carryForwardSeconds: 90 }] },
  ])
  expect(output).toContain('note: where leaves out 14 of the 291 rows that were examined')
})

it('lets the nodes read NA as one of several codes', async () => {
  const text = `area,y\n${lines((row) => [['NA', 'EU', 'AS'][row % 3], wave(row)])}`
  const { folder, warnings } = await run('csv', text)
  expect(readFileSync(join(folder, 'manifests/edge-model.yaml'), 'utf8')).toContain('[AS, EU, NA],')
  expect(warnings).toEqual([])
})

it('counts the rows that the test set loses apart', async () => {
  const text = `a,b,y\n${lines((row) => [wave(row), row % 2, row % 8 ? wave(row, 2) : ''])}`
  const { output } = await run('csv', text, { test: 'north', set: ['where.b=0'] })
  expect(output).toContain('note: where leaves out 48 of the 96 rows of the test set that were examined')
  expect(output).toContain('note: rows without a label are skipped: 24, and 12 in the test set')
})

it('takes equal answers of different subjects for no copies', async () => {
  const toFile = (first: number): string =>
    `patient,a,b,y\n${lines((row) => [first + Math.floor(row / 8), ...cells(row % 8)])}`
  const dir = createFolder({ 'a.csv': toFile(0), 'b.csv': toFile(20), 'test.csv': toFile(40) })
  const data = ['a.csv', 'b.csv'].map((name) => join(dir, name))
  const output = (await init(join(dir, 'job'), { data, test: join(dir, 'test.csv'), label: 'y' })).join('\n')
  expect(output).toContain('patient, held out whole')
  expect(output).not.toContain('repeat a')
})
