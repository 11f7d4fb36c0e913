import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { toCells } from '#data-readers/cells/table.ts'
import { Random } from '#training/random.ts'
import type { DescribeFlags } from '../commands/flags.ts'
import { ensureIdentity, getSitePaths } from '../state.ts'
import { Candidates } from './candidates.ts'
import { describeSite } from './command.ts'
import { SiteDescription } from './format.ts'
import { saveSources } from './sources.ts'
import { summarizeColumn } from './summarize.ts'

const repeat = (counts: Record<string, number>): string[] =>
  Object.entries(counts).flatMap(([text, count]) => Array<string>(count).fill(text))
const list = (length: number, toCell: (row: number) => string | number): string[] =>
  Array.from({ length }, (_, row) => String(toCell(row)))
const summarize = (cells: string[], name = 'a') => summarizeColumn(toCells(cells), name, { count: 10 })

describe('a column', () => {
  it.each([
    ['free text', list(100, (row) => `note ${row}`), { type: 'Text' }],
    ['dates, even common ones', repeat({ '2020-01-02': 50, '03.01.2020': 50 }), { type: 'Time' }],
    ['a counter', list(100, (row) => 4711 + row), { type: 'Identifier' }],
    ['fewer values than the floor', repeat({ x: 9, '': 50, NA: 50 }), undefined],
    [
      'codes',
      repeat({ '038': 60, '041': 40, '099': 9 }),
      { type: 'Category', values: { '038': 0.6, '041': 0.4 } },
    ],
    ['spellings', repeat({ '1.0': 5, 1: 5, 2: 30 }), { type: 'Number', values: { 1: 0.3, 2: 0.8 } }],
    ['fractions', repeat({ 0.1: 50, 3.4: 50 }), { type: 'Number', values: { 0.1: 0.5, 3.4: 0.5 } }],
    [
      'long codes',
      repeat({ 20240101: 50, 20240100: 9, 20240305: 50 }),
      { type: 'Number', values: { 20240101: 0.5, 20240305: 0.5 } },
    ],
    ['a counter with many digits', list(100, (row) => 100_000_001 + row), { type: 'Identifier' }],
    [
      'the class none',
      repeat({ none: 40, mild: 60, NULL: 50 }),
      { type: 'Category', values: { mild: 0.6, none: 0.4 } },
    ],
    ['enough others', repeat({ x: 90, y: 5, z: 5 }), { type: 'Category', values: { x: 0.9 }, others: 0.1 }],
  ])('with %s shows only what is common', (_, cells, expected) => {
    expect(summarize(cells)).toEqual(expected)
  })

  it.each(['patient', 'MRN', 'Last name'])('that is named %s shows no values', (name) => {
    expect(summarize(repeat({ ann: 50, bob: 50 }), name)).toEqual({ type: 'Identifier' })
  })

  it.each([
    [{ no: 91 }, { yes: 9 }],
    [{ 0: 55, 1: 36 }, { 77: 1 }],
    [{ 0: 55, 1: 36 }, { '<5': 9 }],
  ])('of %o looks the same with the rare %o', (common, rare) => {
    expect(summarize(repeat({ ...common, ...rare }))).toEqual(summarize(repeat(common)))
  })

  it('has the floor on each value and on both sides of each quantile', () => {
    const random = new Random(84)
    const draw = (count: number): number => random.below(count)
    let quantiles = 0
    for (let trial = 0; trial < 150; trial++) {
      const length = 10 + draw(400)
      const power = 1 + draw(6)
      const factor = 10 ** draw(6)
      const size = 1 + draw(2) * draw(8)
      const cells = list(length, () => Math.round((draw(1e6) / 1e6) ** power * factor) / 8)
      const groups = list(length, (row) => Math.floor(row / size))
      const floor = { count: 10 + draw(15), groups: size > 1 ? groups : undefined }
      const summary = summarizeColumn(toCells(cells), 'a', floor)
      const count = (test: (value: number) => boolean): number =>
        new Set(groups.filter((_, row) => test(Number(cells[row])))).size
      const named = Object.keys(summary?.values ?? {}).map((text) => count((value) => value === Number(text)))
      const sides = Object.values(summary?.quantiles ?? {}).flatMap((quantile = NaN) => [
        count((value) => value < quantile),
        count((value) => value > quantile),
      ])
      quantiles += sides.length / 2
      expect(Math.min(...named, ...sides)).toBeGreaterThanOrEqual(floor.count)
    }
    expect(quantiles).toBeGreaterThan(150)
  })
})

