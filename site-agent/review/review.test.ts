import { mkdtempDisposable, writeFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { SiteAssignment } from '#federation/sites/documents.ts'
import { readPolicy, toPolicy } from '../policy.ts'
import { SiteAccount } from './account.ts'
import { locateDataset } from './dataset.ts'
import { getDecisionId } from './decisions.ts'
import { readProposal } from './proposal.ts'
import { checkRules } from './rules.ts'
import { getSitePaths } from '../state.ts'
import { MIN_ROWS_SPEC, ROWS_SPEC, anAssignment } from '../testing/assignments.ts'
import { AnsweredRounds } from '../work/rounds.ts'

const MASKED = {
  completion: { minUpdates: 3 },
  aggregation: { maxSamples: 100 },
  privacy: { secureAggregation: { minMembers: 3 } },
}
const NODES = {
  aggregation: { clipping: { type: 'Adaptive' } },
  privacy: { guarantee: { type: 'Nodes', epsilon: 3, delta: 1e-5, maxRounds: 2 } },
}
const TRAINER = { training: undefined, trainer: { type: 'Container', container: { image: 'mine' } } }
const QUESTION = { round: 2, input: 'i', learningRate: 1, settings: 's', source: 'm' }
const BUDGET = { budget: { epsilon: 4, delta: 1e-5 } }

const policyOf = (visits: object, others = {}) =>
  toPolicy({ datasets: { visits: { path: '/srv/v.csv', ...visits } }, ...others })
const rulesOf = (visits: object) => policyOf(visits).datasets.get('visits')!
const makeDir = () => mkdtempDisposable(join(tmpdir(), 'tributary-site-'))

describe('a policy', () => {
  it.each([
    [{ allow: ['Statistics'] }, {}, {}, 'does not allow Training'],
    [{}, {}, { dataset: 'constructor' }, 'no data set constructor'],
    [{}, {}, { env: { NODE_OPTIONS: '' } }, 'does not understand the settings'],
    [{}, TRAINER, { trainer: 'mine' }, 'no trainer mine'],
    [{}, TRAINER, {}, 'must come together'],
    [{ require: { guarantee: 'Any' } }, MASKED, {}, 'requires privacy.guarantee'],
    [{ require: { maxEpsilon: 9 } }, {}, {}, 'requires privacy.guarantee'],
    [{ require: { guarantee: 'Rows' } }, NODES, {}, 'of type Rows'],
    [{}, ROWS_SPEC, { data: { csv: { skipLines: [1, 7] } } }, 'does not cover csv.skipLines'],
    [{}, ROWS_SPEC, { data: { window: { everySeconds: 9 } } }, 'does not cover inputs[].window'],
    [{}, MIN_ROWS_SPEC, {}, 'privacy.guarantee.rows.minRows is 100, but minRows is not supported'],
    [BUDGET, NODES, {}, 'of type Rows'],
    [{ require: { maxEpsilon: 2 } }, ROWS_SPEC, {}, 'an epsilon of at most 2'],
    [{ require: { minMembers: 4 } }, MASKED, {}, 'minMembers of at least 4'],
    [{ require: { minCount: 50 } }, {}, {}, 'survey.minSamples of at least 50'],
  ])('with %j refuses %j %j', (visits, spec, terms, message) => {
    expect(() => checkRules(policyOf(visits), readProposal(anAssignment(spec, terms)))).toThrow(message)
  })

  it.each([
    [{ guarantee: 'Rows', maxEpsilon: 3, minCount: 50 }, ROWS_SPEC],
    [{ guarantee: 'Any', maxEpsilon: 3 }, NODES],
    [{ minMembers: 3 }, MASKED],
  ])('that requires %j accepts %j', (require, spec) => {
    expect(checkRules(policyOf({ require }), readProposal(anAssignment(spec))).dataset.path).toBe(
      '/srv/v.csv',
    )
  })

  it.each([
    ['', 'the file is empty'],
    ['datasets: {visits: {path: /v, budgets: {}}}', 'datasets.visits: Unrecognized key: "budgets"'],
    ['datasets: {visit: {allow: []}}', 'datasets.visit: give its path'],
    ['trainers: {t: {command: [t], datasets: [x]}}', 'no data set x'],
    ['formatVersion: 2', 'newer release'],
  ])('file %j is invalid', async (text, message) => {
    await using dir = await makeDir()
    await writeFile(join(dir.path, 'policy'), text)
    await expect(readPolicy(join(dir.path, 'policy'), {})).rejects.toThrow(message)
  })
})

it.each([
  { path: '/etc/passwd' },
  { files: 'one-patient.csv' },
  { labelsFrom: { file: 'other.csv' } },
  { labels: { type: 'Table', file: 'other.csv' } },
  { labels: { type: 'Masks', directory: 'other' } },
])('a site takes no path from the center: %j', async (data) => {
  await expect(locateDataset(rulesOf({}), { dataset: 'visits', data })).rejects.toThrow(
    'only the site chooses its paths',
  )
})

it.each([
  ['another campaign', anAssignment({}, {}, 'c2'), 'Once', true],
  ['another rate limit', anAssignment({}, { bytesPerSecond: 2048 }), 'Once', true],
  ['another campaign', anAssignment({}, {}, 'c2'), 'EachCampaign', false],
  ['more rounds', anAssignment({}, { rounds: 3 }), 'Once', false],
  ['other columns', anAssignment({}, { data: {} }), 'Once', false],
  ['another namespace', { ...anAssignment(), namespace: 'other' }, 'Once', false],
])('a decision and %s (case %#)', (_, other, approval, isCovered) => {
  const getId = (assignment: SiteAssignment) =>
    getDecisionId(assignment, { model: 'm', dataset: rulesOf({}) }, policyOf({}, { approval }))
  expect(getId(other) === getId(anAssignment())).toBe(isCovered)
})

it('an account reserves all rounds, returns the unused ones, and survives a restart', async () => {
  await using dir = await makeDir()
  const paths = getSitePaths(dir.path, {})
  const propose = (uid: string, terms = {}) => readProposal(anAssignment(ROWS_SPEC, terms, uid))
  await (await SiteAccount.open(paths)).reserve(propose('c1'))
  const account = await SiteAccount.open(paths)
  expect(account.getEpsilon('visits', 1e-5)).toBeCloseTo(3, 1)
  expect(() => account.check(propose('c2'), rulesOf(BUDGET))).toThrow("the site's budget is 4")

  await new AnsweredRounds(paths, 'c1').add('train', QUESTION)
  await account.settle(new Set())
  expect(account.getEpsilon('visits', 1e-5)).toBe(propose('c1', { rounds: 1 }).epsilon)
  await expect(account.reserve(propose('c1', { data: {} }))).rejects.toThrow('have changed since it started')
  for (const lose of [() => writeFile(paths.account, '{'), () => rm(paths.account)]) {
    await lose()
    await expect((await SiteAccount.open(paths)).reserve(propose('c3'))).rejects.toThrow(
      'cannot read the account',
    )
  }
})

it.each([
  [{}, true],
  [{ learningRate: 0.5, settings: 'edited' }, true],
  [{ learningRate: 0.5 }, false],
  [{ source: 'other scales' }, false],
  [{ round: 3, source: 'other scales' }, false],
])('a round is asked again with %j; allowed: %s', async (changes, isAllowed) => {
  await using dir = await makeDir()
  const rounds = new AnsweredRounds(getSitePaths(dir.path, {}), 'c1')
  await rounds.add('train', QUESTION)
  expect(
    await rounds.add('train', { ...QUESTION, ...changes }).then(
      () => true,
      () => false,
    ),
  ).toBe(isAllowed)
  expect(await rounds.count()).toBe(1)
})

it('a repeated survey gets the first answer, although the data has grown', async () => {
  await using dir = await makeDir()
  const survey = (samples: number) =>
    new AnsweredRounds(getSitePaths(dir.path, {}), 'c1').answerOnce('s', () =>
      Promise.resolve({ kind: { $case: 'summary', value: { round: 1, samples, columns: [], classes: [] } } }),
    )
  await survey(20)
  expect(await survey(21)).toMatchObject({ kind: { value: { samples: 20 } } })
})
