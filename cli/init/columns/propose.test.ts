import { describe, expect, it } from 'vitest'
import { type ColumnTable, toCells } from '#data-readers/cells/table.ts'
import { type Node, operator } from '#training/graph/graph.ts'
import { COMPILED_OPSET, writeModel } from '#training/onnx/write.ts'
import { Random } from '#training/random.ts'
import { describeLeftOut } from '../roles.ts'
import { proposeForTables } from '../testing/view.ts'
import { readModelPorts, type ModelPorts } from './match-model.ts'
import type { TargetFlags } from './target.ts'
import { resolveDraft } from '../omit-defaults.ts'

type Make = (row: number) => string | number

const ROWS = 200
const NOISE = new Float32Array(4 * ROWS)
new Random(1).fillUniform(NOISE)
const noise = (stream: number) => (row: number) => NOISE[stream * ROWS + row] ?? 0
const cycle =
  (...values: (string | number)[]): Make =>
  (row) =>
    values[row % values.length] ?? ''
const hour = (row: number): string => new Date(row * 3_600_000).toISOString()
const isYes = (row: number): boolean => noise(1)(row) < 0.4
const BASE = { x: noise(0), y: (row: number) => (isYes(row) ? 'yes' : 'no') }
const STANDARD = { type: 'Standard' }

function toTable(columns: Record<string, Make>, rows = ROWS): ColumnTable {
  const cells = Object.entries(columns).map(
    ([name, make]) => [name, toCells(Array.from({ length: rows }, (_, row) => String(make(row))))] as const,
  )
  return { rows, columns: new Map(cells) }
}

function propose(columns: Record<string, Make>, flags: TargetFlags = {}, model?: ModelPorts) {
  const data = {
    nodes: new Map([['a', toTable({ ...BASE, ...columns })]]),
    location: { hostPath: '/srv/a/b.csv' },
  }
  const proposal = proposeForTables(data, { label: 'y', ...flags }, model)
  const { inputs = [], outputs: [output] = [] } = proposal.model
  const names = inputs.map((input) => input.columns?.map(({ name }) => name))
  return { ...proposal.campaign, ...proposal, inputs, output, names }
}

