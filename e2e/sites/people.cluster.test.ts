// A real center tries to read one patient's values at a real site that requires a minimum count.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import { type Center, eventually, startCenter } from './center.ts'
import { WARD_MODEL, WARD_PATH, toModelFile, toResource, wardCampaign, wardModel } from './manifests.ts'
import { startSite, type TestSite } from './site.ts'

const namespace = 'default'
const FILTERS = { all: undefined, named: { patient: ['P7'] }, born: { born: [1947] } }
const TASK = { rounds: undefined, training: undefined }
const COUNT = {
  ...TASK,
  modelRef: undefined,
  task: { type: 'Statistics', statistics: { columns: [{ name: 'age' }] } },
}
const COUNTED = { person: 'patient', require: { minCount: 10 } }
let center: Center
let site: TestSite

const setPolicy = (visits: object) => site.setPolicy({ approval: 'Automatic', datasets: { visits } })

async function ask(name: string, filter: keyof typeof FILTERS, spec: object): Promise<void> {
  const completion = { minUpdates: 1, maxAttempts: 1 }
  const participants = { profiles: [filter] }
  await center.apply(namespace, wardCampaign(name, 'plain', 1, { participants, completion, ...spec }))
}

const waitForEnd = (name: string, type: 'Complete' | 'Failed') =>
  eventually(`${name} to be ${type}`, async () => {
    const campaign = await center.client.get(federatedRounds, { namespace, name })
    if (campaign && findCondition(campaign, type)?.status === 'True') return campaign.status
    throw new Error(JSON.stringify(campaign?.status))
  })

const waitForStatus = (text: string, isShown = true) =>
  eventually(text, async () => (await site.readStatus())?.datasets.join().includes(text) === isShown)

beforeAll(async () => {
  center = await startCenter()
  const rows = Array.from({ length: 40 * 25 }, (_, row) => {
    const patient = row % 40
    return [`P${patient}`, 1940 + patient, 20 + patient, row % 7, patient % 2 ? 'ill' : 'well'].join()
  })
  const file = join(center.folder, 'visits.csv')
  await writeFile(file, ['patient,born,age,dose,outcome', ...rows].join('\n'))
  site = await startSite({
    ...center,
    name: 'north',
    hub: `127.0.0.1:${center.port}`,
    flags: [`--dataset=visits=${file}`],
    policy: { approval: 'Automatic', datasets: { visits: COUNTED } },
  })
  const profiles = Object.entries(FILTERS).map(([name, where]) =>
    toResource('DeviceProfile', name, {
      nodeSelector: {},
      includeSites: true,
      datasets: [{ name: 'visits', hostPath: WARD_PATH, where }],
    }),
  )
  await center.apply(
    namespace,
    site.manifest,
    ...profiles,
    toModelFile('ward', WARD_MODEL),
    wardModel('plain', 'None'),
  )
})

afterAll(async () => {
  await site.program.kill()
  await center.stop()
})

it("counts people, and sends nothing about one patient's many rows", async () => {
  await ask('mean', 'all', COUNT)
  await ask('by-name', 'named', COUNT)
  await ask('by-birth', 'born', COUNT)
  await ask('score', 'born', { ...TASK, task: { type: 'Evaluation' } })
  expect((await waitForEnd('mean', 'Complete')).statistics?.columns).toMatchObject([
    { count: 1000, mean: 39.5 },
  ])
  expect((await site.reach('by-name', 'Refused')).message).toContain('where must not list "patient"')
  for (const name of ['by-birth', 'score']) {
    const { statistics, metric, participants } = await waitForEnd(name, 'Failed')
    expect([statistics, metric, participants?.[0]?.reason]).toEqual([undefined, undefined, 'DatasetMismatch'])
  }
})

it('lets no weak guarantee lift the minimum count, and warns of a guarantee without a limit', async () => {
  const toSpec = (epsilon: number) => ({
    rounds: 1,
    evaluation: { split: 'Random' },
    privacy: { guarantee: { type: 'Rows', epsilon, delta: 0.001, maxRounds: 1, rows: { samplingRate: 1 } } },
  })
  await setPolicy({ require: { minCount: 10, guarantee: 'Rows' } })
  await waitForStatus('requires a guarantee but sets no limit')
  await ask('weak', 'all', toSpec(100))
  await ask('chosen', 'named', toSpec(3))
  expect((await site.reach('weak', 'Refused')).message).toContain('only up to epsilon 10')
  expect((await site.reach('chosen', 'Refused')).message).toContain('if the data set has where')
  expect(await site.command('log', '--json')).not.toMatch(/default\/(weak|chosen)/)

  await setPolicy({ require: { minCount: 10, guarantee: 'Rows', maxEpsilon: 3 } })
  await waitForStatus('sets no limit', false)
  await site.reach('chosen', 'Accepted')
})
