import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { toCells } from '#data-readers/cells/table.ts'
import { readFolderManifests } from '#local/folder/campaign-folder.ts'
import { Random } from '#training/random.ts'
import type { TargetFlags } from '../columns/target.ts'
import type { InitFlags } from '../flags.ts'
import { init } from '../init.ts'
import { proposeForTables } from '../testing/view.ts'

/** The IDs from which a test row is built. Different nodes have different patients and stays. */
interface Row {
  readonly node: number
  readonly patient: number
  readonly stay: number
  /** 0 for the patient's first stay, 1 for the second, and so on. */
  readonly visit: number
  readonly row: number
}

type Make = (row: Row) => string | number
type Columns = Record<string, Make>

interface Shape {
  readonly nodes?: number
  readonly patients?: number
  readonly stays?: (patient: number) => number
  readonly rows?: number
  readonly isShuffled?: boolean
}

const SEED = Number(process.env['SEED'] ?? 1)
const NOISE = new Float32Array(2 ** 18)
new Random(SEED).fillUniform(NOISE)
const draw = (stream: number, key: number, count: number): number =>
  Math.floor((NOISE[(stream * 16_411 + key) % NOISE.length] ?? 0) * count)

const FORMS = {
  counted: (id: number) => id + 1,
  scattered: (id: number) => 1_000_000 + ((id * id * 7919 + id * 104_729) % 8_999_993),
  text: (id: number) => `K${(id * 7919) % 100_003}`,
}
const patient: Make = (row) => FORMS.scattered(row.patient)
const stay: Make = (row) => row.stay
const age: Make = (row) => 20 + draw(1, row.patient, 70)
const sex: Make = (row) => (draw(2, row.patient, 2) ? 'F' : 'M')
const grams: Make = (row) => 50_000 + draw(3, row.patient, 70_000)
const born: Make = (row) => new Date(draw(4, row.patient, 15_000) * 86_400_000).toISOString().slice(0, 10)
const nurse: Make = (row) => 100 * row.node + draw(5, row.row, 15)
const doctor: Make = (row) => `D${Math.floor(row.patient / 12)}`
const time: Make = (row) => new Date(1.7e12 + row.row * 3_600_000).toISOString()
const MEASURED: Columns = { sbp: (row) => 100 + draw(6, row.row, 60), y: (row) => draw(7, row.row, 999) / 10 }

function listRows({ nodes = 3, patients = 120, rows = 3, ...shape }: Shape): Row[][] {
  const { stays = (id: number) => 1 + draw(0, id, 4), isShuffled = true } = shape
  const next = { stay: 0, row: 0 }
  return Array.from({ length: nodes }, (_, node) => {
    const visits = Array.from({ length: patients }, (_, at) => node * patients + at).flatMap((id) =>
      Array.from({ length: stays(id) }, (_, visit) => ({ node, patient: id, visit, stay: next.stay++ })),
    )
    const all = visits.flatMap((visit) => Array.from({ length: rows }, () => visit))
    return (isShuffled ? new Random(node).toShuffled(all) : all).map((each) => ({ ...each, row: next.row++ }))
  })
}

function propose(columns: Columns, shape: Shape = {}, flags: TargetFlags = {}) {
  const makers = Object.entries({ ...columns, ...MEASURED })
  const tables = listRows(shape).map((rows) => ({
    rows: rows.length,
    columns: new Map(makers.map(([name, make]) => [name, toCells(rows.map((row) => String(make(row))))])),
  }))
  const { dataset, model, warnings } = proposeForTables(
    { nodes: new Map(tables.map((table, at) => [`n${at}`, table])), location: { hostPath: '/a/b' } },
    { label: 'y', epsilon: 3, ...flags },
  )
  const inputs = model.inputs?.[0]?.columns?.flatMap(({ name }) => (name in MEASURED ? [] : name))
  return { unit: dataset.groupBy?.join(), inputs, output: warnings.join('\n') }
}

const ONE_TABLE = { nodes: 1, patients: 360 }

