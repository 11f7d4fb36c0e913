import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { getType } from '#federation/campaign-types.ts'
import { readCampaignFolder, readFolderManifests } from '#local/folder/campaign-folder.ts'
import {
  buildProfileEnv,
  desiredConfigKey,
  listDataVolumes,
} from '#operator/federated-round/training-pod/profile-config.ts'
import { getCandidates } from '#simulation/candidates.ts'
import type { InitFlags } from '../flags.ts'
import { init } from '../init.ts'

let dir: string
beforeEach(() => void (dir = realpathSync(mkdtempSync(join(tmpdir(), 'tributary-init-')))))
afterEach(() => rmSync(dir, { recursive: true }))

function write(name: string, lines: readonly string[]): string {
  mkdirSync(dirname(join(dir, name)), { recursive: true })
  writeFileSync(join(dir, name), `${lines.join('\n')}\n`)
  return join(dir, name)
}

const at = (hour: number): string => new Date(Date.UTC(2025, 0, 1, hour)).toISOString().slice(0, 16)
const listReadings = (pumps: readonly string[], hours = 240): string[] => [
  'at,pump,heat',
  ...[...Array(hours).keys()].flatMap((hour) =>
    pumps.map((pump) => `${at(hour)},${pump},${(hour * 7) % 23}.5`),
  ),
]
const ORDERS = [
  'id,priority,asset,closed,opened',
  ...['p1', 'P2', 'P3', 'Fan 7', 'P1', 'P3'].map(
    (asset, row) => `${row},${1 + (row % 3)},${asset},${at(60 * row + 20)},${at(60 * row + 9)}`,
  ),
]

const run = async (flags: Partial<InitFlags>): Promise<string> =>
  (
    await init(join(dir, 'pumps'), {
      data: [],
      events: write('orders.csv', ORDERS),
      within: 86_400,
      ...flags,
    })
  ).join('\n')

it.each([
  {
    name: 'files',
    flags: () => ({
      data: [write('a.csv', listReadings(['P1', 'P2'])), write('b.csv', listReadings(['P3']))],
      test: write('t.csv', listReadings(['P1'])),
    }),
  },
  {
    name: 'directories',
    flags: () => ({
      data: [write('a/1.csv', listReadings(['P1', 'P2'])), write('b/1.csv', listReadings(['P3']))].map(
        dirname,
      ),
    }),
  },
  {
    name: 'a split table',
    flags: () => ({ data: [write('all.csv', listReadings(['P1', 'P2', 'P3']))], splitBy: 'pump' }),
  },
])('labels $name from a log, and reports what matches', async ({ flags }) => {
  const output = await run(flags())
  expect(output).toContain('classification (ok, fails)')
  expect(output).toContain("note: 3 of the log's 6 events have samples")
  expect(output).toContain('warning: the log names machines that have no readings: "Fan 7"\n')
  const folder = await readCampaignFolder(join(dir, 'pumps'), {})
  const [pod] = getCandidates(folder, folder.rounds[0]!).values()
  expect(listDataVolumes(pod!, getType()).at(-1)).toMatchObject({
    name: 'labels',
    hostPath: { path: '/srv/tributary/pumps-events' },
  })
  expect(JSON.parse(buildProfileEnv(pod!)[0]!.value!)).toMatchObject({
    featureColumns: ['heat'],
    labelsFrom: { table: { path: '/labels/events.csv', time: { column: 'opened' }, groupBy: ['asset'] } },
  })
  expect(desiredConfigKey(pod!)).toContain('pumps-events')
})

it('joins by the columns that are named like machines, and counts rows that it cannot use', async () => {
  const readings = listReadings(['1', '2']).map(
    (line, row) => `${row === 0 ? 'status' : 'AB'[row % 2]},${line}`,
  )
  const orders = [...Array(20).keys()].map(
    (row) => `${row},${'AB'[row % 2]},${1 + (row % 2)},${row === 3 ? 'n/a' : at(10 * row + 5)}`,
  )
  const events = write('log.csv', ['id,priority,asset_id,opened', ...orders])
  const output = await run({ data: [write('a.csv', readings)], nodes: 1, events, within: 7200 })
  expect(output).toContain('  groups  pump\n')
  expect(output).toContain("17 of the log's 20 events")
  expect(output).toContain('1 rows of the log lack a valid time')
  expect(output).not.toContain('u0000')
})

const withMode = (lines: readonly string[]): string[] =>
  lines.map((line, row) => `${line},${row === 0 ? 'mode' : ['auto', 'hand', 'test'][row % 3]}`)

it.each([
  { name: 'numbers', flags: {}, rows: 24 },
  { name: 'a given length', flags: { window: 6 }, rows: 6 },
  { name: 'a length of one row', flags: { window: 1 }, rows: undefined },
  { name: 'a category', change: withMode, flags: {}, rows: undefined, said: 'with --window ROWS' },
  {
    name: 'a category and a length',
    change: withMode,
    flags: { window: 6 },
    rows: 6,
    said: 'takes only numbers',
  },
  { name: 'a node with few rows', hours: 110, flags: {}, rows: undefined, said: 'with --window ROWS' },
])(
  'proposes a window of $rows rows for $name',
  async ({ flags, rows, hours, said = '', change = (lines: string[]) => lines }) => {
    const data = [
      write('a.csv', change(listReadings(['P1', 'P2']))),
      write('b.csv', change(listReadings(['P3'], hours))),
    ]
    expect(await run({ data, ...flags })).toContain(said)
    const { models } = (await readFolderManifests(join(dir, 'pumps'))).found
    expect(models[0]?.spec.inputs?.[0]?.window?.rows).toBe(rows)
  },
)

it.each<[Partial<InitFlags>, string]>([
  [{ data: ['mqtt+ssl://me:hidden@host/a'] }, '--data: expected mqtt://'],
  [{}, 'no column names a machine of the readings'],
  [{ label: 'heat' }, '--events gives the label'],
  [{ set: ['events.time.column=asset'] }, 'holds no times'],
])('rejects %o', async (flags, message) => {
  await expect(
    run({ data: [write('a.csv', listReadings(['X1', 'X2']))], nodes: 2, ...flags }),
  ).rejects.toThrow(message)
})

it.each([
  { hours: 48, set: [], want: 'heat' },
  { hours: 96, set: [], want: 'heat, hour' },
  { hours: 240, set: [], want: 'heat, hour, weekend' },
  { hours: 240, set: ['calendar=null'], want: 'heat' },
  { hours: 48, set: ['calendar.weekday=day'], want: 'heat, day' },
])('proposes the inputs $want for a forecast over $hours hours with $set', async ({ hours, set, want }) => {
  const data = [write('a.csv', listReadings(['P1'], hours)), write('b.csv', listReadings(['P2'], hours))]
  expect(await init(join(dir, 'heat'), { data, label: 'heat', horizon: 1, set })).toContain(
    `  inputs  ${want}`,
  )
})