describe('columns', () => {
  it('keeps classes apart whose long codes are equal in float32', () => {
    const { output } = propose({ y: cycle(100_000_002, 100_000_001, '100000001.0') })
    expect(output?.classes).toEqual(['100000001', '100000002'])
  })

  it.each<[string, Make, object]>([
    ['numbers with decimal commas', (row) => `${row % 30},5`, { scale: STANDARD }],
    ['hours of the day', (row) => row % 24, { scale: STANDARD }],
    ['numbers with gaps', cycle(1, 2, '', 'NA'), { scale: STANDARD, missing: { type: 'Mean' } }],
    [
      'categories in several spellings',
      cycle('pro', 'pro', 'Pro', 'basic'),
      { categories: ['basic', 'pro'] },
    ],
    [
      'a category that could mean missing',
      cycle('None', 'some', ''),
      { categories: ['None', 'some'], missing: { type: 'NoCategory' } },
    ],
    ['a mark that is set or empty', cycle('x', ''), { categories: ['x', ''] }],
    ['codes with leading zeros', cycle('007', '010', '123'), { categories: ['007', '010', '123'] }],
    [
      'codes that are equal as numbers',
      cycle('038', '38', 'V45', 'v45', 'V45'),
      { categories: ['038', '38', 'V45'] },
    ],
    ['codes without any text', cycle('038', '38', '4019'), { categories: ['038', '38', '4019'] }],
    ['a few numbers and a word', cycle(0, 1, '2+'), { categories: ['0', '1', '2+'] }],
  ])('describes %s', (_title, c, expected) => {
    expect(propose({ c }).inputs[0]?.columns?.at(-1)).toEqual({ name: 'c', ...expected })
  })

  it.each<[string, Make, string]>([
    ['customerID', (row) => (row * 7919) % 1000, 'an identifier'],
    ['n', (row) => row + 1, 'it counts up'],
    ['sample_weight', noise(2), 'a sample weight'],
    ['remark', (row) => `call ${row}`, 'free text'],
    ['currency', () => 'EUR', 'always the same'],
    ['fax', () => '', 'always empty'],
    ['assay', (row) => (row % 20 ? '' : noise(2)(row)), 'too few rows with a label have a value'],
    ['region', (row) => (row % 50 ? '' : `north ${row}`), 'too few rows'],
    ['born', (row) => hour(Math.floor(noise(2)(row) * 1e5)), 'a date'],
  ])('leaves out %s and says why', (name, make, reason) => {
    const { names, decisions } = propose({ [name]: make })
    expect(names).toEqual([['x']])
    expect(describeLeftOut(decisions)[0]).toContain(`"${name}": ${reason}`)
  })

  it('omits the columns of --ignore', () => {
    expect(propose({ fee: noise(2) }, { ignore: ['Fee'] }).names).toEqual([['x']])
  })

  it('declares stray words, sentinels and empty labels as missing', () => {
    const c: Make = (row) => ['Offline', -999][row] ?? row % 50
    expect(propose({ c, y: cycle('a', 'b', '') }).dataset.missing).toEqual(['Offline', '-999', ''])
  })

  it('joins the values of all nodes and the test set, and drops a column that one of them lacks', () => {
    const nodes = new Map([
      ['a', toTable({ ...BASE, plan: () => 'a', extra: noise(2) })],
      ['b', toTable({ ...BASE, Plan: () => 'b' })],
    ])
    const test = toTable({ ...BASE, plan: () => 'c' })
    const { model, decisions } = proposeForTables(
      { nodes, test, location: { hostPath: '/a/b.csv' } },
      { label: 'y' },
    )
    expect(model.inputs?.[0]?.columns?.slice(1)).toEqual([{ name: 'plan', categories: ['a', 'b', 'c'] }])
    expect(describeLeftOut(decisions)).toEqual(['"extra": not in all of the data'])
  })

  it.each<[string, Record<string, Make>, string[]]>([
    [
      'machines on both sides of a split in time',
      { at: hour, machine_id: (row) => row % 40 },
      ['"machine_id" also occur'],
    ],
    ['nothing for sessions that follow each other', { at: hour, session: (row) => Math.floor(row / 7) }, []],
    [
      'copies of rows',
      { x: (row) => noise(0)(row % 100), c: (row) => noise(2)(row % 100), y: (row) => BASE.y(row % 100) },
      ['100 of 200 rows repeat another row'],
    ],
    ['nothing for rows that are equal by chance', { x: cycle(1, 2, 3), c: cycle('a', 'b') }, []],
    ['a class that reads as missing', { y: cycle('APAC', 'EMEA', 'NA', '') }, ['"y" has "NA" in 50 rows']],
    ['bounds among numbers', { c: (row) => (row % 4 ? row % 50 : '<5') }, ['"c" has "<5" in 50 rows']],
    ['nothing for the usual markers among numbers', { c: cycle(1, 2, 'NA') }, []],
    [
      'a rare category',
      { c: (row) => (row === 0 ? 'rare' : 'usual') },
      ['values of "c" occur in fewer than 5 rows'],
    ],
  ])('warns of %s', (_title, columns, expected) => {
    expect(propose(columns).warnings).toEqual(expected.map((text) => expect.stringContaining(text) as string))
  })

  it.each([
    [0, ["200 of 200 rows of the test set repeat a node's row"]],
    [3, []],
  ])('compares the test set of stream %i with the nodes', (stream, expected) => {
    const nodes = new Map([['a', toTable({ ...BASE, c: noise(2) })]])
    const test = toTable({ ...BASE, x: noise(stream), c: noise(2) })
    const { warnings } = proposeForTables({ nodes, test, location: { hostPath: '/a/b.csv' } }, { label: 'y' })
    expect(warnings.map((text) => text.split(',')[0])).toEqual(expected)
  })
})

it("warns of a test set with the nodes' patients, or in another unit", () => {
  const nodes = new Map([
    ['a', toTable({ ...BASE, patient: (row) => row % 40, age: (row) => 30 + 9 * noise(2)(row) })],
  ])
  const test = toTable({ ...BASE, patient: (row) => 20 + (row % 40), age: (row) => 360 + 99 * noise(3)(row) })
  expect(
    proposeForTables({ nodes, test, location: { hostPath: '/a/b.csv' } }, { label: 'y' }).warnings,
  ).toEqual([
    expect.stringContaining('20 of 40 values of "patient" in the test set'),
    expect.stringContaining('test set\'s values of "age" lie far outside'),
  ])
})

