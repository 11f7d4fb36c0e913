// Runs the commands that take --folder as processes, on stored runs and without a kubeconfig.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { range } from '#crds/testing/records.ts'
import { type OverviewPage, ROUTES } from '#dashboard/api.ts'
import { closeCampaign } from '#local/runs/kept-campaign.ts'
import { getRunsDir, saveRun } from '#local/runs/store.ts'
import { keptRun, VERDICT } from '#local/testing/kept-runs.ts'
import { startDashboardCommand, startTributary } from './command.ts'

const NO_CLUSTER = { KUBECONFIG: '/missing/kubeconfig' }

let folder: string
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
  for (const number of range(1, 10)) await saveRun(folder, keptRun([number], { verdict: VERDICT }))
  const last = keptRun([11]).campaigns[0]!
  const interrupted = closeCampaign({ ...last, record: { ...last.record, outcome: 'Running' } }, true)
  await saveRun(folder, { command: 'simulate', campaigns: [interrupted] })
  writeFileSync(join(getRunsDir(folder), '5/campaigns.json'), '{')
})
afterAll(() => rmSync(folder, { recursive: true }))

it.each([
  [
    'compare',
    0,
    /^METRIC +churn@10 +churn@11\nloss +10 +11\n[^]*Completed +Interrupted\n[^]*name them: churn@9 /,
  ],
  ['compare churn@1 churn', 0, /^METRIC +churn@1 +churn@11\nloss +1 +11\n[^]*run 5 is skipped/],
  ['compare churn@12', 1, /churn@12 does not name one campaign; choose from churn@11 /],
  ['why', 0, /^fr\/churn: Interrupted after 1 round in run 11 [^]*Next: +Run the folder again/],
  ['why churn@2', 0, /^fr\/churn: Completed after 1 round in run 2 .* Federating helped/],
  ['why chrun', 1, /no campaign or CampaignRecord chrun in the kept runs of .*; did you mean churn\?/],
  ['why -n plant', 1, /'--folder <dir>' cannot be used with option '-n/],
])('%s', async (line, status, expected) => {
  const command = startTributary([...line.split(' '), '--folder', folder], NO_CLUSTER)
  expect(await command.ended, command.errors).toBe(status)
  expect(command.output + command.errors).toMatch(expected)
})

it('the dashboard opens at the last run, names a damaged one, and finds a new one', async () => {
  using command = await startDashboardCommand(['dashboard', '--folder', folder], NO_CLUSTER)
  const { client, process, url } = command
  expect(new URL(url).pathname).toBe('/records/default/churn-11')
  expect(await client.get(ROUTES.session)).toMatchObject({
    mode: 'folder',
    notices: [{ message: expect.stringContaining('run 5 is skipped') as string }],
  })
  await saveRun(folder, keptRun([12]))
  await expect.poll(async () => (await client.get<OverviewPage>(ROUTES.overview)).campaigns[0]?.run).toBe(12)
  process.kill('SIGINT')
  expect(await process.ended, process.errors).toBe(0)
})
