// Takes folders with evaluators through `check`, `data` and `plan`.
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { API_VERSION } from '#crds/common/names.ts'
import { readFolderManifests } from '#local/folder/campaign-folder.ts'
import { inspectDevice } from '../data/inspect-device.ts'
import { planInspection } from '../data/plan.ts'
import { planCampaigns } from '../plan/campaigns.ts'
import { formatPlans } from '../plan/format.ts'
import { CENTER_DATASET, EVALUATED, writeCenter, writeEvaluatedJob } from '../testing/evaluator-folder.ts'
import { noise } from '../testing/job-folder.ts'
import { writeTrainerCampaign } from '../testing/trainer-folder.ts'
import { listBudgetConflicts } from './budgets.ts'
import { checkFolder } from './folder.ts'

const NOW = Date.parse('2030-01-01T00:00:00Z')

function createDir(): string {
  const dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-check-'))
  onTestFinished(() => dir.remove())
  return dir.path
}

function createJob(job?: Parameters<typeof writeEvaluatedJob>[1], center?: object): string {
  const path = createDir()
  // A label that the features determine would cause a warning.
  const row = (index: number) => ({ p: noise(index), q: noise(index, 1), label: noise(index, 2) })
  writeEvaluatedJob(path, { row, ...job }, center)
  return path
}

const withEvaluators = (evaluators: object) => ({ rounds: { fit: { ...EVALUATED, evaluators } } })

it("finds nothing wrong with a test set that has the columns of the evaluators' own data set", async () => {
  const datasets = [{ ...CENTER_DATASET, name: 'held', labelColumns: ['truth'] }]
  const job = {
    ...withEvaluators({ profiles: ['center'], dataset: 'held' }),
    files: { 'test.csv': `p,q,truth\n${'1,2,3\n'.repeat(20)}` },
  }
  expect(await checkFolder(createJob(job, { datasets }), NOW)).toMatchObject({
    wouldStart: true,
    findings: [],
  })
})

it.each([
  [
    'a misspelled profile',
    withEvaluators({ profiles: ['centre'] }),
    false,
    /^spec.evaluators.profiles: .*did you mean center\?$/,
  ],
  [
    'a misspelled data set',
    withEvaluators({ profiles: ['center'], dataset: 'digit' }),
    false,
    /^spec.evaluators.dataset: none of its/,
  ],
  [
    'a tiny test set',
    { files: { 'test.csv': 'p,q,label\n1,2,3\n' } },
    true,
    /^test: DatasetTooSmall: .* needs 20;/,
  ],
  ['no test set', { files: {} }, true, /there is no test set/],
  [
    'a test set that does not fit the model',
    { files: { 'test.csv': 'p,q,r,label\n1,2,3,4\n' } },
    true,
    /^test: DatasetMismatch: /,
  ],
  [
    'a quorum that needs the evaluator',
    { rounds: { fit: { ...EVALUATED, completion: { minUpdates: 3 } } } },
    false,
    /2 of 2 matching nodes can train/,
  ],
])('explains %s', async (_, job, wouldStart, message) => {
  const findings = [{ message: expect.stringMatching(message) as string }]
  expect(await checkFolder(createJob(job), NOW)).toMatchObject({ wouldStart, findings })
})

it("refuses a PrivacyBudget on the evaluators' data set", async () => {
  const datasets = [{ ...CENTER_DATASET, name: 'held' }]
  const path = createJob(withEvaluators({ profiles: ['center'], dataset: 'held' }), { datasets })
  const spec = { dataset: 'held', protects: 'Rows', epsilon: 8, delta: 1e-6 }
  const budget = { apiVersion: API_VERSION, kind: 'PrivacyBudget', metadata: { name: 'held' }, spec }
  writeFileSync(join(path, 'budget.json'), JSON.stringify(budget))
  const findings = [{ message: expect.stringContaining('PrivacyBudget') as string }]
  expect(await checkFolder(path, NOW)).toMatchObject({ wouldStart: false, findings })
  const { rounds, budgets } = (await readFolderManifests(path)).found
  expect(rounds.flatMap((round) => listBudgetConflicts(round, budgets))).toEqual([
    expect.stringContaining('no guarantee covers the evaluators'),
  ])
})

it("refuses an evaluators' data set that is closed to the trainer", async () => {
  const path = createDir()
  writeTrainerCampaign(path, { round: { evaluators: { profiles: ['center'], dataset: 'digits' } } })
  writeCenter(join(path, 'manifests'))
  const findings = [
    { field: 'spec.evaluators.dataset', message: expect.stringContaining('allowTrainers') as string },
  ]
  expect(await checkFolder(path, NOW)).toMatchObject({ wouldStart: false, findings })
})

it("inspects the evaluator's data, all of which is held out", async () => {
  const { targets } = await planInspection(createJob())
  expect(await Promise.all(targets.map((target) => inspectDevice(target, 0)))).toMatchObject([
    { name: 'a', samples: 120 },
    { name: 'b', samples: 120 },
    { name: 'test', samples: 40, heldOut: 40, error: null },
  ])
})

it('plans no upload for the evaluators', async () => {
  const plans = await planCampaigns(createJob())
  expect(plans).toMatchObject([{ profiles: [{ name: 'gateway' }], evaluators: ['center'] }])
  expect(formatPlans(plans)).toContain('DeviceProfile center: its nodes only evaluate')
})
