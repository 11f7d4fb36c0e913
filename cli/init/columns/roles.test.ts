// Tests which column roles `init` infers from the data, and which ones it asks the user about.
import { describe, expect, it } from 'vitest'
import { type ColumnTable, toCells } from '#data-readers/cells/table.ts'
import { Random } from '#training/random.ts'
import { withAnswers } from '../question.ts'
import { formatRoles } from '../roles.ts'
import { proposeForTables } from '../testing/view.ts'
import type { ModelPorts } from './match-model.ts'
import type { TargetFlags } from './target.ts'

type Make = (row: number, node: number) => string | number
type Columns = Record<string, Make>

const ROWS = 480
const NOISE = new Float32Array(2 ** 16)
new Random(3).fillUniform(NOISE)
const noise = (stream: number, row: number, node = 0): number => NOISE[4099 * stream + ROWS * node + row] ?? 0
const pick = (stream: number, count: number) => (row: number, node: number) =>
  Math.floor(count * noise(stream, row, node))
const second = (row: number): string => new Date(Date.UTC(2026, 0) + 1000 * row).toISOString()
const BASE: Columns = { x: (row, node) => noise(0, row, node), y: (row, node) => noise(1, row, node) }

function toTable(columns: Columns, node: number): ColumnTable {
  const cells = Object.entries({ ...BASE, ...columns }).map(
    ([name, make]) =>
      [name, toCells(Array.from({ length: ROWS }, (_, row) => String(make(row, node))))] as const,
  )
  return { rows: ROWS, columns: new Map(cells) }
}

function propose(
  columns: Columns,
  flags: TargetFlags = {},
  { test, model }: { test?: Columns; model?: ModelPorts } = {},
) {
  const nodes = new Map([0, 1].map((node) => [`node-${node}`, toTable(columns, node)]))
  const data = { nodes, test: test && toTable(test, 2), location: { hostPath: '/a/b.csv' } }
  const proposal = proposeForTables(data, { label: 'y', ...flags }, model)
  const { decisions } = proposal
  return {
    ...proposal,
    roles: Object.fromEntries(
      decisions.flatMap((each) => (each.kind === 'role' ? [[each.subject, each.choice]] : [])),
    ),
    asked: decisions.flatMap((each) => (each.kind === 'warning' && each.question ? each.subject : [])),
    input: proposal.model.inputs?.[0],
  }
}

function toModel(inputs: number): ModelPorts {
  const port = (name: string, length: number) => ({ name, shape: [length], isInteger: false })
  return { inputs: [port('in', inputs)], outputs: [port('out', 1)], hasLoss: false }
}