describe('site describe', () => {
  let dir: string
  beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'tributary-describe-'))))
  afterEach(() => rmSync(dir, { recursive: true }))

  const write = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text)
    return join(dir, name)
  }
  const ROWS = list(
    123,
    (row) => `P${Math.floor(row / 3)},${100 + ((row * 37) % 101)},${row % 2},${row < 12 ? 'hiv' : 'flu'}`,
  )
  const VISITS = ['patient,lb,Sex,diagnosis', ...ROWS].join('\n')

  async function run(rules: object, flags: DescribeFlags = {}, csv = VISITS) {
    const policy = write(
      'policy.yaml',
      stringify({ datasets: { visits: { path: write('secret.csv', csv), ...rules } } }),
    )
    const { text, notes } = await describeSite(
      { name: 'north', policy, stateFolder: dir, ...flags },
      { environment: {} },
    )
    return { text, notes, ...SiteDescription.parse(parse(text)).datasets[0] }
  }

  it('shows the allowed columns under the names and conversions of the policy, and no path', async () => {
    const values = [
      { text: '0', value: 'F' },
      { text: '1', value: 'M' },
    ]
    const { text, rows, columns } = await run({
      columns: ['kg', 'sex'],
      rename: { lb: 'kg' },
      convert: [
        { name: 'kg', scale: 0.45 },
        { name: 'sex', values },
      ],
    })
    expect({ rows, columns }).toEqual({
      rows: 120,
      columns: [
        { name: 'kg', type: 'Number', quantiles: { p25: 55, p50: 70, p75: 80 } },
        { name: 'sex', type: 'Category', values: { F: 0.5, M: 0.5 } },
      ],
    })
    expect(text).toContain('outside every guarantee')
    expect(text).not.toMatch(/secret|tributary-describe|diagnosis/)
  })

  it.each([
    ['a column that is named like people', {}, {}, { groupBy: ['patient'], groups: 40 }],
    ['rows', {}, { group: ['none'] }, { floor: 10, text: expect.stringContaining('hiv') as string }],
    ['minCount', { require: { minCount: 13 } }, { group: ['none'] }, { floor: 13, rows: 117 }],
    ['the groups of --group', {}, { group: ['patient'] }, { groupBy: ['patient'], groups: 40 }],
    ['the required groups', { require: { groupBy: ['patient'] } }, {}, { groupBy: ['patient'], groups: 40 }],
    ['groups that are not allowed', { columns: ['diagnosis'] }, { group: ['patient'] }, { groups: 40 }],
  ])('counts %s for the floor', async (unit, rules, flags, expected) => {
    const described = await run(rules, flags)
    expect(described).toMatchObject(expected)
    expect(described.text.includes('hiv')).toBe(unit === 'rows')
    expect(described.text.includes('patient')).toBe(!('columns' in rules))
  })

  it.each([
    ['no header', {}, ROWS.join('\n'), 'looks like a row'],
    ['no header and no numbers', {}, list(50, (row) => `name ${row},flu`).join('\n'), 'looks like a row'],
    ['only numbers', {}, list(50, (row) => `${row},1`).join('\n'), 'looks like a row'],
    ['a title', {}, `Patients of,Dr. X,,\n${VISITS}`, 'looks like a row or a title'],
    ['a title as wide as the table', {}, `Export for,Anna,Abel,today\n${VISITS}`, 'or a title'],
    ...['<5', '120/80', ''].map((cell): [string, object, string, string] => [
      `a first row that ends in "${cell}"`,
      {},
      [`Anna,rare,${cell}`, ...list(50, (row) => `name ${row},flu,${row * row}`)].join('\n'),
      'looks like a row',
    ]),
    ['few rows', {}, 'a,b\n1,2', 'fewer than 10 rows'],
    ['a long table', { longForm: { tagColumn: 'a', valueColumn: 'b' } }, VISITS, 'not a long one'],
    ['no such group', { require: { groupBy: ['id'] } }, VISITS, 'lacks a column of the groups'],
  ])('refuses a file with %s', async (_, rules, csv, message) => {
    await expect(run(rules, {}, csv)).rejects.toThrow(message)
  })

  it.each([
    ['Annab,rare,pending', (row: number) => `Anna${'bcdefghijklmn'[row >> 2]},flu,${row}.5`],
    ['P0,rare,pending', (row: number) => `P${row + 1},flu,${row}.5`],
    ['Anna,rare,unknown', (row: number) => `${row}x${row}x,flu,${row}.5`],
    ['Anna,F,rare,refused', (row: number) => `name ${row},F,flu,${row}.5`],
    ['Anna Abel,rare', (row: number) => `name ${row},flu`],
    ['Anna Abel,rare', (row: number) => `name ${row >> 2},flu`],
  ])('withholds the names if the first line may be the row %s', async (first, toRow) => {
    const csv = [first, ...list(50, toRow)].join('\n')
    const { text, notes } = await run({}, {}, csv)
    expect(text).not.toMatch(/Anna|P0|name: rare/)
    expect(notes).toContainEqual(expect.stringContaining("withheld the columns' names"))
    expect((await run({}, { group: ['none'] }, csv)).text).toContain('name: rare')
  })

  it('withholds the names if the equal rows of the first person look like a repeated header', async () => {
    const rows = list(600, (row) =>
      row < 40 ? 'Anna,Abel,hiv' : `first${'abcdefghijklmno'[Math.floor(row / 40)]},last,flu`,
    )
    expect((await run({}, {}, rows.join('\n'))).text).not.toMatch(/Anna|Abel|hiv/)
  })

  it('takes a line above three columns of categories for their names', async () => {
    const { columns } = await run({}, {}, ['cap,odor,class', ...list(50, () => 'x,y,z')].join('\n'))
    expect(columns?.map(({ name }) => name)).toEqual(['cap', 'odor', 'class'])
  })

  it('finds people who are named only in their first row', async () => {
    const rows = list(800, (row) => `${row % 40 ? '' : `K${row}`},${row < 40 ? 'hiv' : 'flu'},${row % 2}`)
    const { columns } = await run({}, {}, ['ref,diagnosis,y', ...rows].join('\n'))
    expect(columns?.[1]?.values).toEqual({ flu: 1 })
  })

  it('counts the people of the whole file if it keeps only the first rows', () => {
    const all = list(600, (row) => `K${Math.floor(row / 40)}`)
    const columns = new Map([['ref', { ...toCells(all), first: all.slice(0, 360) }]])
    const rows = [...Array(360).keys()]
    expect(new Candidates({ rows: 600, columns }, 10, Boolean).areCommon([{ rows }])).toBe(false)
  })

  it('says what it has withheld because nobody has named the person', async () => {
    const csv = VISITS.replace('patient', 'pat_ref')
    const { text, notes } = await run({}, {}, csv)
    expect(text).not.toContain('hiv')
    expect(text).toContain('Nobody has said who the person is')
    expect(notes.join('\n')).toMatch(/--group none.*of .*"diagnosis".*"pat_ref"/s)
    expect((await run({ person: 'pat_ref' }, {}, csv)).text).toBe(
      (await run({}, { group: ['pat_ref'] }, csv)).text,
    )
  })

  it('shows no value of a single person, whatever the columns of IDs are called', async () => {
    const random = new Random(101)
    const names = ['user_id', 'pat_id', 'patient', 'id', 'ward', 'ref', 'x7', 'Fall', 'dose']
    let listed = 0
    for (let trial = 0; trial < 60; trial++) {
      const people = 10 + random.below(1 + random.below(80))
      const kinds = random.toShuffled(['person', ...['stay', 'nurse'].filter(() => random.below(2) === 0)])
      const rows = Array.from({ length: people }).flatMap((_, id) => {
        const own = [
          `Only${id}x`,
          19_400_101 + 10_007 * id,
          random.below(5) === 0 ? `Only${id}y` : `common${id % 2}`,
        ]
        return list(id === 0 ? 300 : 1 + random.below(1 + random.below(60)), (row) => {
          const ids = { person: `Only${id}`, stay: `Only${id}-${row >> 2}`, nurse: `n${random.below(25)}` }
          return [...kinds.map((kind) => ids[kind as 'person']), ...own].join()
        })
      })
      // Columns a and b also identify a person. Drop them in every other trial, so that the ID columns must suffice.
      const keep = kinds.length + (trial % 2 ? 3 : 0)
      const header = [...random.toShuffled(names).slice(0, kinds.length), 'a', 'b', 'c'].join()
      const lines = [header, ...(trial % 3 ? rows : random.toShuffled(rows))]
      const csv = lines.map((line) =>
        line
          .split(',')
          .filter((_, at) => at < keep || at === kinds.length + 2)
          .join(),
      )
      const { text } = await run({ require: { minCount: trial % 5 ? 10 : 20 } }, {}, csv.join('\n')).catch(
        (error: unknown) => {
          expect(String(error)).toContain('fewer than 20 groups')
          return { text: '' }
        },
      )
      const births = list(people, (id) => 19_400_101 + 10_007 * id)
      expect(text).not.toMatch(new RegExp(['Only', ...births].join('|')))
      listed += Number(text.includes('common'))
    }
    expect(listed).toBeGreaterThan(15)
  })

  it('finds people whose IDs look like markers of missing values', async () => {
    const { groupBy, text } = await run({}, {}, VISITS.replaceAll(/^P/gm, '#'))
    expect([groupBy, text.includes('hiv')]).toEqual([['patient'], false])
  })

  it.each(['1000000', '7.'])(
    'counts the groups as the readers do, if their IDs start with %s',
    async (start) => {
      const rows = list(200, (row) => `${start}${Math.floor(row / 2) + 1},${row % 2}`)
      const csv = ['patient,y', ...rows].join('\n')
      expect(await run({}, {}, csv)).toMatchObject({ groups: 100 })
      expect(await run({ csv: { decimal: '.' } }, {}, csv)).toMatchObject({ groups: 100 })
    },
  )

  it('counts no group for an ID that the policy declares missing', async () => {
    expect(await run({ missing: list(11, (row) => `P${row}`) })).toMatchObject({ groups: 30 })
  })

  it('keeps the digits of IDs in a file with decimal commas', async () => {
    const rows = list(200, (row) => `${100_000_001 + Math.floor(row / 2)},0;${row % 2},5`)
    const { groups, columns } = await run({ csv: { decimal: ',' } }, {}, ['patient;y', ...rows].join('\n'))
    expect([groups, columns?.[1]?.values]).toEqual([100, { 0.5: 0.5, 1.5: 0.5 }])
  })

  it('accepts a delimiter at the end of each line', async () => {
    expect((await run({}, {}, VISITS.replaceAll(/$/gm, ','))).columns).toHaveLength(4)
  })

  it('escapes what could hide from the owner', async () => {
    const value = 'a\u001B[2K\u202Eb\u{E0041}'
    const { text, columns } = await run({}, {}, ['x,y', ...list(20, () => `${value},1`)].join('\n'))
    expect(text).toMatch(/^[ -~\n]*$/)
    expect(columns?.[0]?.values).toEqual({ [value]: 1 })
  })

  it('takes the name, the policy and the data sets of the last join', async () => {
    const paths = getSitePaths(dir, {})
    const describeJoined = () => describeSite({ stateFolder: dir }, { environment: {} })
    await expect(describeJoined()).rejects.toThrow('names no site')
    await ensureIdentity(paths, 'south')
    mkdirSync(join(dir, 'scans'))
    write('scans/1.png', 'PNG')
    const datasets = { visits: write('a.csv', VISITS), scans: join(dir, 'scans') }
    await saveSources(paths, write('policy.yaml', 'datasets: {visits: {columns: [Sex]}}'), datasets)
    const { text, notes } = await describeJoined()
    expect(parse(text)).toMatchObject({
      site: 'south',
      datasets: [{ name: 'visits', columns: [{ name: 'Sex' }] }],
    })
    expect(notes).toContainEqual(expect.stringContaining('scans is not described: only tables'))
  })
})
