// Tests the policy's `person`: what the site refuses, how it reads the file, and that minimum counts count people.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { readDatasetConfiguration } from '#data-readers/configuration.ts'
import { type Dataset, readDataset } from '#data-readers/dataset.ts'
import { toSampleSet } from '#data-readers/table-set.ts'
import { hasTrainingSamples } from '#edge-agent/trainer/data/count-samples.ts'
import { StatisticsAccumulator } from '#federation/metrics/accumulator.ts'
import { countColumns } from '#federation/statistics/count.ts'
import { StatisticsRequest } from '#federation/statistics/request.ts'
import { decodeCounts } from '#federation/statistics/response.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import type { TrainingManifest } from '#training/index.ts'
import { Random } from '#training/random.ts'
import { toPolicy } from './policy.ts'
import { locateDataset } from './review/dataset.ts'
import { getDecisionId } from './review/decisions.ts'
import { describeFit } from './review/fit.ts'
import { checkRules, listGaps } from './review/rules.ts'
import { summarizeCampaign } from './review/summary.ts'
import { GROUPS_SPEC, ROWS_SPEC, VISITS_DATA, anAssignment } from './testing/assignments.ts'
import { toFacts } from './testing/facts.ts'

const dir = await mkdtemp(join(tmpdir(), 'tributary-people-'))
afterAll(() => rm(dir, { recursive: true }))

/** 40 patients have 25 rows each. Only P7 has a lab value, and the first four patients are in ward a. */
const path = join(dir, 'visits.csv')
const ROWS = Array.from({ length: 1000 }, (_, row) => {
  const id = Math.floor(row / 25)
  return [`P${id}`, id < 4 ? 'a' : 'bc'[id % 2], id === 7 ? 'y' : 'n', id, row, id === 7 ? 732 : '', 'well']
})
await writeFile(path, ['patient,ward,rare,age,dose,lab,outcome', ...ROWS, ''].join('\n'))
const PERSON = { person: 'patient', require: { minCount: 10 } }
const BUDGET = { budget: { epsilon: 8, delta: 1e-5 } }
const TAIL = { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1 }

async function review(rules: object, spec: object = {}, data: object = {}, terms: object = {}) {
  const assignment = anAssignment(spec, { data: { ...VISITS_DATA, ...data }, ...terms })
  const trainers = { mine: { command: ['t'], datasets: ['visits'] } }
  const facts = toFacts(assignment, { path, ...rules }, { trainers })
  checkRules(facts.policy, facts.proposal)
  return { ...facts, files: await locateDataset(facts.dataset, facts.proposal) }
}

async function read(data: object, rules: object = PERSON): Promise<Dataset> {
  const { files } = await review(rules, {}, data)
  return await readDataset(readDatasetConfiguration(files.configuration, files.dir))
}

const withEpsilon = (epsilon: number) => ({
  ...ROWS_SPEC,
  privacy: { guarantee: { ...ROWS_SPEC.privacy.guarantee, epsilon } },
})