describe('the data decides', () => {
  const tick = (row: number): number => Math.floor(row / 3)
  const TANKS: Columns = { at: (row) => second(tick(row)), tank: (row, node) => `T${3 * node + (row % 3)}` }
  const DECLARED = { given: { settings: { groupBy: ['tank'] }, removed: [] } }

  it.each<[string, Make, string]>([
    ['a frame counter', (row) => 500 + tick(row), 'left out'],
    [
      'counters with their own starts and lost frames',
      (row) => 7e8 * (row % 3) + tick(row) + Math.floor(row / 60),
      'left out',
    ],
    ['a counter that wraps around', (row) => (200 + tick(row)) % 256, 'left out'],
    ['a counter that loses a quarter of its frames', (row) => Math.floor((4 * tick(row)) / 3), 'left out'],
    ['the means of a counter', (row) => 2.5 + 6 * tick(row), 'left out'],
    ['a tank that fills evenly', (row) => (1.6 + 0.013 * tick(row)).toFixed(4), 'number'],
    ['set points', (row, node) => 60.5 + 3 * node + (row % 3), 'number'],
    ['an uptime', (row) => 5000 * tick(row) + (row % 7), 'left out'],
    ['a count that restarts with each batch', (row) => tick(row) % 50, 'number'],
    ['a rising level', (row) => tick(row) + pick(2, 9)(row, 0), 'number'],
    ['an address', (row, node) => `00ab3c${'fedcba'[3 * node + (row % 3)]}`, 'left out'],
    ['a model that tanks share', (row) => (row % 3 ? 'steel' : 'glass'), 'category'],
  ])('%s, whether or not the devices are declared', (_title, c, role) => {
    expect([{}, DECLARED].map((flags) => propose({ ...TANKS, c }, flags).roles['c'])).toEqual([role, role])
  })

  it('takes a number for an address only among declared devices that are not held out', () => {
    const c: Make = (row, node) => 11 + 3 * node + (row % 3)
    expect(propose({ ...TANKS, c }, DECLARED).roles['c']).toBe('left out')
    const patients: Columns = { patient: (row) => row % 40, c: (row, node) => noise(2, row % 40, node) }
    expect(propose(patients).roles).toMatchObject({ patient: 'subject', c: 'number' })
  })

  it.each<[string, Make, string]>([
    ['with gaps', (row) => 3 * row + pick(2, 3)(row, 0), 'left out'],
    ['that is shuffled', (row, node) => ((2 * row + node) * 371) % (2 * ROWS), 'left out'],
    ['unlike amounts that happen to differ', (row, node) => Math.floor(1e7 * noise(2, row, node)), 'number'],
  ])('a row number %s', (_title, c, role) => {
    expect(propose({ c }).roles['c']).toBe(role)
  })

  it("keeps an engine's cycle, which restarts for each engine", () => {
    const engines: Columns = {
      at: second,
      unit: (row) => Math.floor(row / 120),
      cycle: (row) => 1 + (row % 120),
    }
    expect(propose(engines, { given: { settings: { groupBy: ['unit'] }, removed: [] } }).roles['cycle']).toBe(
      'number',
    )
  })

  it('asks about a counter that the nodes share and that predicts the label', () => {
    const life: Columns = { cycle: (row) => row, y: (row, node) => ROWS - row + 99 * noise(1, row, node) }
    expect(propose(life)).toMatchObject({ roles: { cycle: 'left out' }, asked: ['cycle'] })
    expect(propose(life, { number: ['cycle'] })).toMatchObject({ roles: { cycle: 'number' }, asked: [] })
    expect(propose({ cycle: (row) => row }).asked).toEqual([])
  })

  const region: Make = (row) => ['NA', 'EU', 'APAC', '', 'n/a', 'na'][row % 6] ?? ''

  it('keeps the markers of a category distinct', () => {
    const categories = ['APAC', 'EU', 'NA', 'n/a']
    expect(propose({ region }).input?.columns?.at(-1)).toEqual({
      name: 'region',
      categories,
      missing: { type: 'NoCategory' },
    })
  })

  it.each([
    [3, ['x', 'region']],
    [5, ['x', 'region']],
    [4, ['x', 'region', 'c']],
  ])(
    'fits a model file of %i inputs, whether it was built with markers and counters or without',
    (size, names) => {
      const model = toModel(size)
      const columns = size === 4 ? { region, c: (row: number) => 2 * row } : { region }
      expect(propose(columns, {}, { model }).input?.columns?.map(({ name }) => name)).toEqual(names)
    },
  )
})

describe('a possible person', () => {
  const own: Make = (row, node) =>
    ['Ada', 'Bo', 'Cy', 'Di', 'Ed', 'Flo', 'Gus', 'Hal', 'Ida', 'Jo', 'Kai', 'Lu'][
      6 * node + pick(2, 6)(row, node)
    ] ?? ''

  it.each<[string, string, Make, string]>([
    ['names that stay on their node', 'who', own, 'left out'],
    [
      'names by their form',
      'who',
      (row) => ['Ada Byron', 'Bo van Dam', 'Lu, Kai'][row % 3] ?? '',
      'left out',
    ],
    [
      'places that share their words',
      'zone',
      (row) => `${['North', 'South', 'East'][row % 3]} Coast`,
      'category',
    ],
    ['a few names under a personal title', 'user', (row) => (row % 2 ? 'Ada' : 'Bo'), 'left out'],
    ['yes and no under a personal title', 'student', (row) => (row % 2 ? 'Yes' : 'No'), 'category'],
    ['texts that the nodes share', 'color', (row) => own(row, row % 2), 'category'],
  ])('%s', (_title, name, make, role) => {
    expect(propose({ at: second, [name]: make }).roles[name]).toBe(role)
  })

  const panel: Columns = { who: (row) => `mr${'abcdefghijkl'.charAt(row / 40)}`, day: (row) => row % 40 }

  it('is the subject if its rows come in blocks, also in a forecast and under a guarantee', () => {
    const groups = [{}, { horizon: 1 }, { epsilon: 3 }].map((flags) => propose(panel, flags).dataset.groupBy)
    expect(groups).toEqual([['who'], ['who'], ['who']])
  })

  it('stays an input of a model file that was built with it', () => {
    const model = toModel(14)
    expect(propose(panel, {}, { model }).roles['who']).toBe('category')
  })

  it('is listed with a warning if a model file needs it', () => {
    const model = toModel(3)
    const { warnings } = propose({ user: (row) => (row % 2 ? 'Ada' : 'Bo') }, {}, { model })
    expect(warnings).toEqual([expect.stringContaining('"user" may name people')])
  })

  it("is listed on the user's word", () => {
    expect(propose({ who: own }, { category: ['who'] }).input?.columns?.at(-1)?.categories).toContain('Ada')
  })
})