it.each<[string, Columns, Shape, string[]]>([
  ['stays', { admission_id: stay, p: patient, age }, {}, ['age']],
  ['stays, without any attribute', { admission_id: stay, p: patient }, {}, []],
  [
    'stays in one table, without any attribute',
    { admission_id: stay, p: (row) => row.patient },
    ONE_TABLE,
    [],
  ],
  ['rare second stays', { admission_id: stay, p: patient }, { stays: (id) => (id % 20 ? 1 : 2) }, []],
  [
    'many visits',
    { visit_id: stay, p: patient, age, sex },
    { patients: 40, stays: () => 15 },
    ['age', 'sex'],
  ],
  [
    'a dozen stays with attributes of their own',
    { s: stay, p: patient, age, los: (row) => draw(8, row.stay, 9), bed: (row) => draw(9, row.stay, 7) },
    { patients: 60, stays: () => 12 },
    ['age', 'los', 'bed'],
  ],
  [
    'first names that the nodes share',
    {
      n: (row) => 'abcdefgh'[row.patient % 8]!.repeat(1 + ((row.patient >> 3) % 5)),
      p: patient,
      f: (row) => 'FM'[row.patient % 2]!,
    },
    {},
    ['f'],
  ],
  ['few patients', { admission_id: stay, p: patient }, { patients: 8 }, []],
  ['a number for each row', { v: (row) => FORMS.scattered(row.row), p: patient }, { rows: 1 }, []],
  ['a counter of visits', { visit_id: (row) => row.visit, p: patient }, {}, []],
  ['nurses of one node', { user_id: nurse, p: patient }, {}, []],
  ['shared nurses', { user_id: (row) => draw(5, row.stay, 40), s: stay, p: patient }, {}, []],
  ['doctors', { doctor_id: doctor, s: stay, p: patient, age }, {}, ['age']],
  ['doctors who are named like people', { user_id: doctor, p: patient, age }, {}, ['age']],
  ['times', { time, admission_id: stay, p: patient }, {}, []],
  ['numbers that each node starts again', { s: stay, p: (row) => row.patient % 120, sex }, {}, ['sex']],
  ['missing numbers', { admission_id: stay, p: (row) => (row.row % 20 ? patient(row) : '') }, {}, []],
  ['birth dates', { born, b: (row) => String(born(row)).replaceAll('-', ''), p: patient }, {}, []],
  [
    'quantities that determine each other',
    { p: patient, a: age, b: (row) => 2026 - Number(age(row)), c: (row) => `c${String(age(row))[0]}` },
    ONE_TABLE,
    ['a', 'b', 'c'],
  ],
])('protects the patient in a table with %s', (...[, columns, shape, inputs]) => {
  expect(propose(columns, shape)).toEqual({
    unit: 'p',
    inputs,
    output: expect.stringMatching(/protects each "p".*--group COLUMN/) as string,
  })
})

it('keeps a named patient with attributes, although only a few share a doctor', () => {
  const columns = { d: (row: Row) => `D${Math.floor(row.patient / 4)}`, patient_id: patient, age, sex }
  expect(propose(columns)).toMatchObject({ unit: 'patient_id', inputs: ['age', 'sex'] })
})

it('names a nearly unique weight as a rival, and takes it as an input once --group settles the doubt', () => {
  const columns = { grams, p: patient, age }
  expect(propose(columns)).toMatchObject({
    unit: 'p',
    output: expect.stringContaining('"grams" could also') as string,
  })
  expect(propose(columns, {}, { group: 'p' })).toEqual({ unit: 'p', inputs: ['grams', 'age'], output: '' })
})

it.each([3, 1])('finds no person among the measurements of %i tables', (nodes) => {
  const cost: Make = (row) => draw(8, row.row, 5) && draw(9, row.row, 50_000)
  expect(propose({ age, grams, cost }, { nodes, patients: 900, stays: () => 1, rows: 1 })).toEqual({
    unit: undefined,
    inputs: ['age', 'grams', 'cost'],
    output: '',
  })
})

it('does not protect the ward of patients who have one row each', () => {
  expect(propose({ ward_id: doctor, patient }, { stays: () => 1, rows: 1 }).unit).toBe('patient')
})

