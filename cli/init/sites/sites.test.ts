import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { readCampaignFolder, readFolderManifests } from '#local/folder/campaign-folder.ts'
import type { ColumnDescription } from '#site-agent/description/format.ts'
import { checkFolder } from '../../check/folder.ts'
import type { InitFlags } from '../flags.ts'
import { init } from '../init.ts'
import { toRequest } from '../settings.ts'
import { view } from '../testing/view.ts'
import { prepareSites } from './prepare.ts'

let dir: string
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'tributary-sites-'))))
afterEach(() => rmSync(dir, { recursive: true }))

const COLUMNS: Record<string, Omit<ColumnDescription, 'name'>> = {
  patient: { type: 'Identifier' },
  temp: { type: 'Number', quantiles: { p5: 36, p25: 36.6, p50: 37, p75: 37.4, p95: 38 } },
  sex: { type: 'Category', values: { F: 0.5, M: 0.5 } },
  ward: { type: 'Category', values: { A: 1 } },
  sick: { type: 'Number', values: { 0: 0.7, 1: 0.3 } },
}

interface Change {
  readonly columns?: Record<string, object | undefined> | undefined
  readonly dataset?: object
  readonly file?: object
}

/** The change applies to the last of three sites, and `all` to each. */
function describeSites(odd: Change = {}, all: object = {}): string[] {
  return ['north', 'south', 'west'].map((site) => {
    const change = site === 'west' ? odd : {}
    const columns = Object.entries({ ...COLUMNS, ...change.columns }).flatMap(([name, column]) =>
      column ? { name, ...column } : [],
    )
    const datasets = [{ name: 'visits', floor: 10, rows: 500, columns, ...all, ...change.dataset }]
    const path = join(dir, `${site}.txt`)
    writeFileSync(
      path,
      stringify({ kind: 'SiteDescription', formatVersion: 1, site, datasets, ...change.file }),
    )
    return path
  })
}

async function propose(data: string[], flags: Partial<InitFlags> = {}) {
  const request = toRequest({ data, label: 'sick', ...flags }, { settings: {}, removed: [] })
  const prepared = await prepareSites('study', request, undefined)
  return prepared && view(prepared.proposal)
}

it('asks for other descriptions if they withhold the label', async () => {
  await expect(propose(describeSites(), { label: 'ward' })).rejects.toThrow(/fewer than two.*--group none/)
})

it.each([
  [{}, true],
  [{ groupBy: ['patient'], groups: 200 }, false],
])('claims no fractions, and asks for --group only if a description lacks it: %j', async (dataset, asks) => {
  const lines = await init(join(dir, `study-${asks}`), { data: describeSites({}, dataset), label: 'sick' })
  expect(lines.join('\n')).toMatch(/temp +number +--ignore +numbers$/m)
  expect(lines.some((line) => line.includes('ask for descriptions with --group'))).toBe(asks)
})

it('needs no values of the label for anomalies', async () => {
  expect((await propose(describeSites(), { label: 'ward', task: 'anomalies' }))?.task).toBe('anomalies')
})

it('writes a folder for the sites that needs no data, and in which an unknown value costs no site', async () => {
  const folder = join(dir, 'study')
  const lines = await init(folder, { data: describeSites(), label: 'sick' })
  expect(lines.at(-1)).toBe(`  kubectl apply -k ${folder}`)
  expect(lines.join('\n')).toMatch(/patient +left out +an identifier.*ward +left out .*fewer than two/s)
  expect(readdirSync(folder)).not.toContain('data')
  const { profiles, models, rounds } = (await readFolderManifests(folder)).found
  const selection = {
    includeSites: true,
    nodeSelector: {
      matchExpressions: [{ key: 'tributary.dev/site', operator: 'In', values: ['north', 'south', 'west'] }],
    },
  }
  expect(profiles[0]?.spec).toMatchObject({ ...selection, datasets: [{ name: 'visits' }] })
  expect(rounds[0]?.spec).toMatchObject({ dataset: 'visits', completion: { minUpdates: 3 } })
  const temp = { scale: { type: 'Fixed', fixed: { center: 37.02, width: 0.6 } }, missing: { type: 'Fixed' } }
  expect(models[0]?.spec).toMatchObject({
    serving: selection,
    inputs: [{ columns: [temp, { categories: ['F', 'M'], missing: { type: 'NoCategory' } }] }],
    outputs: [{ classes: ['0', '1'] }],
  })
  expect(await checkFolder(folder, 0)).toMatchObject({ wouldStart: true, findings: [{ kind: 'Unchecked' }] })
  await expect(readCampaignFolder(folder)).rejects.toThrow('there is no data to train on here')

  const rows = Array.from(
    { length: 60 },
    (_, row) => `${36 + (row % 7) / 3},${row % 4 ? 'F' : 'M'},${row % 3 ? 0 : 1}`,
  )
  for (const site of ['north', 'south', 'west']) {
    mkdirSync(join(folder, 'data', site), { recursive: true })
    writeFileSync(
      join(folder, 'data', site, 'samples.csv'),
      ['temp,sex,sick', ...rows, '37,X,1', ',F,2', ''].join('\n'),
    )
  }
  const { findings, wouldStart } = await checkFolder(folder, 0)
  expect([wouldStart, findings.filter(({ nodes }) => nodes)]).toEqual([true, []])
})

