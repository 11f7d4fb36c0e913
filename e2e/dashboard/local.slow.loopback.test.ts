// Runs `run --dashboard` and `simulate --dashboard` as processes, and reads the documents of their pages.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { writeCampaign } from '#cli/testing/campaign-folder.ts'
import { type CampaignPage, type CampaignRef, type ModelPage, ROUTES } from '#dashboard/api.ts'
import type { Comparison } from '#insights/comparison/comparison.ts'
import { writeTestFolder } from '#simulation/testing/folder.ts'
import { startDashboardCommand, startTributary } from './command.ts'

/** 127.0.0.1 in the notation of /proc/net/tcp. */
const LOOPBACK = '0100007F'
const ENDED = 'The dashboard stays open until Ctrl-C'

const toRef = (name: string): CampaignRef => ({ kind: 'campaigns', namespace: 'default', name })

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

it('a local run shows its curve, nodes and versions until Ctrl-C', async () => {
  const campaign = join(folder, 'campaign')
  const ref = toRef('forecast')
  writeCampaign(campaign, { rounds: 12 })
  using command = await startDashboardCommand(['run', campaign, '--dashboard'], { TMPDIR: folder })
  const { process, client } = command
  await expect.poll(() => process.output).toContain(ENDED)

  await expect
    .poll(() => client.get(ROUTES.campaign(ref)))
    .toMatchObject({ record: { spec: { outcome: 'Completed' } }, curve: { rounds: 12, omitted: 0 } })
  const { events, findings, verdict } = await client.get<CampaignPage>(ROUTES.campaign(ref))
  expect(events.map(({ reason }) => reason)).toContain('VersionPublished')
  expect(findings).toEqual([])
  expect(verdict?.nodes.map(({ name }) => name)).toEqual(['a', 'b'])
  const serving = { version: 2, state: 'Serving' }
  await expect
    .poll(() => client.get(ROUTES.nodes('models', ref)))
    .toMatchObject({ data: { items: [serving, serving] } })
  await expect
    .poll(() => client.get(ROUTES.versions(ref)))
    .toMatchObject({ data: { items: [{ version: 2 }, { version: 1 }] } })
  expect(await client.get(ROUTES.session)).toMatchObject({ mode: 'run', notices: [] })

  process.kill('SIGINT')
  expect(await process.ended, process.errors).toBe(130)
  expect([...command.addresses]).toEqual([LOOPBACK])
  expect(process.alive()).toEqual([])
})

it('a simulation shows each campaign, and has the same results as without the dashboard', async () => {
  const rounds = { short: {}, long: { rounds: 12 } }
  writeTestFolder(folder, { rounds, data: { a: 30, b: 30 }, fleet: 'devices: 4' })
  const shown = join(folder, 'shown.out')
  const plain = join(folder, 'plain.out')
  using command = await startDashboardCommand(['simulate', folder, '--dashboard-port=0', `--csv=${shown}`])
  const { process, client } = command
  await expect.poll(() => process.output).toContain(ENDED)
  expect(await startTributary(['simulate', folder, `--csv=${plain}`, '--skip-alone']).ended).toBe(0)
  expect(readFileSync(shown, 'utf8')).toBe(readFileSync(plain, 'utf8'))

  const { campaigns } = await client.get<Comparison>(ROUTES.compare([toRef('short'), toRef('long')]))
  expect(campaigns).toMatchObject([
    { phase: 'Completed', curve: { rounds: 3, omitted: 0 } },
    { phase: 'Completed', curve: { rounds: 12, omitted: 0 } },
  ])
  const [header = [], ...rows] = readFileSync(plain, 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(','))
  const readLast = (column: string): number =>
    Number(rows.findLast(([name]) => name === 'long')?.[header.indexOf(column)])
  expect(campaigns[1]?.bytes).toBe(readLast('sentBytes') + readLast('fetchedBytes'))
  expect(await client.get(ROUTES.overview)).toMatchObject({ findings: [] })
  expect(await client.get(ROUTES.nodes('campaigns', toRef('short'), { limit: 1 }))).toMatchObject({
    data: { states: { Finished: 4 }, items: [{ update: { round: 3 } }] },
  })
  const { record, row, verdict } = await client.get<CampaignPage>(ROUTES.campaign(toRef('long')))
  expect(record?.spec.best?.round).toBeGreaterThan(0)
  expect(verdict?.notCompared).toBe('NoSamples')
  const model = await client.get<ModelPage>(ROUTES.model(toRef(row.model ?? '')))
  expect(model).toMatchObject({ actions: [], readOnly: expect.stringContaining('simulation') as string })

  const second = startTributary(['simulate', folder, `--dashboard-port=${client.port}`])
  expect(await second.ended).toBe(1)
  expect(second.errors).toContain(`port ${client.port}: it is in use`)
  process.kill('SIGINT')
  expect(await process.ended, process.errors).toBe(130)
  expect([...command.addresses]).toEqual([LOOPBACK])
})
