import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { readDatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { toPolicy } from '../policy.ts'
import { getSitePaths } from '../state.ts'
import { GROUPS_SPEC, MIN_ROWS_SPEC, ROWS_SPEC, anAssignment } from '../testing/assignments.ts'
import { SiteAccount } from './account.ts'
import { locateDataset } from './dataset.ts'
import { getDecisionId } from './decisions.ts'
import { getUnit } from './own-settings.ts'
import { readProposal } from './proposal.ts'
import { checkRules } from './rules.ts'

const dir = await mkdtemp(join(tmpdir(), 'tributary-own-'))
afterAll(() => rm(dir, { recursive: true }))
const path = join(dir, 'visits.csv')
await writeFile(path, 'PatID;visit;Pfund;Befund;Alter\na;1;100;gut;30\na;2;200;krank;31\nb;3;-1;gut;40\n')

const VALUES = [
  { text: 'gut', value: 0 },
  { text: 'krank', value: 1 },
]
const OWN = {
  rename: { PatID: 'patient', Pfund: 'weight', Befund: 'outcome' },
  convert: [
    { name: 'weight', scale: 0.5 },
    { name: 'outcome', values: VALUES },
  ],
  missing: [-1],
  csv: { delimiter: ';' },
}
const DATA = { featureColumns: ['weight'], labelColumns: ['outcome'] }
const BY_PATIENT = { ...DATA, groupBy: ['patient'] }
const BUDGET = { budget: { epsilon: 4, delta: 1e-5 } }
const PATIENTS = { require: { groupBy: ['patient'] } }

const policyOf = (rules: object) => toPolicy({ datasets: { visits: { path, ...rules } } })
const rulesOf = (rules: object) => policyOf(rules).datasets.get('visits')!
const propose = (spec: object, data: object, uid?: string) => readProposal(anAssignment(spec, { data }, uid))
const locate = (rules: object, data: object, spec = {}) =>
  locateDataset(rulesOf(rules), propose(spec, { ...DATA, ...data }))

describe("the owner's settings", () => {
  it.each([
    [{ columns: ['weight', 'outcome'] }, {}],
    [
      {},
      { rename: { Pfund: 'weight', Alter: 'age' }, csv: { delimiter: ';', decimal: '.' }, missing: ['?'] },
    ],
    [{}, { columns: [{ name: 'weight', scale: 0.5, whenMissing: 'Skip' }] }],
  ])('with %j give converted values to a center with %j', async (rules, data) => {
    const { configuration } = await locate({ ...OWN, ...rules }, data)
    const { features, labels, skipped } = await readDataset(readDatasetConfiguration(configuration, dir))
    expect([[...features], [...labels], skipped]).toEqual([[50, 100], [0, 1], { missingValue: 1 }])
  })

  it.each([
    [{ featureColumns: ['Pfund'] }, 'featureColumns cannot use "Pfund"'],
    [{ featureColumns: ['WEIGHT'] }, 'cannot use "WEIGHT"'],
    [{ featureColumns: ['weight.0'] }, 'cannot use "weight.0"'],
    [{ featureColumns: undefined }, 'must name their columns'],
    [{ rename: { Pfund: 'raw' } }, 'may name "Pfund"'],
    [{ rename: { 'p fund': 'raw' } }, 'may name "p fund"'],
    [{ rename: { Alter: 'weight' } }, 'may name "weight"'],
    [{ where: { outcome: ['krank'] } }, 'where cannot use "outcome"'],
    [{ where: { Befund: ['krank'] } }, 'where cannot use "Befund"'],
    [{ groupBy: ['weight'] }, 'before their conversion'],
    [{ weightColumn: 'weight' }, 'before their conversion'],
    [{ columns: [{ name: 'weight', scale: 1 }] }, 'must not set scale'],
    [{ columns: [{ name: '*', offset: 1 }] }, 'must not set offset'],
    [{ columns: [{ name: '*', validRange: { maximum: 90 } }] }, 'must not set validRange'],
    [{ columns: [{ name: 'outcome', values: [] }] }, 'must not set values'],
    [{ columns: [{ name: 'Alter', values: [{ text: '-1', value: 7 }] }] }, 'reads as missing'],
    [{ csv: { header: ['a', 'b'] } }, 'csv.header must come from'],
    [{ csv: { delimiter: ',' } }, 'csv.delimiter must come from'],
    [{ longForm: { tagColumn: 'visit' } }, 'longForm must come from'],
    [{ labels: { type: 'Parquet' } }, 'applies only to tables'],
  ])('refuse a center with %j', async (data, message) => {
    await expect(locate(OWN, data)).rejects.toThrow(message)
    await expect(locate({}, data)).resolves.toHaveProperty('own', {})
  })

  it('keep a trainer from reading the original file', async () => {
    const reading = { dataset: 'visits', data: {}, trainer: 'mine' }
    await expect(locateDataset(rulesOf({ missing: [-1] }), reading)).rejects.toThrow('no trainer may read')
  })

  it.each([
    [{ rename: { a: 'x', b: 'x' } }, 'a different new name'],
    [{ convert: [{ name: '*', scale: 2 }] }, 'none named *'],
    [{ convert: [{ name: 'a', aggregate: 'Sum' }] }, 'Unrecognized key'],
    [{ rename: { a: 'x' }, convert: [{ name: 'a', scale: 2 }] }, 'a is renamed, so write x'],
  ])('%j are invalid', (rules, message) => {
    expect(() => policyOf(rules)).toThrow(message)
  })

  it('and the purpose are part of a decision', () => {
    const getId = (rules: object, purpose?: string) =>
      getDecisionId({ ...anAssignment(), purpose }, { model: 'm', dataset: rulesOf(rules) }, policyOf(rules))
    const changed = Object.entries(OWN).map(([field, value]) => getId({ [field]: value }))
    expect(new Set([getId({}), getId({}, 'a'), getId({}, 'b'), ...changed]).size).toBe(7)
  })
})

describe('the protected unit', () => {
  it.each([
    [PATIENTS, {}, DATA, 'with rows.groupBy ["patient"]'],
    [PATIENTS, ROWS_SPEC, BY_PATIENT, 'with rows.groupBy ["patient"]'],
    [{ require: { groupBy: ['Patient'] } }, GROUPS_SPEC, BY_PATIENT, 'with rows.groupBy ["Patient"]'],
    [PATIENTS, GROUPS_SPEC, { groupBy: ['patient', 'visit'] }, "must equal the data set's groupBy"],
    [BUDGET, GROUPS_SPEC, BY_PATIENT, 'a guarantee for single rows'],
    [{ require: { maxEpsilon: 9 } }, GROUPS_SPEC, BY_PATIENT, 'a guarantee for single rows'],
    [{ require: { guarantee: 'Rows' } }, GROUPS_SPEC, BY_PATIENT, 'a guarantee for single rows'],
    [{ require: { groupBy: ['patient'], maxEpsilon: 2 } }, GROUPS_SPEC, BY_PATIENT, 'at most 2'],
    [{}, ROWS_SPEC, { window: { everySeconds: 9 } }, 'does not cover inputs[].window'],
  ])('of %j refuses case %#', (rules, spec, data, message) => {
    expect(() => checkRules(policyOf(rules), propose(spec, data))).toThrow(message)
  })

  it.each([
    [{ ...BUDGET, ...PATIENTS }, GROUPS_SPEC],
    [{ require: { guarantee: 'Any' } }, GROUPS_SPEC],
    [{ ...BUDGET, require: { guarantee: 'Rows', maxEpsilon: 3, minCount: 50 } }, ROWS_SPEC],
  ])('of %j accepts case %#', (rules, spec) => {
    expect(checkRules(policyOf(rules), propose(spec, BY_PATIENT)).dataset.path).toBe(path)
  })

  it.each([
    [{ rename: { visit: 'patient' } }, 'may name "patient"'],
    [{ rename: { Patient: 'other' } }, 'may name "Patient"'],
    [{ padding: { weight: { size: 1, mask: 'patient' } } }, 'may name "patient"'],
    [{ csv: { header: ['visit', 'patient'] } }, 'csv.header'],
    [{ csv: { delimiter: ' ' } }, 'csv.delimiter'],
    [{ csv: { skipLines: [1] } }, 'csv.skipLines'],
    [{ columns: [{ name: 'patient', values: [] }] }, 'identifies the protected group'],
    [{ longForm: { tagColumn: 'visit' } }, 'longForm'],
    [{ where: { patient: ['a'] } }, 'where must not list "patient"'],
    [{ protectedUnit: {} }, 'protectedUnit'],
  ])('cannot be redefined with %j, even without a policy', async (data, message) => {
    await expect(locate({}, { ...BY_PATIENT, ...data }, GROUPS_SPEC)).rejects.toThrow(message)
  })

  it('is not exposed by a failure of where, which the minimum count would cause', async () => {
    const data = { ...BY_PATIENT, where: { age: ['99'] } }
    const { configuration } = await locate({ require: { minCount: 10 } }, data, GROUPS_SPEC)
    expect(JSON.parse(configuration)).not.toHaveProperty('minFilteredRows')
  })

  it('has its own total in the account, which survives a new name on either side', async () => {
    const paths = getSitePaths(dir, {})
    const getVersion = async () =>
      (JSON.parse(await readFile(paths.account, 'utf8')) as { formatVersion: number }).formatVersion
    const rules = rulesOf({ ...OWN, ...BUDGET, ...PATIENTS })
    const ofGroups = (uid: string, own = rules) => ({
      ...propose(GROUPS_SPEC, BY_PATIENT, uid),
      unit: getUnit(own, ['patient']),
    })
    const first = await SiteAccount.open(paths)
    await first.reserve(propose(MIN_ROWS_SPEC, DATA, 'rows'))
    expect(await getVersion()).toBe(1)
    first.check(ofGroups('groups'), rules)
    await first.reserve(ofGroups('groups'))
    expect(await getVersion()).toBe(2)

    const account = await SiteAccount.open(paths)
    expect(() => account.check(ofGroups('more'), rules)).toThrow("the site's budget is 4")
    expect(() => account.check(propose(ROWS_SPEC, DATA, 'more'), rulesOf(BUDGET))).toThrow('budget is 4')
    expect(account.describe('visits', rules)).toMatch(
      /^epsilon (3|2\.9\d*) of 4 .* for each patient, .* also spent epsilon (3|2\.9\d*) for each row/,
    )
    expect(account.describe('visits', rulesOf({}))).toMatch(/^epsilon (3|2\.9\d*) is .* for each patient/)
    const visits = rulesOf({ rename: { visit: 'patient' }, ...BUDGET, ...PATIENTS })
    expect(() => account.check(ofGroups('more', visits), visits)).toThrow("the site's budget is 4")
    const renamed = rulesOf({ rename: { PatID: 'person' }, ...BUDGET, require: { groupBy: ['person'] } })
    expect(account.describe('visits', renamed)).toMatch(/^epsilon (3|2\.9\d*) of 4 .* for each person/)
    await expect(account.reserve(ofGroups('groups', visits))).rejects.toThrow('have changed since it started')
  })
})