it.each<[string, Change['columns'], string]>([
  [
    'name',
    { temp: undefined, fever: COLUMNS['temp'] },
    'site west does not describe "temp", but "fever"; if these mean the same, its owner can add `rename: {"fever": "temp"}` to datasets.visits',
  ],
  [
    'unit',
    { temp: { type: 'Number', quantiles: { p25: 98, p75: 99.4 } } },
    'about 98.7 ± 0.81 at site west, and 37 ± 0.59 elsewhere',
  ],
  ['type', { temp: { type: 'Text' } }, 'different types (north, south: Number; west: Text)'],
  [
    'code',
    { sex: { type: 'Number', values: { 1: 0.5, 2: 0.5 } } },
    'west: "1", "2"); if these mean the same, an owner can add `convert: [{name: "sex", values:',
  ],
])('reports a site with another %s', async (_, columns, warning) => {
  const proposal = await propose(describeSites({ columns }), { group: 'none' })
  expect(proposal?.warnings).toEqual([expect.stringContaining(warning)])
})

it('takes the groups that the owners have counted', async () => {
  const proposal = await propose(
    describeSites({ dataset: { groups: 90 } }, { groupBy: ['patient'], groups: 200 }),
  )
  expect(proposal?.dataset.groupBy).toEqual(['patient'])
  expect([...(proposal?.groups?.values() ?? [])]).toEqual([200, 200, 90])
})

it('scales a label that is a quantity, and never takes made-up numbers for classes', async () => {
  const quantity = await propose(describeSites(), { label: 'temp' })
  expect(quantity?.model.outputs).toMatchObject([{ scale: { type: 'Fixed' } }])
  const classes = await propose(
    describeSites({ columns: { sick: { type: 'Number', quantiles: { p25: 0, p75: 1 } } } }),
  )
  expect(classes?.model.outputs).toMatchObject([{ classes: ['0', '1'] }])
})

it.each<[Change, Partial<InitFlags>, string]>([
  [{ file: { formatVersion: 2, more: 1 } }, {}, 'written by a newer release'],
  [{ file: { site: 'north' } }, {}, 'another file also describes site north'],
  [{ file: { site: '../x' } }, {}, 'site: expected at most 63'],
  [{ dataset: { path: '/srv' } }, {}, 'datasets.0: Unrecognized key'],
  [{ dataset: { name: 'stays' } }, {}, 'the sites share no data set'],
  [{ columns: { sick: undefined, ill: COLUMNS['sick'] } }, {}, 'rename: {"ill": "sick"}'],
  [{}, { task: 'forecast' }, '--task forecast needs the rows'],
  [{}, { nodes: 2 }, '--nodes needs the rows'],
  [{}, { group: 'bed' }, 'site north does not describe "bed"'],
  [{}, { group: 'patient', epsilon: 1 }, '--epsilon needs the number of groups'],
  [{}, { label: 'temp', task: 'classification' }, 'nothing to learn'],
])('refuses %j with %j', async (change, flags, message) => {
  await expect(propose(describeSites(change), flags)).rejects.toThrow(message)
})

it('refuses a mix with data, and a file with aliases', async () => {
  const [first = ''] = describeSites()
  writeFileSync(join(dir, 'a.csv'), 'a,b\n1,2\n')
  await expect(propose([first, join(dir, 'a.csv')])).rejects.toThrow('--data mixes descriptions')
  writeFileSync(first, `${readFileSync(first, 'utf8')}a: &a [1]\nb: *a\n`)
  await expect(propose([first])).rejects.toThrow('it is not valid YAML')
})