it.each<[TargetFlags, string | undefined, string[], boolean]>([
  [{ group: 'admission_id' }, 'admission_id', [], true],
  [{ given: { settings: { time: {}, groupBy: ['admission_id'] }, removed: [] } }, 'admission_id', [], true],
  [{ given: { settings: { groupBy: ['p', 'admission_id'] }, removed: [] } }, 'p,admission_id', [], true],
  [{ group: 'admission_id', task: 'forecast' }, 'admission_id', [], true],
  [{ task: 'forecast' }, 'p', [], false],
  [{ ignore: ['p'] }, 'p', [], false],
  [{ group: 'p' }, 'p', [], false],
  [{ group: 'none' }, undefined, ['p'], false],
])('follows %j, and warns if that divides a patient', (...[flags, unit, inputs, warns]) => {
  const { output, ...chosen } = propose({ time, admission_id: stay, p: patient }, {}, flags)
  expect([chosen, output.includes('start again with --group "p"')]).toEqual([{ unit, inputs }, warns])
})

it.each(Array.from({ length: 40 }, (_, at) => at))('protects the patient in random table %i', (at) => {
  const random = new Random(1000 * SEED + at)
  const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)] as Item
  const issue = (number: (row: Row) => number): Make => {
    const form = pick(Object.values(FORMS))
    return (row) => form(number(row))
  }
  const nurses = pick([0, 100])
  const optional = {
    visit: issue((row) => row.row),
    counter: (row: Row) => row.visit + 1,
    nurse: issue((row) => nurses * row.node + draw(5, row.row, 20)),
    doctor: issue((row) => Math.floor(row.patient / 12)),
    ...({ age, sex, grams, born, time } as Columns),
  }
  const roles = random.toShuffled([
    ...Object.entries({ patient: issue((row) => row.patient), stay: issue((row) => row.stay) }),
    ...Object.entries(optional).filter(() => random.below(2)),
  ])
  const names = new Map(
    roles.map(([role], place) => [role, `${pick(['q', 'zx', 'k_'])}${random.below(99)}f${place}`]),
  )
  const shape = { ...pick([{}, {}, ONE_TABLE]), rows: pick([1, 2, 4]), isShuffled: pick([true, false]) }
  const columns = Object.fromEntries(roles.map(([role, make]) => [names.get(role) ?? '', make]))
  const { unit, inputs = [], output } = propose(columns, shape)
  const toRole = (name?: string) => [...names].find(([, each]) => each === name)?.[0]
  const used = new Set(inputs.map(toRole))
  const isLost = (role: string) => names.has(role) && !used.has(role)
  expect(
    {
      unit: toRole(unit),
      identifiers: ['patient', 'stay', 'visit'].filter((role) => used.has(role)),
      lost: ['age', 'sex'].filter(isLost),
      isSilent: isLost('grams') && !output.includes(`"${names.get('grams')}"`),
    },
    JSON.stringify([shape, [...names]]),
  ).toEqual({ unit: 'patient', identifiers: [], lost: [], isSilent: false })
})

it.each<Partial<InitFlags>>([{ nodes: 3 }, { splitBy: 'site' }])(
  'writes the patient into the guarantee with %j',
  async (flags) => {
    const dir = mkdtempSync(join(tmpdir(), 'tributary-unit-'))
    onTestFinished(() => rmSync(dir, { recursive: true }))
    const p: Make = (row) => (row.row % 200 ? patient(row) : '')
    const columns: Columns = { site: (row) => `s${row.node}`, admission_id: stay, p, age, ...MEASURED }
    const lines = listRows({})
      .flat()
      .map((row) =>
        Object.values(columns)
          .map((make) => make(row))
          .join(),
      )
    const path = join(dir, 'all.csv')
    writeFileSync(path, [Object.keys(columns).join(), ...lines, ''].join('\n'))
    const output = await init(join(dir, 'risk'), { data: [path], label: 'y', epsilon: 3, ...flags })
    const { rounds } = (await readFolderManifests(join(dir, 'risk'))).found
    expect(rounds[0]?.spec.privacy?.guarantee?.rows?.groupBy).toEqual(['p'])
    expect(output.join('\n')).toContain('nodes skip the rows without a value of "p"')
    expect(output.join('\n')).toMatch(/protects each "p".*"admission_id" could also.*--group COLUMN/)
  },
)
