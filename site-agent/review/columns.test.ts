import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, expect, it } from 'vitest'
import { readDatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { toPolicy } from '../policy.ts'
import { anAssignment } from '../testing/assignments.ts'
import { locateDataset } from './dataset.ts'
import { getDecisionId } from './decisions.ts'

const dir = await mkdtemp(join(tmpdir(), 'tributary-columns-'))
afterAll(() => rm(dir, { recursive: true }))

const LISTED = { columns: ['age', 'Alter', 'outcome', 'day', 'scan'] }
const DATA = { featureColumns: ['age'], labelColumns: ['outcome'] }

const policyOf = (rules: object) => toPolicy({ datasets: { visits: { path: dir, ...rules } } })
const locate = (rules: object, data: object, trainer?: string) =>
  locateDataset(policyOf(rules).datasets.get('visits')!, {
    dataset: 'visits',
    data: JSON.parse(JSON.stringify({ ...DATA, ...data })) as Record<string, unknown>,
    trainer,
  })

async function read(rules: object, data: object) {
  const found = await locate(rules, data)
  return await readDataset(readDatasetConfiguration(found.configuration, found.dir))
}

it.each([
  [{ featureColumns: ['age', 'hiv'] }, 'not "hiv" (featureColumns)'],
  [{ featureColumns: ['AGE'] }, 'not "AGE"'],
  [{ featureColumns: ['age.1'] }, 'not "age.1"'],
  [{ inputs: [{ name: 'x', columns: ['hiv'] }] }, 'not "hiv"'],
  [{ labelColumns: ['hiv'] }, 'not "hiv"'],
  [{ weightColumn: 'hiv' }, 'not "hiv"'],
  [{ groupBy: ['hiv'] }, 'not "hiv"'],
  [{ time: { column: 'hiv' } }, 'not "hiv"'],
  [{ time: { column: 'day', timeOfDayColumn: 'hiv' } }, 'not "hiv"'],
  [{ longForm: { tagColumn: 'hiv' } }, 'not "hiv"'],
  [{ longForm: { tagColumn: 'day', valueColumn: 'hiv' } }, 'not "hiv"'],
  [{ columns: [{ name: 'hiv', validRange: { minimum: 1 } }] }, 'not "hiv"'],
  [{ columns: [{ name: 'hiv', values: [{ text: 'yes', value: 1 }] }] }, 'not "hiv"'],
  [{ where: { hiv: ['yes'] } }, 'not "hiv" (where)'],
  [{ rename: { hiv: 'age' } }, 'not "hiv"'],
  [{ rename: { Alter: 'hiv' }, featureColumns: ['hiv'] }, 'not "hiv"'],
  [{ rename: { age: 'other' } }, 'rename must not change "age"'],
  [{ labels: { type: 'Parquet', fileColumn: 'hiv' } }, 'not "hiv"'],
  [{ labels: { type: 'Parquet' } }, 'must have labels.fileColumn and labelColumns'],
  [{ labels: { type: 'Parquet', fileColumn: 'scan' }, labelColumns: [] }, 'must have labels.fileColumn'],
  [{ featureColumns: undefined }, 'must name their columns'],
  [{ csv: { header: ['outcome', 'age'] } }, 'csv.header'],
  [{ csv: { skipLines: [1] } }, 'csv.skipLines'],
  [{ csv: { comment: 'P17' } }, 'csv.comment'],
])('a list of columns refuses %j', async (data, message) => {
  await expect(locate(LISTED, data)).rejects.toThrow(message)
  await expect(locate({}, data)).resolves.toHaveProperty('configuration')
})

it.each([
  { rename: { Alter: 'age' } },
  { columns: [{ name: '*', carryForwardSeconds: 60 }] },
  { labelColumns: ['hiv'], unlabeled: true },
  { csv: { delimiter: ';', comment: '#' } },
  { labels: { type: 'Folder' }, featureColumns: undefined, labelColumns: [] },
])('a list of columns accepts %j', async (data) => {
  await expect(locate(LISTED, data)).resolves.toHaveProperty('configuration')
})

it.each([LISTED, { sheet: 'consented' }, { sqlite: { table: 'consented' } }])(
  'a data set with %j refuses a registered trainer',
  async (rules) => {
    await expect(locate(rules, {}, 'mine')).rejects.toThrow('no trainer may read its files')
  },
)

it('the reader infers a long form only from listed columns', async () => {
  await writeFile(join(dir, 'long.csv'), 'day,name,value\n2024-01-01,age,40\n2024-01-01,outcome,1\n')
  const data = { time: { column: 'day' }, inferableColumns: ['name', 'value'] }
  await expect(read({ ...LISTED, files: 'long.csv' }, data)).rejects.toThrow('not in the header')
  const wider = { columns: [...LISTED.columns, 'name', 'value'], files: 'long.csv' }
  expect([...(await read(wider, data)).features]).toEqual([40])
})

it("with the owner's long form, the list limits the tags", async () => {
  await writeFile(join(dir, 'tags.csv'), 'day,tag,value\n2024-01-01,age,40\n2024-01-01,hiv,1\n')
  const longForm = { tagColumn: 'tag', valueColumn: 'value' }
  const rules = { ...LISTED, files: 'tags.csv', longForm }
  const data = { time: { column: 'day' }, labelColumns: [], unlabeled: true }
  for (const given of [{}, { longForm: { ...longForm, stepSeconds: 60 } }])
    expect([...(await read(rules, { ...data, ...given })).features]).toEqual([40])
  for (const name of ['hiv', 'tag', 'value'])
    await expect(read(rules, { ...data, featureColumns: [name] })).rejects.toThrow(`not "${name}"`)
  await expect(read(rules, { ...data, longForm: { tagColumn: 'day' } })).rejects.toThrow('sets longForm')
})

it("the owner's table is read, and the center cannot name another", async () => {
  using database = new DatabaseSync(join(dir, 'visits.db'))
  database.exec(
    'CREATE TABLE withdrawn AS SELECT 77 age, 1 outcome; CREATE TABLE consented AS SELECT 40 age, 1 outcome',
  )
  const rules = { files: 'visits.db', sqlite: { table: 'consented' } }
  for (const data of [{}, { sqlite: rules.sqlite }])
    expect([...(await read(rules, data)).features]).toEqual([40])
  await expect(read(rules, { sqlite: { table: 'withdrawn' } })).rejects.toThrow('sets sqlite')
  await expect(locate({ sheet: 'consented' }, { sheet: 'withdrawn' })).rejects.toThrow('sets sheet')
})

it('a decision covers the table and the sheet, but survives a list of columns', () => {
  const ids = [{}, LISTED, { sheet: 'a' }, { sheet: 'b' }, { sqlite: { table: 'a' } }].map((rules) => {
    const policy = policyOf(rules)
    return getDecisionId(anAssignment(), { model: 'm', dataset: policy.datasets.get('visits')! }, policy)
  })
  expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 2, 3, 4])
})

it("holds a filter to the policy's minCount, whatever the center sends", async () => {
  const path = join(dir, 'filtered.csv')
  await writeFile(path, 'age,outcome,day\n30,1,a\n40,0,a\n50,1,b\n')
  const data = { where: { day: ['a'] }, minFilteredRows: 1 }
  await expect(read({ path }, data)).resolves.toMatchObject({ rows: 2 })
  await expect(read({ path, require: { minCount: 2 } }, data)).rejects.toThrow('require.minCount')
})