describe('the review', () => {
  it.each([
    [{ where: { patient: ['P7'] } }, 'where must not list "patient"'],
    [{ where: { ' Patient': ['P7'] } }, 'cannot use " Patient"'],
    [{ featureColumns: ['patient'] }, 'featureColumns must not list "patient"'],
    [{ labelColumns: ['patient'] }, 'labelColumns must not list'],
    [{ weightColumn: 'patient' }, 'weightColumn must not list'],
    [{ rename: { patient: 'x', dose: 'patient' } }, 'neither rename'],
    [{ csv: { header: ['x', 'patient'] } }, "csv.header must come from the site's policy"],
    [{ person: ['dose'] }, 'the assignment sets person'],
    [{ labels: { type: 'Folder' } }, 'its labels must come from a table'],
  ])('refuses %j', async (data, message) => {
    await expect(review(PERSON, {}, data)).rejects.toThrow(message)
  })

  it('groups files by the person, and by nothing else', async () => {
    const rules = { ...PERSON, labels: 'labels.csv' }
    const labels = { type: 'Table' }
    expect(JSON.parse((await review(rules, {}, { labels })).files.configuration)).toMatchObject({
      groupBy: ['patient'],
    })
    await expect(review(rules, {}, { labels, groupBy: ['ward'] })).rejects.toThrow(
      'grouped only by the person',
    )
  })

  it('refuses a registered trainer', async () => {
    const spec = { training: undefined, trainer: { type: 'Container', container: { image: 'mine' } } }
    await expect(review(PERSON, spec, {}, { trainer: 'mine' })).rejects.toThrow('no trainer may read')
  })

  const MINIMUM = { require: { minCount: 10 } }
  const WHERE = { where: { ward: ['a'] } }
  it.each([
    [PERSON, ROWS_SPEC, {}, 'rows.groupBy ["patient"], or no such guarantee'],
    [{ ...PERSON, ...BUDGET }, {}, {}, 'of type Rows, with rows.groupBy ["patient"]'],
    [
      { ...PERSON, ...BUDGET, columns: ['age', 'dose', 'outcome'] },
      GROUPS_SPEC,
      { groupBy: ['patient'] },
      undefined,
    ],
    [PERSON, GROUPS_SPEC, { groupBy: ['patient'], ...WHERE }, 'if the data set has where'],
    [MINIMUM, withEpsilon(10), {}, undefined],
    [MINIMUM, withEpsilon(10.5), {}, 'only up to epsilon 10'],
    [{ require: { minCount: 10, maxEpsilon: 100 } }, withEpsilon(100), WHERE, undefined],
    [{ ...MINIMUM, ...BUDGET }, ROWS_SPEC, WHERE, undefined],
    [{}, withEpsilon(100), WHERE, undefined],
  ])('under %j judges campaign %#', async (rules, spec, data, message) => {
    const refusal = await review(rules, spec, data).then(() => undefined, String)
    expect(refusal).toEqual(message && expect.stringContaining(message))
  })

  it('rejects a policy with two units', () => {
    const visits = { path, person: 'patient', require: { groupBy: ['stay'] } }
    expect(() => toPolicy({ datasets: { visits } })).toThrow('remove require.groupBy')
  })

  it('keeps an approval when the owner names the person', () => {
    const getId = (rules: object) =>
      getDecisionId(
        anAssignment(),
        { model: 'm', dataset: toFacts(anAssignment(), rules).dataset },
        { approval: 'Once' },
      )
    expect(getId(PERSON)).toBe(getId({}))
  })

  it.each([
    [MINIMUM, {}, /minimum of 10 counts rows, not people.*can reveal a class's share/s],
    [{}, {}, /center's minimum of 20 for statistics counts rows, not people/],
    [PERSON, {}, /minimum of 10 counts people by "patient"/],
    [{}, withEpsilon(10), /noise that protects each single row/],
    [{}, withEpsilon(100), /^(?!.*noise that protects).*too little to rely on/s],
  ])('tells the owner of %j what protects campaign %#', async (rules, spec, text) => {
    expect(summarizeCampaign(await review(rules, spec)).start.join('\n')).toMatch(text)
  })

  it.each([
    [{ require: { guarantee: 'Any' } }, ['sets no limit']],
    [{ require: { groupBy: ['patient'] } }, ['sets no limit']],
    [{ require: { guarantee: 'Rows', maxEpsilon: 3 } }, []],
    [MINIMUM, ['rows, not people']],
    [{ require: { maxEpsilon: 100 } }, ['above 10']],
    [{ require: { maxEpsilon: 3 }, budget: { epsilon: 50, delta: 1e-5 } }, ['above 10']],
    [{ ...PERSON, ...BUDGET }, []],
  ])('finds the gaps of %j', (rules, gaps) => {
    expect(listGaps(toFacts(anAssignment(), rules).dataset, 'Once')).toEqual(
      gaps.map((gap) => expect.stringContaining(gap) as string),
    )
  })
})

it('warns that unapproved Rows campaigns can add up beside a minimum count', () => {
  expect(listGaps(toFacts(anAssignment(), PERSON).dataset, 'Automatic')).toEqual([
    expect.stringContaining('add up'),
  ])
})

describe('the read', () => {
  it.each([
    ['keeps the rows of too few people', { ward: ['a'] }],
    ['leaves out the rows of too few people', { rare: ['n'] }],
  ])('fails if where %s', async (_, where) => {
    expect((await read({ where }, { require: PERSON.require })).rows).toBeGreaterThanOrEqual(100)
    await expect(read({ where })).rejects.toThrow('require.minCount')
  })

  it.each([
    [
      'one.jsonl',
      (id: number) =>
        JSON.stringify({ patient: `P${id}`, rare: String(id === 7), age: 1, dose: 1, outcome: 'ill' }),
    ],
    [
      'one.csv',
      (id: number) =>
        id === 0 ? 'patient,rare,age,dose,outcome' : `${id === 7 ? 'NULL' : id},${id === 7},1,1,ill`,
    ],
  ])('fails if where leaves out one person of %s', async (name, toLine) => {
    const lines = Array.from({ length: 1000 }, (_, row) => toLine(row && 1 + (row % 40)))
    await writeFile(join(dir, name), [...lines, ''].join('\n'))
    const rules = { ...PERSON, path: join(dir, name) }
    await expect(read({ where: { rare: ['false'] } }, rules)).rejects.toThrow('require.minCount')
    expect((await read({ where: { rare: ['false', 'true'] } }, rules)).rows).toBeGreaterThan(990)
  })

  it('accepts a filter that keeps and leaves out enough people', async () => {
    expect(new Set((await read({ where: { ward: ['b'] } })).people).size).toBe(18)
  })

  it.each([{}, { columns: [{ name: 'age', scale: 2 }] }, { groupBy: ['ward'] }])(
    'keeps the order of the rows with %j',
    async (data) => {
      const { features, groups } = await read(data)
      const plain = await read(data, {})
      expect({ features, groups }).toEqual({ features: plain.features, groups: plain.groups })
    },
  )

  it("keeps the center's groups, and lets no window span two people", async () => {
    const data = await read({
      groupBy: ['ward'],
      splitsGroups: true,
      window: { rows: 6, order: 'RowsFirst' },
    })
    expect([data.rows, new Set(data.groups).size, new Set(data.people).size]).toEqual([40 * 20, 3, 40])
  })

  it('counts all spellings of an id, and of a missing one, as one person', async () => {
    const other = join(dir, 'spelled.csv')
    const ids = ['p1', 'P1', '2', '2.0', 'NULL', 'n/a', 'unknown']
    await writeFile(other, ['patient,age,dose,outcome', ...ids.map((id) => `${id},1,1,ill`)].join('\n'))
    const settings = JSON.stringify({ ...VISITS_DATA, path: other, person: ['patient'] })
    expect(new Set((await readDataset(readDatasetConfiguration(settings, dir))).people).size).toBe(3)
  })

  it('tells the owner how many people the file has', async () => {
    const { files } = await review(PERSON)
    expect(await describeFit({ ...files, minimum: 50 })).toEqual([
      'It has too few people, because the campaign needs 50: 1000 samples are usable, from 40 people.',
    ])
  })
})

describe('the floors', () => {
  it('keep a column that one person has out of the survey', async () => {
    const data = toSampleSet(await read({ featureColumns: ['age', 'lab'], optionalColumns: ['lab'] }))
    const survey = (minimum: number) => data.summarize(TAIL, { minimum, columns: 2 })
    expect((await survey(32)).columns.map(({ count }) => count)).toEqual([800, 0])
    expect((await survey(33)).samples).toBe(0)
  })

  it("round the survey's moments if they would give one person's value", async () => {
    const data = await read({ featureColumns: ['age', 'rare'], featureCategories: { rare: ['n', 'y'] } })
    const { columns } = await toSampleSet(data).summarize(TAIL, { minimum: 10, columns: 2 })
    expect(columns.map(({ coarse }) => coarse)).toEqual([undefined, true])
  })

  it('hide only the rows of enough people beside a rare category', () => {
    const ids = Array.from({ length: 1012 }, (_, id) => Array<number>(id < 9 ? 300 : 1).fill(id)).flat()
    const getColumn = () => Float32Array.from(ids, (id) => (id < 512 ? 0 : id < 1009 ? 1 : 2))
    const request = StatisticsRequest.parse({ columns: [{ name: 'a', categories: ['x', 'y'] }] })
    const counts = countColumns(request, { rows: ids.length, people: Float64Array.from(ids), getColumn }, 10)
    expect(decodeCounts(request, counts).groups[0]?.[0]?.cells).toEqual([2700 + 503 - 7, 497, 0])
  })

  /** The first person has 500 rows, and the others have 2 each. */
  const people = Float64Array.from({ length: 600 }, (_, row) => (row < 500 ? 0 : (row - 498) >> 1))
  const toClasses = (last: number) =>
    Int32Array.from(people, (person) => Number(person > 0 && person <= last))

  it.each([
    ['a class of 9 people', toClasses(9), undefined, false],
    ['a class of 10 people', toClasses(10), undefined, true],
    [
      'weights that choose one person',
      toClasses(10),
      Float32Array.from(people, (id) => (id === 0 ? 1e4 : 1)),
      false,
    ],
    [
      'one heavy row among light ones',
      toClasses(10),
      Float32Array.from(people, (id, row) => (id > 0 ? 1 : row > 0 ? 1e-3 : 500)),
      false,
    ],
  ])('decide on training with %s', async (_, labels, weights, isEnough) => {
    const manifest = { label: { type: 'int32', shape: [1] }, loss: { type: 'SoftmaxCrossEntropy' } }
    const source = { count: people.length, labels, weights, people, fill: () => undefined }
    expect(await hasTrainingSamples(10, source, manifest as unknown as TrainingManifest)).toBe(isEnough)
  })

  it.each([9, 10])('decide on an output that %i people have once', async (last) => {
    const manifest = {
      input: { shape: [1, 1] },
      label: { type: 'float32', shape: [1, 2], ignores: true },
      loss: {},
      batchSize: 1,
    }
    const labels = Float32Array.from(
      [...people].flatMap((id, row) => [1, id > 0 && id <= last && (last === 9 || row % 2) ? 1 : NaN]),
    )
    const source = { count: people.length, labels, people, fill: () => undefined }
    expect(await hasTrainingSamples(10, source, manifest as unknown as TrainingManifest)).toBe(last === 10)
  })

  it.each([9, 10])('decide on the class counts of %i people', (last) => {
    const target = { kind: 'Classes', size: 2, isMask: false, ignores: false } as const
    const accumulator = new StatisticsAccumulator(
      target,
      { metrics: ['macroF1'], minimumSamples: 10 },
      { count: 10, people: { ids: people, count: 10 } },
    )
    for (const first of [0, 300]) {
      const labels = toClasses(last).subarray(first, first + 300)
      accumulator.add({ rows: 300, labels, predictions: Float32Array.from(labels, (label) => label - 0.5) })
    }
    expect('classes' in accumulator.finish().values).toBe(last === 10)
  })

  it('show each bin of enough people, and no bin, group or mean of fewer', () => {
    const random = new Random(101)
    const request = StatisticsRequest.parse({
      columns: [{ name: 'value', binEdges: [0, 10, 20, 30] }],
      groupBy: { column: 'group', categories: ['a', 'b'] },
    })
    const seen = { bins: 0, means: 0 }
    for (let trial = 0; trial < 200; trial++) {
      const rows = Array.from({ length: 1 + random.below(150) }).flatMap((_, id) => {
        const row = { id, group: Number(random.below(4) === 0), value: random.below(1 + random.below(30)) }
        return Array<typeof row>(1 + random.below(2) * random.below(40)).fill(row)
      })
      const getColumn = (name: string) => Float32Array.from(rows, (row) => row[name as 'group' | 'value'])
      const source = { rows: rows.length, people: Float64Array.from(rows, ({ id }) => id), getColumn }
      const counts = decodeCounts(request, countColumns(request, source, 10))
      for (const group of [0, 1]) {
        const { cells = [], summed = 0 } = counts.groups[group]?.[0] ?? {}
        const members = [...new Set(rows)].filter((row) => row.group === group)
        const count = (bin: number) =>
          members.filter(({ value }) => 1 + Math.floor(value / 10) === bin).length
        const shown = cells.flatMap((size, bin) => (size > 0 ? count(bin) : []))
        expect(Math.min(...shown, summed > 0 ? members.length : Infinity)).toBeGreaterThanOrEqual(10)
        seen.bins += shown.length
        seen.means += Number(summed > 0)
      }
    }
    expect(Math.min(seen.bins, seen.means)).toBeGreaterThan(200)
  })
})