describe('the label', () => {
  it.each<[string, Make, TargetFlags, object]>([
    ['two integers are classes', cycle(1, -1), {}, { classes: ['-1', '1'] }],
    [
      'a numbering is classes, in numeric order',
      (row) => row % 11,
      {},
      { classes: [...Array(11).keys()].map(String) },
    ],
    ['good and bad are classes', cycle('good', 'bad'), {}, { classes: ['bad', 'good'] }],
    ['plus and minus are classes', cycle('+', '-', ''), {}, { classes: ['+', '-'] }],
    ['many integers are numbers', (row) => row % 50, {}, { scale: STANDARD }],
    ['the flag decides', cycle(3, 4, 5), { task: 'regression' }, { scale: STANDARD }],
    ['a horizon makes a forecast', noise(2), { horizon: 3 }, { scale: { type: 'Fixed' }, ahead: 3 }],
  ])('%s', (_title, y, flags, expected) => {
    expect(propose({ y }, flags).output).toMatchObject({ column: 'y', ...expected })
  })

  it.each<[Record<string, Make>, TargetFlags, string]>([
    [{ churned: BASE.y }, { label: 'chruned' }, 'did you mean churned?'],
    [{}, { label: undefined }, 'Pass --label COLUMN'],
    [{ y: cycle(3, 4, 5) }, {}, 'Pass --task classification or --task regression'],
    [{ y: () => 'yes' }, {}, 'only one value'],
    [{ y: (row) => `$${row}` }, {}, 'too many different values'],
    [{}, { task: 'regression' }, 'does not hold numbers'],
    [{}, { task: 'anomalies', horizon: 2 }, '--horizon needs --task forecast'],
    [{}, { ignore: ['y'] }, '--ignore names the label'],
    [{ x: () => 1 }, {}, 'no column can be an input'],
  ])('rejects case %#', (columns, flags, message) => {
    expect(() => propose(columns, flags)).toThrow(message)
  })

  it('weights a rare class', () => {
    expect(propose({ y: (row) => Number(row % 20 === 0) }).training?.classWeights).toBe('SquareRoot')
    expect(propose({}).training?.classWeights).toBeUndefined()
  })

  it('decides that without a class of two rows', () => {
    const withStray = (y: Make) =>
      propose({ y: (row) => ([1, 2].includes(row) ? 'stray' : y(row)) }).training?.classWeights
    expect([withStray((row) => Number(row % 20 === 0)), withStray(BASE.y)]).toEqual(['SquareRoot', undefined])
  })

  it('is not an input for anomalies', () => {
    expect(propose({}, { task: 'anomalies' })).toMatchObject({
      names: [['x']],
      output: { reconstruct: true },
    })
  })
})

describe('times and groups', () => {
  const forecast = { label: 'x', horizon: 1 }
  const day = (row: number): string => hour(24 * row).slice(0, 10)
  const pair = (row: number): number => Math.floor(row / 2)

  it.each<[string, Record<string, Make>, TargetFlags, object, string]>([
    ['plain classes', {}, {}, {}, 'Stratified'],
    ['plain numbers', {}, { label: 'x' }, {}, 'Random'],
    ['sorted times', { at: hour }, {}, { time: { column: 'at' } }, 'Tail'],
    ['patients', { patient_id: pair }, {}, { groupBy: ['patient_id'] }, 'Groups'],
    ['dated visits', { at: hour, patient_id: (row) => row % 40 }, {}, { groupBy: ['patient_id'] }, 'Groups'],
    ['a log of machines', { at: hour, machine: (row) => row % 40 }, {}, { time: { column: 'at' } }, 'Tail'],
    [
      'a log of machines that keep their label',
      { at: hour, machine: (row) => row % 40, y: (row) => BASE.y(row % 40) },
      {},
      { groupBy: ['machine'] },
      'Groups',
    ],
    [
      'interleaved series',
      { at: (row) => hour(pair(row)), site: cycle('a', 'b') },
      forecast,
      { time: { column: 'at' }, groupBy: ['site'] },
      'Tail',
    ],
    [
      'sensors that take turns',
      { at: hour, meta_id: (row) => row % 3, x: (row) => 20 * (row % 3) + noise(0)(row) },
      forecast,
      { time: { column: 'at' }, groupBy: ['meta_id'] },
      'Tail',
    ],
    [
      'months',
      { m: (row) => new Date(Date.UTC(2000, row)).toISOString().slice(0, 7) },
      forecast,
      { time: { column: 'm', pattern: '%Y-%m' } },
      'Tail',
    ],
    [
      'dates and hours',
      { day: (row) => hour(row).slice(0, 10), hr: (row) => row % 24 },
      forecast,
      { time: { column: 'day', timeOfDayColumn: 'hr' } },
      'Tail',
    ],
    [
      'dates that begin with the day',
      { d: (row) => day(row).split('-').reverse().join('/') },
      forecast,
      { time: { column: 'd', format: 'DayFirst' } },
      'Tail',
    ],
  ])('handles %s', (_title, columns, flags, ...[fields, split]) => {
    const proposal = propose(columns, flags)
    expect([proposal.dataset, resolveDraft(proposal).evaluation.split]).toEqual([
      { hostPath: '/srv/a/b.csv', ...fields },
      split,
    ])
  })

  it.each<[string, Make, object]>([
    ['hours', hour, { rows: 24, maximumGapSeconds: 5400 }],
    ['business days', (row) => day(row + 2 * Math.floor(row / 5)), { rows: 14 }],
  ])('chooses a window for %s', (_title, at, window) => {
    expect(propose({ at }, forecast).inputs[0]?.window).toEqual({ ...window, order: 'RowsFirst' })
  })
})