describe('only the user knows', () => {
  const code = pick(2, 24)
  const withEffect =
    (effect: (value: number) => number): Make =>
    (row, node) =>
      effect(code(row, node)) + 0.2 * noise(1, row, node)
  const y = withEffect((value) => noise(3, value))
  const STORES: Columns = { store: code, y }

  it.each<[string, Columns, string[]]>([
    ['numbers whose groups predict the label', STORES, ['store']],
    [
      'the same for classes',
      { store: code, y: (row, node) => (Number(y(row, node)) > 0.6 ? 'up' : 'down') },
      ['store'],
    ],
    [
      'groups that a stronger input hides',
      { store: code, y: (row, node) => Number(y(row, node)) + 6 * noise(0, row, node) },
      ['store'],
    ],
    [
      'a store, but not its size',
      { ...STORES, size: (row, node) => Math.floor(9 * noise(4, code(row, node))) },
      ['store'],
    ],
    ['an identifier that is left out', { at: second, store_id: code, y }, ['store_id']],
    ['no numbers without an effect', { store: code }, []],
    ['no curved quantity', { age: code, y: withEffect((value) => Math.sin(value / 4)) }, []],
    ['no quantity with a trend', { disk: code, y: withEffect((value) => value / 15 + noise(3, value)) }, []],
    ['no threshold', { age: code, y: withEffect((value) => Number(value > 9)) }, []],
    ['no patient', { patient: code, y }, []],
  ])('asks about %s', (_title, columns, asked) => {
    expect(propose(columns).asked).toEqual(asked)
  })

  it('holds out subjects that take turns, if they have attributes', () => {
    const { roles } = propose({ id: (row) => row % 40, age: (row) => Math.floor(50 * noise(4, row % 40)) })
    expect(roles).toMatchObject({ id: 'subject', age: 'number' })
  })

  it('asks no question to which no flag is an answer', () => {
    const remark: Make = (row, node) =>
      `${'z'.repeat(300)}${'abcdefghijklmnopqrstuvwx'.charAt(code(row, node))}`
    expect([{}, { group: 'none' }].map((flags) => propose({ remark, y }, flags).asked)).toEqual([
      ['remark'],
      [],
    ])
  })

  it('lets a test set of new subjects settle a guess', () => {
    const units = (first: number): Columns => ({ unit: (row, node) => first + code(row, node), y })
    expect([0, 100].map((first) => propose(units(0), {}, { test: units(first) }).asked)).toEqual([
      ['unit'],
      [],
    ])
  })

  it.each([
    [['c'], 'category', 0],
    [['what?', 'Subject'], 'subject', 0],
    [['number'], 'number', 0],
    [['left out'], 'left out', 0],
    [[''], 'number', 1],
  ])('takes the answers %j', async (answers, role, warnings) => {
    const ask = (): Promise<string> => Promise.resolve(answers.shift() ?? 'unexpected')
    const { proposal } = await withAnswers({ data: [] }, ask, (flags) =>
      Promise.resolve({ proposal: propose(STORES, flags) }),
    )
    expect([proposal.roles['store'], proposal.asked.length, answers]).toEqual([role, warnings, []])
  })

  it('names each flag in the warning, and points to it in the table', () => {
    const { warnings, decisions } = propose(STORES)
    expect(warnings).toEqual([expect.stringMatching(/--category store.*--group store.*--number store/)])
    expect(formatRoles(decisions)).toEqual([
      'column  role    to change it  reason',
      'x       number  --ignore      numbers with fractions',
      'y       label   --task        a quantity',
      'store   number  --category    whole numbers (see the warning)',
    ])
  })

  it.each<[TargetFlags, string]>([
    [{ category: ['stor'] }, 'did you mean store?'],
    [{ category: ['y'] }, 'is the label'],
    [{ category: ['store'], number: ['store'] }, 'is in --category too'],
    [{ category: ['store'], group: 'store' }, 'names the subjects'],
    [{ number: ['store'], ignore: ['store'] }, 'is in --ignore'],
    [{ number: ['kind'] }, 'has texts such as "a"'],
    [{ category: ['long'] }, 'long texts or more than the 1024 values'],
    [{ category: ['kind'], window: 4 }, 'a window of rows takes only numbers'],
  ])('rejects %j', (flags, message) => {
    const others: Columns = {
      kind: (row) => (row % 2 ? 'a' : 'b'),
      long: (row) => 'z'.repeat(300 + (row % 2)),
    }
    expect(() => propose({ ...STORES, ...others }, flags)).toThrow(message)
  })
})

it('summarizes a long list of columns', () => {
  const many = Object.fromEntries(
    Array.from({ length: 30 }, (_, at) => [`p${at}`, (row: number) => noise(2, row + at)]),
  )
  expect(formatRoles(propose(many).decisions)[1]).toMatch(/^x, p0, p1 and 28 more +number/)
})

it('keeps whole subjects held out if a sample is a window', () => {
  const { input, campaign } = propose({ patient: (row) => Math.floor(row / 40) }, { window: 5 })
  expect([input?.window?.rows, campaign.evaluation?.split]).toEqual([5, 'Groups'])
})
