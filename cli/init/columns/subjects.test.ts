import { expect, it } from 'vitest'
import { toCells } from '#data-readers/cells/table.ts'
import { Random } from '#training/random.ts'
import { proposeForTables } from '../testing/view.ts'
import type { TargetFlags } from './target.ts'

type Make = (row: number, node: number) => string | number

const ROWS = 120
const NOISE = new Float32Array(8 * ROWS)
new Random(1).fillUniform(NOISE)
const noise = (stream: number) => (row: number, node: number) => NOISE[(2 * stream + node) * ROWS + row] ?? 0
/** Six subjects per node, with 20 rows each. */
const own = (row: number, node: number): number => 10 * node + Math.floor(row / 20)
const shared = (row: number): number => 1 + Math.floor(row / 20)
const visit = (row: number): number => 1 + (row % 20)

function propose(columns: Record<string, Make>, flags: TargetFlags = {}) {
  const toTable = (node: number) => ({
    rows: ROWS,
    columns: new Map(
      Object.entries({ ...columns, x: noise(0), y: noise(1) }).map(([name, make]) => [
        name,
        toCells(Array.from({ length: ROWS }, (_, row) => String(make(row, node)))),
      ]),
    ),
  })
  const nodes = new Map(['north', 'south'].map((name, node) => [name, toTable(node)]))
  const { dataset, model, campaign, warnings } = proposeForTables(
    { nodes, location: { hostPath: '/a/b' } },
    { label: 'y', ...flags },
  )
  const inputs = model.inputs?.[0]?.columns?.map(({ name }) => name).filter((name) => name !== 'x')
  return {
    group: campaign.evaluation?.split === 'Groups' ? dataset.groupBy?.join() : undefined,
    inputs,
    warnings,
  }
}

it.each<[string, Record<string, Make>, string | undefined, string[], string?]>([
  ['a name with a sign', { 'subject#': own }, 'subject#', []],
  [
    'engines beside their cycles',
    { unit: shared, cycle: visit },
    'unit',
    ['cycle'],
    '6 of 6 values of "unit" are on several nodes',
  ],
  ['users beside a counter of their rows', { UNIQUE_ID: visit, user: own }, 'user', []],
  [
    'growth over uneven days',
    { Chick: shared, days: (row) => (row % 20) ** 2 },
    'Chick',
    ['days'],
    '"Chick" seems to number',
  ],
  [
    'children in schools that the nodes share',
    {
      schoolid: shared,
      childid: (row, node) => 100 * node + 2 * Math.floor(row / 5),
      grade: (row) => row % 5,
      size: (row) => (shared(row) * 7) % 5,
    },
    'childid',
    ['grade', 'size'],
    '"schoolid" could also be meant',
  ],
  ['a counter alone', { UNIQUE_ID: visit }, undefined, []],
  [
    'an unknown name, beside what describes it',
    { weight: (row, node) => 50 + ((own(row, node) * 7) % 23), esn: own },
    'esn',
    ['weight'],
    '--group none',
  ],
  [
    'shuffled rows with an attribute',
    { Tier: (row, node) => 10 * node + (row % 6), sex: (row) => row % 2 },
    'Tier',
    ['sex'],
    '"Tier" seems to number',
  ],
  ['nodes that each count from 1', { esn: shared, n: visit }, 'esn', ['n'], '"esn" seems to number'],
  [
    'two candidates',
    { session_id: (row, node) => 100 * node + Math.floor(row / 10), patient: own },
    'patient',
    [],
    '"session_id" could also be meant',
  ],
  ['one user on each node', { user: (_, node) => node + 7 }, undefined, [], 'too few values of "user"'],
  [
    'a category that differs between nodes',
    { workclass: (row, node) => (node ? 'private' : (['local', 'state', 'federal'][row % 3] ?? '')) },
    undefined,
    ['workclass'],
  ],
  [
    'a measurement in another unit',
    { temp: (row, node) => 100 * node + Math.floor(20 * noise(2)(row, node)) },
    undefined,
    ['temp'],
  ],
  [
    'a sorted quantity with its class',
    { dose: shared, level: (row) => (row < 60 ? 'low' : 'high') },
    undefined,
    ['dose', 'level'],
  ],
  ['years that the nodes do not share', { year: (row, node) => 1990 + own(row, node) }, undefined, ['year']],
  ['units of measurement', { unit: (row) => ['kg', 'm', 's'][row % 3] ?? '' }, undefined, ['unit']],
])('judges %s', (...[, columns, group, inputs, warning]) => {
  const { warnings, ...chosen } = propose(columns)
  expect([chosen, warnings[0]]).toEqual([
    { group, inputs },
    warning === undefined ? undefined : expect.stringContaining(warning),
  ])
})

it('warns of an identifier that --split-by has put on several nodes', () => {
  const columns = { id: (row: number) => (row * 37) % ROWS }
  expect([propose(columns, { splitBy: 'year' }).warnings, propose(columns).warnings]).toEqual([
    [expect.stringContaining('on several nodes')],
    [],
  ])
})

it.each([
  ['ward', 'ward', []],
  ['none', undefined, ['patient', 'ward']],
])('follows --group %s', (flag, group, inputs) => {
  expect(propose({ patient: own, ward: (row, node) => 7 * node + (row % 7) }, { group: flag })).toEqual({
    group,
    inputs,
    warnings: [],
  })
})

it.each<[string, Make, TargetFlags, string[]]>([
  [
    'classes',
    (row, node) => (node ? row % 2 : row % 2 ? 'yes' : 'no'),
    { label: 'z' },
    ['"z" has no class that all data shares (north: "no", "yes"; south: "0", "1")'],
  ],
  ['categories', (row, node) => `${row % 3 ? '<=' : '>'}50K${node ? '.' : ''}`, {}, ['"z" has no category']],
  ['nothing but case', (row, node) => (node ? 'AB' : 'ab').charAt(row % 2), {}, []],
])('warns of nodes that disagree on %s', (...[, z, flags, expected]) => {
  expect(propose({ z }, flags).warnings).toEqual(
    expected.map((text) => expect.stringContaining(text) as string),
  )
})

it('leaves out the patients if groupBy names another column', () => {
  const given = { settings: { groupBy: ['ward'] }, removed: [] }
  const columns: Record<string, Make> = { patient: own, ward: (row, node) => 7 * node + (row % 7) }
  expect(propose(columns, { given })).toEqual({ group: 'ward', inputs: [], warnings: [] })
})

it('warns of a subject that is only a part of a name', () => {
  const name: Make = (row, node) => `phon_S${node}${Math.floor(row / 6)}_${row % 6}`
  expect(propose({ name }).warnings).toEqual([expect.stringContaining('differ only in their last number')])
})

it('says that --group names the label', () => {
  expect(() => propose({}, { group: 'y' })).toThrow('--group names the label y')
})

it('holds out the subjects of an ignored column', () => {
  expect(propose({ patient: own }, { ignore: ['patient'] })).toEqual({
    group: 'patient',
    inputs: [],
    warnings: [],
  })
})