describe("the user's model", () => {
  const COLUMNS = { plan: cycle('a', 'b', 'c'), z: noise(2), one: () => 1 }
  const port = (name: string, ...shape: number[]) => ({
    name,
    shape,
    isInteger: name.startsWith('int'),
    holds: name === 'p' ? ('Probabilities' as const) : undefined,
  })
  const model = (inputs: ModelPorts['inputs'], outputs = [port('out', 2)]): ModelPorts => ({
    inputs,
    outputs,
    hasLoss: false,
  })

  it.each<[string, ModelPorts['inputs'], string[][]]>([
    ['one-hot categories', [port('in', 5)], [['x', 'plan', 'z']]],
    ['indices', [port('in', 3)], [['x', 'plan', 'z']]],
    ['a constant column too', [port('in', 6)], [['x', 'plan', 'z', 'one']]],
    ['numbers and integers', [port('ints', 1), port('numbers', 2)], [['plan'], ['x', 'z']]],
    ['an input that is named like a column', [port('rest', 4), port('X', 1)], [['plan', 'z'], ['x']]],
  ])('may take %s', (_title, inputs, names) => {
    expect(propose(COLUMNS, {}, model(inputs)).names).toEqual(names)
  })

  it.each([
    [['int_region', 'intPlanIndex'], ['region', 'plan'], []],
    [
      ['int1', 'int2'],
      ['plan', 'region'],
      ['"int1" takes "plan"', '"int2" takes "region"'],
    ],
  ])('assigns columns to %j, and shows what it guessed', (ports, columns, guesses) => {
    const signature = model([port('x', 1), ...ports.map((name) => port(name, 1))])
    const { names, notes } = propose({ plan: cycle('a', 'b'), region: cycle('c', 'd', 'e') }, {}, signature)
    expect(names.flat()).toEqual(['x', ...columns])
    expect(notes.flatMap((text) => /^check inputs: (.*?),/.exec(text)?.[1] ?? [])).toEqual(guesses)
  })

  it('points to the manual for lists with a mask', () => {
    const signature = model([port('int_ids', 2), port('int_mask', 2)])
    const lists = { 'ids.0': cycle(1, 2), 'ids.1': cycle(3, '', 4) }
    expect(() => propose(lists, {}, signature)).toThrow('docs/kinds/edgemodel.md#padding')
  })

  it('sets the window and the steps of a forecast', () => {
    const { inputs, output } = propose(
      COLUMNS,
      { label: 'x', horizon: 1 },
      model([port('in', 2, 16)], [port('out', 6)]),
    )
    expect([inputs[0]?.window, output?.steps]).toEqual([{ rows: 16, order: 'ColumnsFirst' }, 6])
  })

  it('sets the loss, the output and what it holds', () => {
    const { training, output } = propose({}, {}, model([port('in', 1)], [port('embedding', 8), port('p', 1)]))
    expect([training, output?.holds]).toEqual([
      { loss: { type: 'BinaryCrossEntropy' }, output: 'p' },
      'Probabilities',
    ])
  })

  it.each([
    ['MatMul Add Flatten', 'Logits'],
    ['MatMul LogSoftmax', 'Logits'],
    ['MatMul Softmax Log', 'Logits'],
    ['MatMul Sigmoid', 'Probabilities'],
    ['MatMul LogSoftmax Exp', 'Probabilities'],
    ['MatMul Sigmoid Log', undefined],
    ['MatMul Sigmoid Add', undefined],
    ['MatMul Exp Div', undefined],
  ])('says that the output of %s holds %s', (ops, holds) => {
    const nodes = ops.split(' ').map((op, at): Node => {
      const operands = Array<string>(['MatMul', 'Add', 'Div'].includes(op) ? 2 : 1).fill(`v${at}`)
      return operator(op, operands, `v${at + 1}`)
    })
    const value = (at: number) => [{ name: `v${at}`, type: 'float32' as const, shape: ['batch', 1] }]
    const graph = { inputs: value(0), outputs: value(nodes.length), initializers: new Map(), nodes }
    expect(propose({}, {}, readModelPorts(writeModel(graph, 'test', COMPILED_OPSET))).output?.holds).toBe(
      holds,
    )
  })

  it.each([
    [
      model([port('in', 9)]),
      'takes "in" [batch, 9], but a row has 3 values, or 5 with one-hot categories (x, plan, z)',
    ],
    [
      model([port('in', 3)], [port('out', 3)]),
      'returns "out" [batch, 3], but the label "y" has 2 classes (no, yes)',
    ],
  ])('says what does not fit in case %#', (signature, message) => {
    expect(() => propose(COLUMNS, {}, signature)).toThrow(message)
  })
})
